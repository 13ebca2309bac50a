import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { checkPath, joinPath, nodeName, parentPath } from '../../../src/zookeeper/index.js';
import { failureOf } from '../../support/failure-of.js';

const complaint = async (path: string): Promise<string> => {
  const failure = await failureOf(() => checkPath(path));
  expect(failure).toMatchObject({ code: 'usage', details: { reason: 'invalid-path', path } });
  return failure.message;
};

describe('checkPath', () => {
  it('accepts the paths that ZooKeeper accepts', () => {
    for (const path of ['/', '/a', '/a b/c', '/ü/日本', '/...', '/a.b', '/%2F', '/..a', '/zookeeper/config'])
      expect(checkPath(path)).toBe(path);
  });

  it('accepts a path if all names in it are valid', async () => {
    const name = fc.constantFrom('a', '...', '.a', 'a.', 'ü', '', '.', '..', 'a\0', '\uffff');
    const isValid = (text: string): boolean => !['', '.', '..', 'a\0', '\uffff'].includes(text);
    await fc.assert(
      fc.property(fc.array(name, { minLength: 1, maxLength: 4 }), (names) => {
        fc.pre(names.join('/') !== '');
        const check = (): string => checkPath(`/${names.join('/')}`);
        if (names.every(isValid)) expect(check()).toBe(`/${names.join('/')}`);
        else expect(check).toThrow('is not a valid znode path');
      }),
    );
  });

  it('explains why a path is invalid', async () => {
    expect(await complaint('a/b')).toBe('"a/b" is not a valid znode path: it does not start with "/"');
    expect(await complaint('/a/')).toContain('it ends with "/"');
    expect(await complaint('/a//b')).toContain('it contains "//"');
    expect(await complaint('/a/../b')).toContain('".." is not allowed');
    expect(await complaint('/.')).toContain('"." is not allowed');
  });

  it('rejects a NUL and other forbidden characters, without printing them', async () => {
    for (const [path, name] of [
      ['/a\0b', 'U+0000'],
      ['/a\u001b[2J', 'U+001B'],
      ['/\u0085', 'U+0085'],
      ['/\u{1F600}', 'U+D83D'],
      ['/\uffff', 'U+FFFF'],
    ] as const) {
      const message = await complaint(path);
      expect(message).toContain(name);
      expect(message).not.toContain('\0');
      expect(message).not.toContain('\u001b');
    }
  });

  it('suggests a missing leading slash', async () => {
    expect((await failureOf(() => checkPath('a'))).suggestions).toEqual(['Did you mean "/a"?']);
    for (const path of ['', '.', 'a//b', 'a/', 'a/../b', 'a\0'])
      expect((await failureOf(() => checkPath(path))).suggestions).toEqual([]);
  });
});

describe('parts of a path', () => {
  const name = fc.string({ minLength: 1, maxLength: 8 }).filter((text) => !text.includes('/'));

  it('can be joined again', async () => {
    await fc.assert(
      fc.property(fc.array(name, { minLength: 1, maxLength: 5 }), (names) => {
        const path = names.reduce(joinPath, '/');
        expect(joinPath(parentPath(path) ?? '', nodeName(path))).toBe(path);
        expect(path).toBe(`/${names.join('/')}`);
      }),
    );
  });

  it('handle the root', () => {
    expect([parentPath('/'), nodeName('/'), parentPath('/a')]).toEqual([null, '', '/']);
    expect([joinPath('/', '/'), joinPath('/a', ''), joinPath('/a', '/b/c')]).toEqual(['/', '/a', '/a/b/c']);
  });
});
