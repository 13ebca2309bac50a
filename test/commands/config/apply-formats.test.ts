/** Tests which format a file is read in, and what zkd reports if keys are not stored as they are written. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import type { RunResult } from '../../support/run-command.js';
import { createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

type Keys = Record<string, string>;

const folder = await mkdtemp(join(tmpdir(), 'zkd-formats-'));
afterAll(() => rm(folder, { recursive: true }));

let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld('config');
});

function store(keys: Keys): void {
  for (const [key, data] of Object.entries(keys)) world.znodes.put(`/config/${key.replaceAll('.', '/')}`, { data });
}

async function storedKeys(): Promise<Keys> {
  const keys = (await world.json('export', [])).document['keys'] as { key: string; value: string }[];
  return Object.fromEntries(keys.map(({ key, value }) => [key, value]));
}

async function run(command: string, name: string, text: string, flags: readonly string[]): Promise<RunResult> {
  if (name === '-') return world.run(command, ['-', '--app', 'shop', ...flags], { input: text });
  await writeFile(join(folder, name), text);
  return world.run(command, [join(folder, name), '--app', 'shop', ...flags]);
}

const apply = (name: string, text: string, ...flags: string[]): Promise<RunResult> =>
  run('apply', name, text, ['--yes', ...flags]);

const LIVE = 'spring:\n  profiles: live\nport: 8080\n';
const LIVE_AS_PLAIN: Keys = { 'shop/spring.profiles': 'live', 'shop/port': '80' };

describe('the keys of a file', () => {
  it.each<[string, string, Keys, Keys]>([
    ['a.yml', LIVE, LIVE_AS_PLAIN, { 'shop,live/port': '8080' }],
    ['a.properties', 'color: "red" # new', { 'shop/color': 'blue' }, { 'shop/color': '"red" # new' }],
    ['a.env', 'A: [2]\nB: ${A}/y', { 'shop/B': '${A}/x' }, { 'shop/A': '[2]', 'shop/B': '[2]/y' }],
  ])('do not depend on the stored keys: %s %j', async (name, text, before, keys) => {
    await apply(name, text);
    expect(await storedKeys()).toEqual(keys);
    world = createZnodeWorld('config');
    store(before);
    expect((await apply(name, text)).stderr).not.toContain('Warning');
    expect(await storedKeys()).toEqual({ ...before, ...keys });
  });
});

describe('YAML under the name of another format', () => {
  it.each([
    ['a.properties', 'db:\n  # the primary\n  url: x', 'db.url'],
    ['a.properties', '{db: {url: x}}', 'db.url'],
    ['.env', 'db:\n  url: x', 'db.url'],
    ['a.env', 'urls:\n- x', 'urls[0]'],
    ['a.properties', 'url: |-\n  x', 'url'],
    ['a.json', '{url: x}', 'url'],
  ])('is rejected until the suggested --format yaml is passed: %s %j', async (name, text, key) => {
    store({ [`shop/${key}`]: 'old' });
    const { exitCode, stderr } = await apply(name, text, '--prune');
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/line 1: .*--format yaml/s);
    expect(await storedKeys()).toEqual({ [`shop/${key}`]: 'old' });
    await apply(name, text, '--prune', '--format', 'yaml');
    expect(await storedKeys()).toEqual({ [`shop/${key}`]: 'x' });
  });
});

describe('--format', () => {
  it('plain-yaml stores the profile like any other key', async () => {
    await apply('a.yml', LIVE, '--format', 'plain-yaml');
    expect(await storedKeys()).toEqual({ ...LIVE_AS_PLAIN, 'shop/port': '8080' });
  });

  it('properties ignores the nesting of a file', async () => {
    await apply('a.properties', 'a:\n  b: 1', '--format', 'properties');
    expect(await storedKeys()).toEqual({ 'shop/a': '', 'shop/b': '1' });
  });

  it.each([
    ['-', 'properties', 'a="1"', '"1"'],
    ['-', 'json', '{"a": 1.50}', '1.50'],
    ['env.example', 'dotenv', 'a="1"', '1'],
    ['a.properties', 'yaml', 'a: "1"', '1'],
  ])('reads %s as %s, for apply and diff', async (name, format, text, value) => {
    await apply(name, text, '--format', format);
    expect(await storedKeys()).toEqual({ 'shop/a': value });
    expect((await run('diff', name, text, ['--format', format])).exitCode).toBe(0);
  });
});

describe('config apply', () => {
  it.each([
    ['a.properties', 'x=1\na/b=2', 'line 2: "shop/a/b" is stored as "shop/a.b"'],
    ['a.yml', 'a:\n  b/c: 2', 'line 2: "shop/a.b/c" is stored as "shop/a.b.c"'],
    ['a.yml', 'a.b: 1\na:\n  b: 2', 'line 3: "shop/a.b" replaces the value in line 1'],
  ])('warns if %s %j is not stored as written', async (name, text, warning) => {
    expect(await apply(name, text)).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(warning) as string });
  });

  it.each([
    ['a.properties', 'a/b=1\na.b=2', 'line 2: "shop/a.b" and "shop/a/b" in line 1'],
    ['a.yml', 'a:\n  b/c: 1\n  b.c: 2', 'line 3: "shop/a.b.c" and'],
    ['a.yml', 'a/b: 1\n---\na:\n  b: 2', 'line 4: "shop/a.b" and "shop/a/b" in line 1'],
    ['a.json', '{\n"a": 1,\nb: 2\n}', 'line 3: this is not valid JSON'],
    ['a.json', '{\n"a": true // for now\n}', 'line 2: JSON does not allow comments'],
    ['-', '{"a": "http://b",\n"c": /* two */ 2,\n}', 'line 2: JSON does not allow comments'],
    ['-', '{"a": 1 // c\n, b: http://x}', 'line 1: JSON does not allow comments'],
    ['a.json', '{\n"a": "\\ud83d"}', 'line 2: a \\u escape'],
    ['.env', `A=${'x'.repeat(1000)}\n${'A=$A$A\n'.repeat(40)}`, 'exceed 64 MB'],
  ])('rejects %s with the line (%#)', async (name, text, problem) => {
    expect(await apply(name, text)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(problem) as string });
    expect(await storedKeys()).toEqual({});
  });

  it('still expands the references of a .env file after a typo, or a value that looks like YAML', async () => {
    const text = 'HOST: db\nURL: pg://${HOST}/x\n';
    await apply('.env', text);
    const typo = await apply('.env', `${text}CACHE: \${HOTS}`);
    expect(typo).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('line 3') as string });
    await apply('.env', `${text}OPTS: {"a":1}`);
    expect(await storedKeys()).toEqual({ 'shop/HOST': 'db', 'shop/URL': 'pg://db/x', 'shop/OPTS': '{"a":1}' });
  });

  it('rejects a new key below an empty one that is stored', async () => {
    await apply('a.properties', 'log=');
    expect((await apply('a.properties', 'log=\nlog.level=info')).exitCode).toBe(4);
    expect(await storedKeys()).toEqual({ 'shop/log': '' });
  });

  it('rejects an empty key with keys below it, even if those are stored', async () => {
    store({ 'shop/a.b': '0' });
    const rejected = await apply('a.properties', 'a.b=1\na=\n');
    expect(rejected).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('line 2') as string });
    expect(await storedKeys()).toEqual({ 'shop/a.b': '0' });
  });
});

describe.each([
  ['application.yml', "spring.config.activate.on-profile: '!api-docs'\ndocs: off\n---\nport: 8080\n"],
  ['application.yml', 'spring.config.activate.on-profile: dev & cloud | test\ndocs: off\n---\nport: 8080\n'],
  ['application.yml', 'spring.config.activate.on-cloud-platform: kubernetes\ndocs: off\n---\nport: 8080\n'],
  ['application.properties', 'spring.config.activate.on-profile=dev,!api-docs\ndocs=off\n#---\nport=8080\n'],
])('a condition that cannot be stored, in %s with %j', (name, text) => {
  it('rejects the file, and names the flag', async () => {
    const { exitCode, stderr } = await apply(name, text);
    expect([exitCode, await storedKeys()]).toEqual([2, {}]);
    expect(stderr).toContain('pass --skip-conditional');
  });

  it('is stored under no profile with --skip-conditional', async () => {
    const { exitCode, stderr } = await apply(name, text, '--skip-conditional');
    expect([exitCode, await storedKeys()]).toEqual([0, { 'shop/port': '8080' }]);
    expect(stderr).toContain('line 1: the document that starts here is skipped');
    expect(await run('diff', name, text, ['--skip-conditional'])).toMatchObject({ exitCode: 0 });
  });
});

it('--prune removes nothing if all documents are skipped', async () => {
  store({ 'shop/port': '80', 'other/port': '81' });
  await apply('application.yml', "spring.profiles: '!dev'\nport: 8080\n", '--skip-conditional', '--prune');
  expect(await storedKeys()).toEqual({ 'shop/port': '80', 'other/port': '81' });
});

it('several documents without --app are rejected with the flags for a file of Spring', async () => {
  const { exitCode, stderr } = await world.run('apply', ['-'], { input: 'a: {b: 1}\n---\na: {b: 2}\n' });
  expect(exitCode).toBe(2);
  expect(stderr).toMatch(/--app NAME.*--skip-conditional/s);
});
