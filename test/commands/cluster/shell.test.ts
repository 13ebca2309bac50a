import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';
import { runCommand } from '../../support/run-command.js';

useFakeHostPorts();

let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.up();
  world.engine.onAttach =
    () =>
    async ({ options, input, write }) => {
      // At a terminal, the shell runs until the user exits it.
      if (options.terminal) return 0;
      for await (const chunk of input) await write(`> ${chunk.toString()}`);
      return 6;
    };
});

/** Returns the container and the arguments of the only command that was run. */
const ran = () => {
  const [call, ...more] = world.engine.calls.filter(({ method }) => method === 'attachExec');
  expect(more).toEqual([]);
  const [id, options] = (call?.args ?? []) as unknown as [string, { command: string[]; terminal?: object }];
  return {
    container: world.engine.container(id).name,
    command: options.command.join(' '),
    isTerminal: options.terminal !== undefined,
  };
};

describe('cluster shell', () => {
  it("runs zkCli.sh against the member's own name, reads commands from stdin, and passes on the exit code", async () => {
    const { exitCode, stdout, stderr } = await runCommand('cluster:shell', ['zk'], world, { input: 'ls /\n' });
    expect({ exitCode, stdout, stderr }).toEqual({ exitCode: 6, stdout: '> ls /\n', stderr: '' });
    expect(ran()).toEqual({ container: 'zkd-zk-1', command: 'zkCli.sh -server zkd-zk-1:2181', isTerminal: false });
  });

  it('uses the first member that serves clients', async () => {
    await world.engine.stopContainer('zkd-zk-1', { timeoutMs: 1 });
    await runCommand('cluster:shell', [], world, { tty: true });
    expect(ran()).toEqual({ container: 'zkd-zk-2', command: 'zkCli.sh -server zkd-zk-2:2182', isTerminal: true });
  });

  it('uses the selected member, whether or not it serves clients', async () => {
    world.zooKeeper.setMisbehaviour('zkd-zk-3', { probeFailure: 'not-serving' });
    await runCommand('cluster:shell', ['zk', '--member', '3'], world);
    expect(ran()).toMatchObject({ container: 'zkd-zk-3' });
  });

  it('exits with 6 if no member serves clients, and marks the code as its own in the last line', async () => {
    for (const id of [2, 3]) await world.engine.stopContainer(`zkd-zk-${id}`, { timeoutMs: 1 });
    const { exitCode, stdout, stderr } = await runCommand('cluster:shell', ['zk'], world);
    expect({ exitCode, stdout }).toEqual({ exitCode: 6, stdout: '' });
    expect(stderr).toContain('No member of ensemble "zk" serves clients');
    expect(stderr).toMatch(/\nzkd: .*\n$/);
  });
});
