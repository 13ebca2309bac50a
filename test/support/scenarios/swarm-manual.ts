/** Runs the commands of docs/swarm.md as written, on test hosts. */
import { readFile } from 'node:fs/promises';
import { expect } from 'vitest';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import type { SwarmHosts } from '../machines/swarm-hosts.js';
import { codeBlocksOf, readManual } from './manual-section.js';

/** The host names in the manual. */
export const MANUAL_HOSTS = ['host1', 'host2', 'host3', 'host4'];

interface Block {
  readonly on: readonly string[];
  /** A host that loses power before this block runs. */
  readonly without: string | undefined;
  readonly commands: string;
}

export interface SwarmManual {
  /** The blocks that create an ensemble and replace a lost host. */
  readonly ensemble: readonly Block[];
  /** The blocks for a backup, for repairing the swarm (two), for a rescue, and for a restore. */
  readonly worstDay: readonly Block[];
  /** The blocks that start an agent on each host. */
  readonly agents: readonly Block[];
  /** The stack file of the agents. */
  readonly stack: string;
}

export async function readSwarmManual(): Promise<SwarmManual> {
  const blocks = codeBlocksOf(readManual('docs/swarm.md'), 'sh').flatMap((code) => {
    const [, on, without, commands = ''] = /^# on ([\w ]+)(?:, without (\w+))?\n(.*)/s.exec(code) ?? [];
    return on === undefined ? [] : { on: on.split(' '), without, commands };
  });
  const stack = await readFile(new URL('../../../docs/examples/swarm/agents.yaml', import.meta.url), 'utf8');
  expect(blocks).toHaveLength(12);
  expect(blocks.at(-1)?.commands).toContain('agents.yaml');
  return { ensemble: blocks.slice(0, 6), worstDay: blocks.slice(6, -1), agents: blocks.slice(-1), stack };
}

/** Runs each block on its hosts. The first block of the manual creates the swarm. */
export async function runManual(hosts: SwarmHosts, blocks: readonly Block[]): Promise<void> {
  const outputs: string[] = [];
  for (const { on, without, commands } of blocks) {
    if (without !== undefined) await loseHost(hosts, without);
    for (const host of on) {
      // The last token is that for managers, because `init` prints the token for workers first.
      const token =
        outputs
          .join('\n')
          .match(/SWMTKN\S+/g)
          ?.at(-1) ?? '';
      const { exitCode, all } = await hosts.run(host, `set -e\n${commands.replaceAll('TOKEN', token)}`);
      // `status` exits with 10 for an ensemble that has lost a member.
      expect(exitCode, `${host}: ${commands}\n${all}`).toBe(without === undefined ? 0 : 10);
      outputs.push(all);
    }
  }
}

/** Cuts the power of a host, and checks that the others keep serving and report the lost host. */
async function loseHost(hosts: SwarmHosts, lost: string): Promise<void> {
  await hosts.cutPower(lost);
  const written = await hosts.run('host2', 'zkd znode set /hello again --cluster zk --timeout 30s');
  expect(written.exitCode, written.all).toBe(0);
  const isNamed = async (): Promise<true | undefined> =>
    (await hosts.run('host1', 'zkd cluster status zk')).all.includes(`its host ${lost} is down`) || undefined;
  expect(await retryUntil(isNamed, { timeoutMs: 60_000, intervalMs: 500 })).toBe(true);
  const managers = `tcp://${lost}:2375,unix:///var/run/docker.sock`;
  expect((await hosts.run('host1', `zkd cluster ls --docker-host ${managers}`)).all).toMatch(/^zk /m);
}
