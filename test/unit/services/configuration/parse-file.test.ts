/** Tests that each format is read by its own rules, and Spring's syntax as Spring reads it. */
import { expect, it } from 'vitest';
import { parseFile } from '../../../../src/services/configuration/index.js';

async function read(name: string, content: string | Buffer, app: string | null = 's'): Promise<Record<string, string>> {
  const { values } = await parseFile(Buffer.from(content), name, { app: app ?? undefined });
  return Object.fromEntries([...values].map(([key, value]) => [key, String(value)]));
}

it.each<[string, string | Buffer, Record<string, string>]>([
  [
    'a.properties',
    '\ufeff! c\r\n a = 1 # d\r\nb:2\r\nc 3\r\nd\r\n',
    { 's/a': '1 # d', 's/b': '2', 's/c': '3', 's/d': '' },
  ],
  [
    'a.properties',
    '# c\\\na=1,\\\n   2\nb=c:\\\\\nc\\:d="\\u00e9\\n"',
    { 's/a': '1,2', 's/b': 'c:\\', 's/c:d': '"é\n"' },
  ],
  ['a.properties', 'a=1\na=é', { 's/a': 'é' }],
  ['a.properties', 'a=1\n#---\nspring.config.activate.on-profile=x\na=${b}', { 's/a': '1', 's,x/a': '${b}' }],
  ['a.properties', 'a:\n  b=1\nc:\n  d: 2', { 's/a': '', 's/b': '1', 's/c': '', 's/d': '2' }],
  ['a.properties', 'a:\n  # c\nb: 1', { 's/a': '', 's/b': '1' }],
  ['.env', 'A="\nb:\n  c: 1"', { 's/A': '\nb:\n  c: 1' }],
  ['.env', 'A=1\t# c', { 's/A': '1\t# c' }],
  ['.env', 'A="\\a\\b\\f\\v\\0123\\012\\`"', { 's/A': '\x07\b\f\vS\\12`' }],
  ['.env', "A='1\\'\n2'", { 's/A': "1'\n2" }],
  ['.env', 'export A=1 # c\r\nB = a#b \nC=\nD= # c', { 's/A': '1', 's/B': 'a#b', 's/C': '', 's/D': '# c' }],
  ['x/.env.live', `A='$b\\n' # c\nB="1\n\\"2\\"\\n\\$c"\nC=5$$`, { 's/A': '$b\\n', 's/B': '1\n"2"\n$c', 's/C': '5$' }],
  ['a.properties', '\\\n# c\na=1', { 's/a': '1' }],
  ['a.env', 'A: 1\nB=${A}${C:-2}', { 's/A': '1', 's/B': '12' }],
  ['a.env', 'a: [1]', { 's/a': '[1]' }],
  ['a.env', 'a: 1', { 's/a': '1' }],
  [
    'a.yml',
    'a:\nb: ~\nc: null\nd: "null"\ne:\ne.f: 1',
    { 's/a': '', 's/b': '', 's/c': '', 's/d': 'null', 's/e': '', 's/e.f': '1' },
  ],
  ['a.yml', '---\na: [1, 2]\n---\na: [3]\n---\n', { 's/a[0]': '3' }],
  [
    'a.yml',
    'spring.profiles.active: x\n---\nspring:\n  profiles: x, y\na: 2',
    { 's/spring.profiles.active': 'x', 's,x/a': '2', 's,y/a': '2' },
  ],
  ['a.yml', 'spring.profiles: [x]\na: 1\nb: 1\n---\na: 2', { 's,x/b': '1', 's/a': '2' }],
  ['a.yml', 'm:\n  "[a.b]": 1', { 's/m.[a.b]': '1' }],
])('%s: %j', async (name, content, keys) => expect(await read(name, content)).toEqual(keys));

it.each([
  ['a.properties', 'a=1\nb=c:\\users\\secret'],
  ['a.properties', 'a=1\n<<<<<<< HEAD'],
  ['a.properties', 'a=1\nm[a/b]=secret'],
  ['a.properties', 'a=1\na..b=secret'],
  ['.env', 'A=1\nB=${secret}'],
  ['.env', 'A=1\nB="secret'],
  ['.env', 'A=1\nB="secret" more'],
  ['.env', 'A=1\nsecret'],
  ['.env', "A=1\nB='secret\\'"],
  ['.env', 'A: 1\nb:\n  c: secret'],
  ['a.yml', 'm:\n  "[a/b]": secret'],
  ['a.yml', 'm:\n  [a.b]: secret'],
  ['a.yml', 'a: 1\n---\nspring.profiles: "!x"'],
  ['a.yml', 'a: 1\n---\nspring.config.activate.on-cloud-platform: kubernetes'],
])('%s: %j is rejected with its line, and without the value', async (name, content) => {
  await expect(read(name, content)).rejects.toThrow(`${name} is not valid\n  line 2: `);
  await expect(read(name, content)).rejects.not.toThrow('secret');
});

it('without --app, the first part of a key is the application', async () => {
  expect(await read('a.properties', 'shop.db.url=x', null)).toEqual({ 'shop/db.url': 'x' });
  await expect(read('.env', 'URL=x', null)).rejects.toThrow('pass --app');
});
