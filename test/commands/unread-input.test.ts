/** If a command leaves a pipe or a file unread, it says so. */
import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { inputFromFile, inputFromPipe } from '../support/redirected-input.js';
import { runCommand } from '../support/run-command.js';
import { createWorld } from '../support/worlds/ensemble-world.js';
import { CONNECT, createZnodeWorld, type ZnodeWorld } from '../support/worlds/znode-world.js';

useFakeHostPorts();

const REDIRECTIONS = [
  ['a pipe', inputFromPipe],
  ['a file', inputFromFile],
] as const;

describe('znode create without data', () => {
  let world: ZnodeWorld;
  beforeEach(() => {
    world = createZnodeWorld();
  });

  it('says that the znode has no data', async () => {
    expect(await world.run('create', ['/a'])).toMatchObject({
      stdout: '/a\n',
      stderr: `Created with no data on ${CONNECT}\n`,
    });
    expect((await world.run('create', ['/b'], { tty: true })).stdout).toContain('/b: created with no data');
  });

  it('stores a file', { tags: ['linux'] }, async () => {
    const { stderr } = await world.run('create', ['/a'], { input: inputFromFile('hello') });
    expect(world.znodes.text('/a')).toBe('hello');
    expect(stderr).not.toContain('stdin');
  });

  it('leaves a named pipe unread, and names the argument that reads it', async () => {
    const input = inputFromPipe('hello');
    const { stderr, exitCode } = await world.run('create', ['/a'], { input });
    expect(exitCode).toBe(0);
    expect(stderr).toContain('zkd did not read stdin. To create a znode with that data, pass - after the path');
    expect(input.readableDidRead).toBe(false);
    expect(world.znodes.text('/a')).toBe('');
  });

  it('also mentions stdin with --json', async () => {
    const { document, stderr } = await world.json('create', ['/a'], { input: inputFromPipe('hello') });
    expect(document).toEqual({ path: '/a' });
    expect(stderr).toContain('did not read stdin');
  });

  it('does not mention an empty file', async () => {
    expect((await world.run('create', ['/a'], { input: inputFromFile('') })).stderr).not.toContain('stdin');
  });

  it.each(['-', '', 'text'])('does not mention stdin if the data is %j', async (data) => {
    expect((await world.run('create', ['/a', data], { input: inputFromPipe('hello') })).stderr).not.toContain('stdin');
  });

  it('does not mention stdin in a script of the shell', async () => {
    const { stderr, exitCode } = await world.run('shell', [], { input: inputFromFile('create /a\n') });
    expect(exitCode).toBe(0);
    expect(stderr).not.toContain('stdin');
  });
});

describe('znode set without data', () => {
  let world: ZnodeWorld;
  beforeEach(() => {
    world = createZnodeWorld();
    world.znodes.put('/a', { data: 'old' });
  });

  it('stores a file', { tags: ['linux'] }, async () => {
    await world.run('set', ['/a'], { input: inputFromFile('hello') });
    expect(world.znodes.text('/a')).toBe('hello');
  });

  it.each([
    ['a pipe', () => inputFromPipe('hello')],
    ['an empty file', () => inputFromFile('')],
  ])('exits with 2 for %s, and keeps the data', async (_, createInput) => {
    const { exitCode } = await world.run('set', ['/a'], { input: createInput() });
    expect([exitCode, world.znodes.text('/a')]).toEqual([2, 'old']);
  });

  it('does not store the script of the shell', async () => {
    await world.run('shell', [], { input: inputFromFile('set /a\n') });
    expect(world.znodes.text('/a')).toBe('old');
  });
});

describe.each([
  ['cluster:up', ['other', '--dry-run'], '--file -'],
  ['cluster:run', ['other', '--dry-run'], '--file -'],
  ['cluster:trace', [], '--log -'],
  ['doctor', [], '--log -'],
])('%s', (id, argv, flag) => {
  it.each(REDIRECTIONS)('leaves %s unread, and names the flag that reads it', async (_, redirect) => {
    const world = createWorld();
    await world.up();
    const input = redirect('size: 1\n');
    const { stderr } = await runCommand(id, argv, world, { input });
    expect(stderr).toMatch(new RegExp(`zkd did not read stdin.* pass ${flag}\n`));
    expect(input.readableDidRead).toBe(false);
  });
});

it('cluster run does not mention stdin, which belongs to the command after "--"', async () => {
  const input = inputFromPipe('hello');
  const { stderr, exitCode } = await runCommand('cluster:run', ['--dry-run', '--', 'cat'], createWorld(), { input });
  expect(exitCode).toBe(0);
  expect(stderr).not.toContain('stdin');
});
