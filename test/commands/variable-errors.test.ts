/** A value that comes from a variable is not on the command line, so an error about it has to name the variable. */
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../src/errors.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { flagsOf, loadCommands, type CommandClass } from '../support/commands.js';
import { runCommand } from '../support/run-command.js';
import { createChangeWorld } from '../support/worlds/change-world.js';

useFakeHostPorts();

// The web UI would keep running without servers. It has only the variables that the other commands have, too.
const commands = [...(await loadCommands())].filter(([id]) => id !== 'ui');
const UNAVAILABLE = new ZkdError('failure', 'Nothing can be reached in this test');
/** As paths, these are in folders that do not exist, so no command can write there. */
const INVALID_VALUES = ['!/!', '/!=,-1:?/ '];
const ARGUMENTS: Record<string, string> = { word: 'srvr', key: 'app/key', service: 'web', image: 'web:1', name: 'zk' };

/** Returns the shortest command line that the parser accepts. */
function requiredWordsOf(command: CommandClass): string[] {
  const { args, takesChild } = command;
  const definitions = Object.entries(args) as [string, { required?: boolean; options?: string[] }][];
  const words = definitions
    .filter(([, { required }]) => required)
    .map(([name, { options }]) => options?.[0] ?? ARGUMENTS[name] ?? '/a');
  const requiredFlags = Object.entries(flagsOf(command)).filter(([, { required }]) => required);
  return [...words, ...requiredFlags.map(([name]) => `--${name}=80`), ...(takesChild ? ['--', 'true'] : [])];
}

it.each(commands)('%s names each variable whose value it rejects', async (id, command) => {
  const run = (env: Record<string, string>) =>
    runCommand(id, requiredWordsOf(command), UNAVAILABLE, { env, openError: UNAVAILABLE });
  const errorOf = (stderr: string) => /^Error: .*/m.exec(stderr)?.[0];
  const base: Record<string, string> = 'connect' in flagsOf(command) ? { ZKD_CONNECT: '127.0.0.1:1' } : {};
  const variables = Object.values(flagsOf(command)).flatMap(({ env }) => env ?? []);
  const usualError = errorOf((await run(base)).stderr);
  const unnamed = [];
  for (const variable of variables)
    for (const value of INVALID_VALUES) {
      const { exitCode, stderr } = await run({ ...base, [variable]: value });
      const error = errorOf(stderr);
      if (exitCode === 2 && error !== usualError && !error?.includes(variable)) unnamed.push(`${variable}: ${error}`);
    }
  expect(unnamed).toEqual([]);
});

describe('an error', () => {
  it.each([
    ['znode:tree', '/', { ZKD_DEPTH: 'all' }, /^Error: .*"all".* \(--depth is set by ZKD_DEPTH\)$/m],
    ['znode:ls', '/', { ZKD_CLUSTER: 'Zk!' }, /^Error: .*"Zk!".* \(--cluster is set by ZKD_CLUSTER\)$/m],
    ['znode:ls', '/', { ZKD_AUTH_FILE: 'template' }, /^Error: .*line 1.* \(--auth-file is set by ZKD_AUTH_FILE\)$/m],
    ['znode:ls', '/ --super-user', { ZKD_CONNECT: 'other:2181' }, /^Error: .*--connect is set by ZKD_CONNECT\)$/m],
    ['cluster:status', '--connect other', { ZKD_TLS_CA: 'missing' }, /^Error: .*--tls-ca is set by ZKD_TLS_CA\)$/m],
  ])('of %s %s names the variable in %j', async (id, line, env, message) => {
    const { run } = await createChangeWorld();
    const { exitCode, stderr } = await run(id, line, { env });
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(message);
  });

  it('names no variable that only has the same value as the rejected argument', async () => {
    const { run } = await createChangeWorld();
    const { exitCode, stderr } = await run('znode:get', 'zk', { env: { ZKD_CLUSTER: 'zk' } });
    expect(exitCode).toBe(2);
    expect(stderr).not.toContain('ZKD_CLUSTER');
  });

  it('names no variable that a flag has overridden', async () => {
    const { run } = await createChangeWorld();
    const { stderr } = await run('znode:tree', '/ --depth all', { env: { ZKD_DEPTH: 'all' } });
    expect(stderr).toMatch(/^Error: Depth/);
    expect(stderr).not.toContain('ZKD_');
  });
});

describe('ZKD_VERSION', () => {
  it.each([
    ['znode:set', '/app/config green'],
    ['znode:rm', '/app/config'],
    ['znode:rm', '/app --recursive --yes'],
    ['znode:acl:set', '/app world:anyone:r --yes'],
    ['config:set', 'shop/url new'],
    ['config:rm', 'shop/url'],
  ])('is ignored by %s %s', async (id, line) => {
    const { run } = await createChangeWorld();
    const { exitCode, stderr, mutations } = await run(id, line, { env: { ZKD_VERSION: '7' } });
    expect(exitCode, stderr).toBe(0);
    expect(mutations).not.toEqual([]);
    expect(stderr).not.toContain('ZKD_VERSION');
  });
});
