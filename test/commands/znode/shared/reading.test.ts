/** The flags of the reading commands that show more than names or bytes. */
import { beforeEach, describe, expect, it } from 'vitest';
import { flagsOf, loadCommands } from '../../../support/commands.js';
import { createZnodeWorld, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

const commands = await loadCommands();
let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld();
  world.znodes.put('/app/config', { data: 'blue' });
});

it('every command with --recursive accepts both -r and -R', async () => {
  const flags = [...commands].flatMap(([id, command]) => {
    const flag = flagsOf(command)['recursive'];
    return flag ? [{ id, letters: [flag.char, ...(flag.aliases ?? [])].toSorted() }] : [];
  });
  expect(flags.length).toBeGreaterThan(5);
  expect(flags).toEqual(flags.map(({ id }) => ({ id, letters: ['R', 'r'] })));
  expect((await world.run('ls', ['/app', '-r'])).stdout).toBe('config\n');
});

describe('--decode', () => {
  const ENCODED = 'dubbo%3A%2F%2F10.0.0.6%3A20880%2Fa+b%0A';
  const SHOWN = 'dubbo://10.0.0.6:20880/a b\\u000a';
  beforeEach(() => world.znodes.putAll(['/d/100%+', '/d/a+b', `/d/${ENCODED}`]));

  it('shows valid encodings decoded, and leaves other names as they are', async () => {
    expect((await world.run('ls', ['/d', '--decode'])).stdout).toBe(`100%+\na+b\n${SHOWN}\n`);
    expect((await world.run('ls', ['/d', '--decode', '--long'])).stdout).toContain(SHOWN);
    expect((await world.run('tree', ['/d', '--decode'])).stdout).toContain(`└─ ${SHOWN}`);
  });

  it('never prints a path that leads to another znode', async () => {
    world.znodes.put('/app%2Fconfig');
    expect((await world.run('find', ['/', '--name', '^app/', '--decode'])).stdout).toBe('/[app/config]\n');
    expect((await world.run('ls', ['/', '-r', '--decode'])).stdout).toContain('\n[app/config]\n');
  });

  it('keeps the real names for scripts', async () => {
    const decoded = 'dubbo://10.0.0.6:20880/a b\n';
    expect((await world.run('ls', ['/d', '--decode', '-o', 'name'])).stdout).toContain(ENCODED);
    expect((await world.json('ls', ['/d', '--decode'])).document).toMatchObject({
      children: ['100%+', 'a+b', ENCODED],
      decodedChildren: ['100%+', 'a+b', decoded],
    });
    expect((await world.json('find', ['/d', '--name', '0.6:20880', '--decode'])).document).toMatchObject({
      path: `/d/${ENCODED}`,
      decodedName: decoded,
    });
  });

  it('is suggested if a name would match only with it', async () => {
    const { stdout, stderr } = await world.run('find', ['/d', '--name', '0.6:20880']);
    expect([stdout, stderr]).toEqual(['', expect.stringContaining('--decode')]);
  });
});
