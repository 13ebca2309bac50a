/** Node replaces the bytes of an argument that are not UTF-8 with U+FFFD. These runs have no original bytes. */
import { beforeEach, describe, expect, it } from 'vitest';
import { createZnodeWorld, type ZnodeWorld } from '../support/worlds/znode-world.js';

let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld();
});

describe('an argument with U+FFFD whose bytes zkd cannot see', () => {
  it('gets a warning that names the way to pass data, and does not quote the argument', async () => {
    const { stderr, exitCode } = await world.run('create', ['/a', 'hunter\uFFFD']);
    expect(exitCode).toBe(0);
    expect(stderr).toMatch(/^Warning: An argument contains U\+FFFD.* may .*--file/);
    expect(stderr).not.toContain('hunter');
  });

  it('gets a warning after "--", too', async () => {
    expect((await world.run('create', ['/a', '--', '-\uFFFD'])).stderr).toContain('U+FFFD');
  });

  it('gets no advice about data in a command that takes none', async () => {
    const { stderr } = await world.run('find', ['/', '--data', '\uFFFD']);
    expect(stderr).toContain('U+FFFD');
    expect(stderr).not.toContain('--file');
  });
});

describe('a script of the shell', () => {
  it('gets a warning for an escape that is not UTF-8', async () => {
    const { stderr } = await world.run('shell', [], { input: "create /a $'caf\\351'\n" });
    expect(stderr).toContain('An argument is not valid UTF-8');
    expect(stderr).not.toContain('stdin');
  });

  it.each(['\uFFFD', String.raw`$'\357\277\275'`, 'café'])('gets no warning for the data %s', async (data) => {
    const { stderr, exitCode } = await world.run('shell', [], { input: `create /a ${data}\n` });
    expect(exitCode).toBe(0);
    expect(stderr).not.toContain('Warning');
  });
});
