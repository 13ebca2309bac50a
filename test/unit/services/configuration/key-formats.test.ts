import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { formatKeys, KEY_FORMATS, type KeyFormat } from '../../../../src/services/configuration/formats/key-formats.js';
import { failureOf } from '../../../support/failure-of.js';
import { sourcesOf, type SourcesSpec } from '../../../support/template-sources.js';

const format = (keys: SourcesSpec['keys'], as: KeyFormat, prefix = 'app'): Promise<Buffer> =>
  formatKeys(sourcesOf({ keys: keys ?? {} }).configuration, { prefix, format: as });

const PLAIN = { 'app/db.url': 'jdbc:x', 'app/db.port': '5432', 'app/color': 'blue' };

describe('keys as a file', () => {
  it('are named relative to the prefix', async () => {
    expect((await format(PLAIN, 'dotenv')).toString()).toBe('COLOR=blue\nDB_PORT=5432\nDB_URL=jdbc:x\n');
    expect((await format(PLAIN, 'properties')).toString()).toBe('color=blue\ndb.port=5432\ndb.url=jdbc:x\n');
    expect(JSON.parse((await format(PLAIN, 'json')).toString())).toEqual({
      color: 'blue',
      db: { port: '5432', url: 'jdbc:x' },
    });
    expect(parse((await format(PLAIN, 'yaml')).toString())).toEqual({
      color: 'blue',
      db: { port: 5432, url: 'jdbc:x' },
    });
    expect((await format(PLAIN, 'properties', 'app/db')).toString()).toBe('port=5432\nurl=jdbc:x\n');
    expect((await format({ ...PLAIN, 'apple/pie': 'no' }, 'dotenv', 'app/color')).toString()).toBe('COLOR=blue\n');
  });

  it('are rejected if two would get the same name', async () => {
    for (const as of KEY_FORMATS) {
      expect((await failureOf(format({ 'app/db': 'x', 'app/db.db': 'y' }, as, 'app/db'))).code).toBe('conflict');
    }
  });

  it('keep their values when a shell reads them, whatever they contain', async () => {
    const values = [
      '',
      ' ',
      'a b',
      "o'brien",
      '$HOME `id` "x" \\ \\n',
      'it\'s $5 "or" `so`\\',
      'two\nlines\n\n',
      '# none',
      'C:\\data\\',
      '~',
      'a=b',
      '!x',
      'ä €\t',
      Buffer.from([0x80, 0xff, 0x27, 10]),
    ];
    const keys = Object.fromEntries(values.map((value, index) => [`app/v${index}`, value]));
    const folder = mkdtempSync(join(tmpdir(), 'zkd-dotenv-'));
    try {
      writeFileSync(join(folder, 'env'), await format(keys, 'dotenv'));
      const script = `. ./env; printf '%s\\0' ${values.map((_, index) => `"$V${index}"`).join(' ')}`;
      const output = execFileSync('sh', ['-c', script], { cwd: folder });
      expect(output).toEqual(Buffer.concat(values.flatMap((value) => [Buffer.from(value), Buffer.alloc(1)])));
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('are in double quotes if they end with a backslash, which would escape a single quote for compose', async () => {
    expect((await format({ 'app/dir': 'C:\\data\\' }, 'dotenv')).toString()).toBe('DIR="C:\\\\data\\\\"\n');
  });

  it('are escaped in the properties format', async () => {
    const keys = { 'app/a=b:c': ' x\\y\n# z', 'app/euro': 'ä €', 'app/pair': '\u{1F600}' };
    expect((await format(keys, 'properties')).toString()).toBe(
      'a\\=b\\:c=\\ x\\\\y\\n# z\neuro=\\u00e4 \\u20ac\npair=\\ud83d\\ude00\n',
    );
  });

  it('are written with dotted names if a key above them has a value', async () => {
    const keys = { 'app/db': 'x', 'app/db.url': 'y', 'app/db.url.host': 'z', 'app/__proto__.a': 'p' };
    expect((await format(keys, 'json')).toString()).toBe(
      `${JSON.stringify(JSON.parse('{"__proto__":{"a":"p"},"db":"x","db.url":"y","db.url.host":"z"}'), null, 2)}\n`,
    );
  });

  it('are rejected if there are none, or by name if the format cannot represent them', async () => {
    const binary = { 'app/logo': Buffer.from([0x89, 0xff]) };
    for (const as of ['json', 'properties'] as const) {
      expect(await failureOf(format(binary, as))).toMatchObject({ code: 'usage', details: { key: 'app/logo' } });
    }
    expect(parse((await format(binary, 'yaml')).toString())).toEqual({ logo: binary['app/logo'] });
    for (const as of KEY_FORMATS) expect((await failureOf(format({ 'apple/x': 'y' }, as))).code).toBe('not-found');
    const denied = sourcesOf({ keys: PLAIN, denied: ['/config/app/secret'] }).configuration;
    for (const as of KEY_FORMATS)
      expect((await failureOf(formatKeys(denied, { prefix: 'app', format: as }))).code).toBe('denied');
  });
});
