import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { foldersOf, isBelow, keyOfPath, parseKey, partsOf } from '../../../../src/services/configuration/store/keys.js';
import { failureOf } from '../../../support/failure-of.js';

describe('keys', () => {
  it('are the same whether dots or slashes separate their parts', () => {
    for (const text of ['app/db.url', 'app.db.url', 'app/db/url', 'app.db/url'])
      expect(parseKey(text)).toBe('app/db.url');
    expect(parseKey('app,production/db.url')).toBe('app,production/db.url');
    expect(parseKey('flag')).toBe('flag');
  });

  it('are rejected if a part is empty or not a valid znode name', async () => {
    for (const text of ['', '/', '/app', 'app/', 'app..url', 'app/\u0000', 'app/\n']) {
      expect((await failureOf(() => parseKey(text))).code).toBe('usage');
    }
  });

  it('are derived from paths with and without dots in their names', () => {
    expect(keyOfPath('/config', '/config/app/db.url')).toBe('app/db.url');
    expect(keyOfPath('/config', '/config/app/db/url')).toBe('app/db.url');
    expect(keyOfPath('/config', '/config/my.app/url')).toBe('my/app.url');
    expect(keyOfPath('/', '/app/url')).toBe('app/url');
    expect(keyOfPath('/config', '/config/app/.hidden')).toBeUndefined();
  });

  it('are below each of their folders, but not below a partial name', async () => {
    const part = fc.stringMatching(/^[a-z,-]{1,3}$/);
    const parts = fc.array(part, { minLength: 1, maxLength: 5 });
    await fc.assert(
      fc.property(parts, parts, (one, other) => {
        const key = parseKey(one.join('.'));
        const prefix = parseKey(other.join('/'));
        expect(partsOf(key)).toEqual(one);
        expect(foldersOf(key).map((folder) => partsOf(folder))).toEqual(
          one.slice(1).map((_, index) => one.slice(0, -1 - index)),
        );
        expect(isBelow(prefix, key)).toBe(other.every((name, index) => one[index] === name));
      }),
    );
  });
});
