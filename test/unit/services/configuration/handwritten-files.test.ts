/** Tests typical mistakes in handwritten files, which YAML would silently read as something else. */
import { describe, expect, it } from 'vitest';
import { changesOf, compareWithFile } from '../../../../src/services/configuration/formats/differences.js';
import { parseYaml } from '../../../../src/services/configuration/formats/parse-yaml.js';
import type { Configuration, ConfigurationKey } from '../../../../src/services/configuration/store/read.js';
import { failureOf } from '../../../support/failure-of.js';

const read = (text: string, app?: string) => parseYaml(Buffer.from(text), 'f', { app });
const problemsOf = async (text: string): Promise<string> => (await failureOf(read(text))).message;
const textsOf = async (text: string, app?: string): Promise<Record<string, string>> =>
  Object.fromEntries(Array.from((await read(text, app)).values, ([key, value]) => [key, String(value)]));

const stored = (...keys: string[]): Configuration => ({
  root: '/config',
  denied: [],
  revision: 1,
  collections: new Map(),
  keys: new Map(
    keys.map((key, index) => [key, { key, value: Buffer.from(String(index)), version: 0 } as ConfigurationKey]),
  ),
});

describe('a missing space after a colon', () => {
  it.each([
    ['shop:\n  a:1\n  b:2\n', 'line 2: this is text, not a key'],
    ['shop:\n  a: 1\n  b:2\n', 'line 3: this is text, not a key'],
    ['shop:\n  a:1\n  b: 2\n', 'line 2: this is text, not a key'],
    ['a:1\nb:2\n', 'line 1: this is text, not a key'],
    ['shop:{a: 1}\n', 'line 1: this is text, not a key'],
    ['shop: {a:1, b: 2}\n', 'line 1: this is text, not a key'],
  ])('in %j is rejected, because --prune would remove the real keys', async (text, problem) => {
    expect(await problemsOf(text)).toContain(problem);
  });

  it.each([
    ['shop:\n  db:\n    url:x\n', 3, 'shop/db.url'],
    ['shop:\n  db:\n    port:5432\n', 3, 'shop/db.port'],
    ['shop:\n  a: 1\n   b:2\n', 3, 'shop/b'],
    ['shop:\n  db:{url: x}\n', 2, 'shop/db.url'],
    ['shop:\n  hosts:\n    - name:web\n      port:80\n', 4, 'shop/hosts[0].port'],
    ['shop:\n  a: &db\n    port:1\n  b: *db\n', 3, 'shop/b.port'],
  ])('in %j, which is valid YAML, is rejected only if a key would be removed', async (text, line, key) => {
    const file = await read(text);
    const pruning = (other: string) => () => changesOf(compareWithFile(stored(other), file), { prune: true });
    expect(pruning(key)).toThrow(`line ${line}: this is text, not a key`);
    expect(pruning('shop/dbx')()).toContainEqual({ key: 'shop/dbx', value: null, expected: 0 });
  });

  it.each([
    ['brokers: [\n    kafka1:9092,\n    kafka2:9092\n   ]', 'shop/brokers[1]', 'kafka2:9092'],
    ['nodes: a:6379,\n    b:6379,\n    c:6379', 'shop/nodes', 'a:6379, b:6379, c:6379'],
    ['connect:\n    localhost:2181', 'shop/connect', 'localhost:2181'],
    ['image:\n    nginx:latest', 'shop/image', 'nginx:latest'],
    ['k:[x]: y', 'shop/k:[x]', 'y'],
  ])('is accepted in %j, which the first release applied', async (text, key, value) => {
    expect(await textsOf(`shop:\n  ${text}\n`)).toMatchObject({ [key]: value });
  });

  it.each([
    ['shop:\n  hosts:\n    -a\n    -b\n', 'line 3: this is text, not a list'],
    ['shop:\n  hosts:\n    - a\n    -b\n', 'line 4: this is text, not a list'],
  ])('or after the dash of a list in %j is rejected as well', async (text, problem) => {
    expect(await problemsOf(text)).toContain(problem);
  });

  it.each([
    [
      'a non-breaking space',
      'shop:\n  db:\n    url:\u00a0x\n',
      'line 3: the colon is full-width, or is followed by a non-',
    ],
    ['a full-width colon', 'shop:\n  db:\n    url：x\n', 'line 3: the colon is full-width'],
    ['a tab', 'shop:\n  db:\n\t\turl: x\n', 'line 3: it is indented with a tab'],
    [
      'non-breaking spaces for indentation',
      'shop:\n\u00a0\u00a0db: x\n',
      'line 2: it is indented with a tab or a non-',
    ],
    ['a Markdown fence', '```yaml\nshop:\n  db: x\n  a: y\n```\n', 'line 1: this line is Markdown'],
  ])('is not reported if the real problem is %s', async (_, text, problem) => {
    expect((await problemsOf(text)).split('\n')).toEqual(['f is not valid', expect.stringContaining(problem)]);
  });

  it('is not reported for values that contain colons', async () => {
    expect(
      await textsOf(
        'shop:\n  time: 10:30\n  url:\n    http://db:80/x\n  name: "a:1"\n  text: >\n    a:1\n  note: |\n    ```\n    \tx：y\n' +
          '  db:\n    jdbc:postgresql://db/shop\n  zk:\n    zk1:2181,zk2:2181\n  list:\n    - zk1:2181\n' +
          '  offset:\n    -5\n  options:\n    -Xmx1g\n    -ea\n',
      ),
    ).toEqual({
      'shop/db': 'jdbc:postgresql://db/shop',
      'shop/zk': 'zk1:2181,zk2:2181',
      'shop/list[0]': 'zk1:2181',
      'shop/offset': '-5',
      'shop/options': '-Xmx1g -ea',
      'shop/time': '10:30',
      'shop/url': 'http://db:80/x',
      'shop/name': 'a:1',
      'shop/text': 'a:1\n',
      'shop/note': '```\n\tx：y\n',
    });
  });
});

describe('an invalid line', () => {
  const lines = ['shop:', ...Array.from({ length: 50 }, (_, index) => `  k${index}: v`)];

  it.each([
    ['  k9: "v', 'line 11: the quoted text that starts here has no closing quote'],
    ['   k9: v', 'line 10: the value contains ": ", or the next line has too much indentation'],
    [' k9: v', 'line 11: the indentation differs'],
    ['  k9', 'line 11: a key must be followed by a colon'],
    ['  k9: {v', 'line 12: a bracket or brace is not closed before this line'],
    ['  k9: a: b', 'line 11: the value contains ": "'],
    ['  - k9: v', 'line 11: list items cannot be at the same level as keys'],
    ["  k9: 'it's'", 'line 11: there is more text after the closing quote'],
    ['  k9: @v', 'line 11: a value that starts with this character must be quoted'],
    ['<<<<<<< HEAD', 'line 11: this line is a git conflict marker'],
  ])('causes one message rather than one for each following line: %s', async (wrong, problem) => {
    const text = lines.with(10, wrong).join('\n');
    expect((await problemsOf(text)).split('\n')).toEqual(['f is not valid', expect.stringContaining(problem)]);
  });
});

describe('a list in a file', () => {
  const removed = async (text: string, ...keys: string[]): Promise<string[]> =>
    changesOf(compareWithFile(stored(...keys), await read(text)), { prune: false })
      .filter(({ value }) => value === null)
      .map(({ key }) => key);

  it('loses its extra elements, but a field that only ZooKeeper has stays without --prune', async () => {
    const keys = ['shop/db[0].password', 'shop/db[1].password'];
    expect(await removed('shop: {db: [{url: x}]}', ...keys)).toEqual(['shop/db[1].password']);
  });

  it('replaces a longer list, and nothing else', async () => {
    const keys = ['shop/hosts[0]', 'shop/hosts[1]', 'shop/hosts[2].name', 'shop/hostsfile', 'shop/other[3]'];
    expect(await removed('shop: {hosts: [x]}', ...keys)).toEqual(['shop/hosts[1]', 'shop/hosts[2].name']);
    expect(await removed('shop: {hosts: []}', ...keys)).toEqual(keys.slice(0, 3));
    expect(await removed('shop: {a: 1}', ...keys)).toEqual([]);
  });

  it('can contain lists', async () => {
    expect(await removed('shop: {a: [[x]]}', 'shop/a[0][0]', 'shop/a[0][1]', 'shop/a[1][0]')).toEqual([
      'shop/a[0][1]',
      'shop/a[1][0]',
    ]);
  });
});

it('with --app, all keys belong to that application, as in Spring’s application.yml', async () => {
  expect(await textsOf('server:\n  port: 8080\nspring.application.name: shop\n', 'shop')).toEqual({
    'shop/server.port': '8080',
    'shop/spring.application.name': 'shop',
  });
});

it.each(['shop/db', 'shop.api'])(
  '%s is rejected as an application, because --prune would remove other keys',
  async (app) => {
    await expect(read('a: 1\n', app)).rejects.toThrow('use a name without dots or slashes');
  },
);

it.each([
  ['server.port=8080\nspring.datasource.url=jdbc:postgresql://db/shop\n', '.properties'],
  ['# comment\nDB_URL=x\nexport A="b c"\n', '.env or .properties'],
  ['[server]\nport = 8080\n', 'TOML or INI'],
])('the error for %j names its format: %s', async (text, format) => {
  expect(await problemsOf(text)).toContain(`it is a ${format} file`);
});

it.each([
  ['Windows', (text: string) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`)],
  ['an old Mac', (text: string) => Buffer.from(text.replaceAll('\n', '\r'))],
  ['PowerShell', (text: string) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le')],
])('a file saved on %s has the same keys', async (_, save) => {
  const text = 'shop:\n  title: Käse\n  note: |\n    two\n    lines\n';
  expect(await parseYaml(save(text), 'f')).toEqual(await read(text));
});
