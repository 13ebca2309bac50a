/** Node replaces the bytes of an argument that are not UTF-8 with U+FFFD. */
import { beforeEach, describe, expect, it } from 'vitest';
import { createZnodeWorld, type ZnodeWorld } from '../support/worlds/znode-world.js';

let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld();
});

describe('an argument with U+FFFD', () => {
  it('is rejected with the way to pass data, and is not quoted', async () => {
    const { stderr, exitCode } = await world.run('create', ['/a', 'hunter\uFFFD']);
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/An argument contains U\+FFFD.*--file FILE, or - for stdin/s);
    expect(stderr).not.toContain('hunter');
    expect((await world.run('get', ['/a'])).exitCode).toBe(3);
  });

  it('is rejected after "--", too', async () => {
    expect((await world.run('create', ['/a', '--', '-\uFFFD'])).exitCode).toBe(2);
  });

  it('gets no advice about data in a command that takes none', async () => {
    const { stderr } = await world.run('find', ['/', '--data', '\uFFFD']);
    expect(stderr).toContain('U+FFFD');
    expect(stderr).not.toContain('--file');
  });
});

describe('a script of the shell', () => {
  it('fails at an escape that is not UTF-8', async () => {
    const { stderr, exitCode } = await world.run('shell', [], { input: "create /a $'caf\\351'\n" });
    expect(exitCode).toBe(2);
    expect(stderr).toContain('U+FFFD');
    expect(stderr).not.toContain('stdin');
  });

  it.each(['\uFFFD', String.raw`$'\357\277\275'`, 'café'])('stores the data %s', async (data) => {
    const { stderr, exitCode } = await world.run('shell', [], { input: `create /a ${data}\n` });
    expect(exitCode).toBe(0);
    expect(stderr).not.toContain('Warning');
  });
});
