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

describe('a file that releases have read differently', () => {
  it.each<[string, string, Keys, Keys]>([
    ['a.yml', LIVE, LIVE_AS_PLAIN, { 'shop/port': '8080' }],
    ['-', LIVE, LIVE_AS_PLAIN, { 'shop/port': '8080' }],
    ['a.yml', 'spring.profiles: "!a"\nport: 1', { 'shop/spring.profiles': '!a' }, { 'shop/port': '1' }],
    ['a.properties', 'color: "red" # new', { 'shop/color': 'blue' }, { 'shop/color': 'red' }],
    ['a.properties', 'hosts: [b]', { 'shop/hosts[0]': 'a' }, { 'shop/hosts[0]': 'b' }],
    ['a.env', 'A: 2\nB: ${A}/y', { 'shop/B': '${A}/x' }, { 'shop/A': '2', 'shop/B': '${A}/y' }],
  ])('keeps the earlier interpretation that the stored keys show: %s %j', async (name, text, before, changed) => {
    store(before);
    const { exitCode, stderr } = await apply(name, text);
    expect(exitCode).toBe(0);
    expect(stderr).toMatch(/the stored key "shop\/.*" shows that an earlier release/s);
    expect(await storedKeys()).toEqual({ ...before, ...changed });
    expect(await run('diff', name, text, [])).toMatchObject({ exitCode: 0, stdout: '' });
  });

  it.each<[string, string, Keys, Keys]>([
    ['a.yml', LIVE, { 'shop/port': '80', 'shop,live/port': '81' }, { 'shop,live/port': '8080' }],
    ['a.properties', 'color: "red"', { 'shop/color': '"blue"' }, { 'shop/color': '"red"' }],
    ['a.env', 'A: 2\nB: ${A}/y', { 'shop/B': '1/x' }, { 'shop/A': '2', 'shop/B': '2/y' }],
  ])('keeps the current interpretation without a warning: %s %j', async (name, text, before, changed) => {
    store(before);
    expect((await apply(name, text)).stderr).not.toContain('earlier release');
    expect(await storedKeys()).toEqual({ ...before, ...changed });
  });

  it("does not overwrite the application's keys with those of a new profile", async () => {
    store({ 'shop/port': '8080' });
    expect((await apply('a.yml', LIVE)).stderr).toContain('earlier releases stored other keys');
    expect(await storedKeys()).toEqual({ 'shop/port': '8080', 'shop,live/port': '8080' });
  });

  it.each<[string, string, Keys]>([
    ['a.yml', LIVE, { ...LIVE_AS_PLAIN, 'shop,live/port': '81' }],
    ['a.yml', LIVE, { ...LIVE_AS_PLAIN, 'shop/spring.profiles': 'test' }],
    ['a.properties', 'port: 8080 # new', { 'shop/port': '80' }],
    ['a.yml', 'spring.profiles: "!a"\nport: 1', { 'shop/port': '80' }],
  ])('needs --format if the stored keys do not decide: %s %j', async (name, text, before) => {
    store(before);
    const { exitCode, stderr } = await apply(name, text, '--prune');
    expect(exitCode).toBe(2);
    expect(stderr).toContain('--format plain-yaml');
    expect(await storedKeys()).toEqual(before);
    expect((await apply(name, text, '--format', 'plain-yaml')).exitCode).toBe(0);
    expect((await storedKeys())['shop/port']).toMatch(/^(1|8080)$/);
  });
});

describe('--format', () => {
  it('overrides what the stored keys show', async () => {
    store(LIVE_AS_PLAIN);
    await apply('a.yml', LIVE, '--format', 'yaml');
    expect(await storedKeys()).toEqual({ ...LIVE_AS_PLAIN, 'shop,live/port': '8080' });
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
    ['a.json', '{\n"a": 1,\nb: 2\n}', 'line 3 is not valid JSON'],
    ['a.properties', 'a:\n b=1', 'zkd reads YAML'],
    ['.env', 'a:\n  b: 1', 'zkd reads YAML'],
    ['.env', 'A=1\nB= # none', 'line 2: zkd drops the comment'],
    ['.env', String.raw`A="C:\files"`, 'line 1: compose reads a backslash'],
    ['.env', "A='C:\\'\nB='x'", 'line 1: the value ends with a backslash'],
  ])('warns if %s %j is not stored as written', async (name, text, warning) => {
    expect(await apply(name, text)).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(warning) as string });
  });

  it.each([
    ['a.properties', 'a/b=1\na.b=2', 'line 2: "shop/a.b" and "shop/a/b" in line 1'],
    ['a.properties', 'a:\n  b/c: 1\n  b.c: 2', 'line 3: "shop/a.b.c" and'],
    ['a.yml', 'a/b: 1\n---\na:\n  b: 2', 'line 4: "shop/a.b" and "shop/a/b" in line 1'],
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

  it('rejects an empty key with keys below it, unless those are stored without it', async () => {
    const text = 'a.b=1\na=\n';
    const rejected = await apply('a.properties', text);
    expect(rejected).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('line 2') as string });
    store({ 'shop/a.b': '0' });
    expect((await apply('a.properties', text)).stderr).toContain('line 2: "shop/a" is not stored');
    expect(await storedKeys()).toEqual({ 'shop/a.b': '1' });
  });
});
