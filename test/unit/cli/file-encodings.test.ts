/** Every file with keys and values follows one rule for its encoding. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readEnvFile } from '../../../src/cli/flags/services/env-file.js';
import { readZooCfgFile } from '../../../src/cli/input/zoo-cfg-file.js';
import { decodeLine } from '../../../src/cli/shell/script-lines.js';
import { readSpecFile } from '../../../src/cluster/model/spec-file.js';
import { readFileAtMost } from '../../../src/runtime/streams/read-at-most.js';
import { readCredentials } from '../../../src/servers/connection/credentials.js';
import { readClientConfig } from '../../../src/servers/connection/java-files/client-config.js';
import { formatYaml } from '../../../src/services/configuration/formats/format-yaml.js';
import { parseFile } from '../../../src/services/configuration/formats/parse-file.js';
import { failureOf } from '../../support/failure-of.js';

let folder: string;
beforeAll(async () => void (folder = await mkdtemp(join(tmpdir(), 'zkd-encodings-'))));
afterAll(() => rm(folder, { recursive: true }));

type Reader = (path: string) => Promise<unknown>;

const warn = (): void => undefined;
const readKeys: Reader = async (path) => {
  const bytes = await readFileAtMost(path, { label: 'The file', maxKilobytes: 1 });
  return (await parseFile(bytes, path, { app: 'shop' })).values;
};
const readLogin: Reader = (path) => readCredentials(path, { warn });

/** In each text, `ö` is in a part that zkd does not use, and `VALUE` is in line 2. */
const FILES: readonly (readonly [name: string, text: string, read: Reader])[] = [
  ['a.yaml', '# Köln\ncity: VALUE # Köln\n', readKeys],
  ['block.yaml', 'city: |\n  VALUE\n# Köln\n', readKeys],
  ['a.json', '{\n"city": "VALUE"}\n', readKeys],
  ['a.properties', '# Köln\ncity=VALUE\n', readKeys],
  ['a.env', '# Köln\nCITY=VALUE # Köln\n', readKeys],
  ['zkd.yaml', 'x-city: Köln\njavaOptions: -Da=VALUE # Köln\n', readSpecFile],
  ['zoo.cfg', 'dataDir=/Köln\nmetricsProvider.city=VALUE\n# Köln\n', readZooCfgFile],
  ['docker.env', '# Köln\nCITY=VALUE\n', (path) => readEnvFile(path, { env: {}, warn })],
  ['auth', '# Köln\ndigest:ann:VALUE\n', readLogin],
  ['solr', 'zkDigestUsername=ann\nzkDigestPassword=VALUE\ncity=Köln\n', readLogin],
  ['jaas', 'Client { a.B required city="Köln" // Köln\nusername="ann" password="VALUE"; };\n', readLogin],
  ['client', 'city=Köln\nzookeeper.ssl.keyStore.location=VALUE\n', (path) => readClientConfig(path, warn)],
];

describe.each(FILES)('the file %s', (name, text, read) => {
  async function readAs(encoding: BufferEncoding, value: string, mark = ''): Promise<unknown> {
    const path = join(folder, name);
    await writeFile(path, mark + text.replace('VALUE', value), encoding);
    return read(path);
  }

  it('may be UTF-16 with a byte order mark', async () => {
    expect(await readAs('utf16le', 'Bonn', '\uFEFF')).toEqual(await readAs('utf8', 'Bonn'));
  });

  it('may have Latin-1 in the parts that zkd does not use', async () => {
    expect(await readAs('latin1', 'Bonn')).toEqual(await readAs('utf8', 'Bonn'));
  });

  it.each([
    ['Latin-1', 's3crét', /line 2.*not valid UTF-8/],
    ['a zero byte', 's3cr\0t', /line 2.*zero byte/],
  ])('is rejected with the line of a value that has %s', async (_, value, message) => {
    const reading = readAs('latin1', value);
    await expect(reading).rejects.toMatchObject({ code: 'usage', message: expect.stringMatching(message) as string });
    await expect(reading).rejects.not.toThrow('s3cr');
  });

  it('is rejected in UTF-16 without a byte order mark', async () => {
    await expect(readAs('utf16le', 'Bonn')).rejects.toThrow(/line \d.*zero byte/);
  });
});

describe('a configuration', () => {
  const valueOf = async (name: string, text: string): Promise<unknown> =>
    (await parseFile(Buffer.from(text), name, { app: 'shop' })).values.get('shop/a')?.toString();

  it.each([
    ['a.yaml', String.raw`a: "\0\ufffd"`],
    ['a.json', String.raw`{"a": "\u0000\ufffd"}`],
    ['a.properties', String.raw`a=\u0000\ufffd`],
  ])('can escape both characters in %s', async (name, text) => {
    expect(await valueOf(name, text)).toBe('\0\uFFFD');
  });

  it.each([
    [Buffer.from('a=caf\uFFFD'), 1],
    [Buffer.from('a=café', 'latin1'), 0],
  ])('gets the advice to escape U+FFFD only if it really has that character (%#)', async (bytes, count) => {
    const { suggestions } = await failureOf(parseFile(bytes, 'a.properties', { app: 'shop' }));
    expect(suggestions.map(String).filter((text) => text.includes('U+FFFD itself'))).toHaveLength(count);
  });

  it('can be applied after an export of both characters', async () => {
    const value = 'x\0\ny\\\uFFFD\n';
    expect(await valueOf('a.yaml', await formatYaml(new Map([['a', { value: Buffer.from(value) }]])))).toBe(value);
  });

  it('is rejected if its JSON is nested too deeply to locate an error', async () => {
    await expect(valueOf('a.json', `{"a":${'['.repeat(50_000)}`)).rejects.toMatchObject({ code: 'usage' });
  });
});

it('a script of the shell may have a comment in Latin-1', () => {
  expect(decodeLine(Buffer.from('# Köln', 'latin1'))).toBe('# K\uFFFDln');
});
