/** What zkd rejects on Windows outside of WSL2, and what it warns about there. */
import { existsSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { runCommand } from '../support/run-command.js';
import { createBackupWorld, useFolder } from '../support/worlds/backup-world.js';
import { createWorld } from '../support/worlds/ensemble-world.js';

useFakeHostPorts();
const inFolder = useFolder();
const WINDOWS = { platform: 'win32', env: { ZKD_CONNECT: '127.0.0.1:2181' } } as const;
const WARNING = 'Warning: zkd cannot restrict access to';

describe('on native Windows,', () => {
  it.each([
    ['lock:run', '/job -- true'],
    ['leader:run', '/job -- true'],
    ['leader:run', '/job --container cron'],
    ['config:exec', 'app -- true'],
    ['config:render', '- --out app.conf --check true'],
    ['config:render', '- --out app.conf --exec true'],
    ['config:render', '- --out app.conf --signal HUP --pid-file app.pid'],
    ['cluster:run', '-- true'],
    ['cluster:drill', 'zk --yes -- true'],
    ['znode:edit', '/app'],
  ])('%s %s fails before it connects, and suggests WSL2', async (id, line) => {
    const { exitCode, stderr, openings, sessions } = await runCommand(id, line.split(' '), createWorld(), WINDOWS);
    expect({ exitCode, openings, sessions }).toEqual({ exitCode: 12, openings: [], sessions: [] });
    expect(stderr).toMatch(/is not supported on native Windows[^]*WSL2/);
  });

  it.each([
    ['cluster:run', '-- true', 'zkd cluster run'],
    ['cluster:drill', 'zk --yes -- true', 'zkd cluster drill'],
  ])('the error of %s %s names the command', async (id, line, name) => {
    const { stderr } = await runCommand(id, line.split(' '), createWorld(), WINDOWS);
    expect(stderr).toContain(`Error: "${name}" with a command after "--" is not supported`);
  });

  it('cluster run works without a command', async () => {
    const { exitCode } = await runCommand('cluster:run', ['--size', '1'], createWorld(), { platform: 'win32' });
    expect(exitCode).toBe(0);
  });
});

describe.each([
  ['win32', true],
  ['darwin', false],
] as const)('on %s, the warning about a private file is shown (%s)', (platform, isWarned) => {
  it('for the key of a user', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { secure: true }, timeoutMs: 20_000 });
    const argv = ['alice', '--out', inFolder('users')];
    const { exitCode, stderr } = await runCommand('cluster:user:add', argv, world, { platform });
    expect([exitCode, stderr.includes(WARNING)]).toEqual([0, isWarned]);
  });

  it('for a backup', async () => {
    const argv = [inFolder('zk.tar.gz'), '--no-verify'];
    const { exitCode, stderr } = await runCommand('cluster:backup', argv, await createBackupWorld(), { platform });
    expect([exitCode, stderr.includes(WARNING)]).toEqual([0, isWarned]);
  });

  it('for a rendered file', async () => {
    const out = inFolder('app.conf');
    const options = { ...WINDOWS, platform, input: 'text' };
    const { stderr } = await runCommand('config:render', ['-', '--out', out], createWorld(), options);
    expect([existsSync(out), stderr.includes(WARNING)]).toEqual([true, isWarned]);
  });
});
