/**
 * The fakes for commands about locks, leaders and sessions: an ensemble of three whose members list their connections,
 * and containers that queue in it.
 */
import { randomUUID } from 'node:crypto';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import type { FakeEngine } from '../../fakes/fake-engine.js';
import type { FakeMembers } from '../../fakes/fake-members.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';
import { FakeWatchdog } from '../../fakes/fake-watchdog.js';
import { createWorld } from './ensemble-world.js';
import { runCommand, runJson, type RunOptions, type RunResult } from '../run-command.js';

export interface LockWorld {
  readonly znodes: FakeZooKeeper;
  readonly engine: FakeEngine;
  readonly members: FakeMembers;
  readonly watchdog: FakeWatchdog;
  /** The connection string, with the members in order. */
  readonly connect: string;
  /** Starts a container on the ensemble's network, which has a session with the second member. */
  client(name: string, labels?: Readonly<Record<string, string>>): Promise<ZooKeeperSession>;
  /** Runs `zkd <id> <argv>` with `ZKD_CONNECT`. */
  run(id: string, argv: readonly string[], options?: RunOptions): Promise<RunResult>;
  /** Runs the command with `--json`. */
  json(
    id: string,
    argv: readonly string[],
    options?: RunOptions,
  ): Promise<RunResult & { readonly document: Record<string, unknown> }>;
}

/** Creates the fakes. The test file must call `useFakeHostPorts`. */
export async function createLockWorld(): Promise<LockWorld> {
  const world = createWorld();
  const znodes = new FakeZooKeeper();
  const watchdog = new FakeWatchdog();
  const { engine, zooKeeper } = world;
  const { cluster } = await world.up({ explicitSettings: { size: 3 } });
  const { connect, network, members = [] } = cluster ?? { connect: '', network: '' };
  znodes.put('/zookeeper/config', {
    data: members.map(({ id }) => `server.${id}=zkd-zk-${id}:2888:3888:participant`).join('\n'),
  });
  zooKeeper.znodes = znodes;
  engine.addImage('worker:1');
  const runWorld = { engine, zooKeeper, znodes, watchdog };
  const env = (options: RunOptions): RunOptions => ({ ...options, env: { ZKD_CONNECT: connect, ...options.env } });
  return {
    znodes,
    engine,
    members: zooKeeper,
    watchdog,
    connect,
    async client(name, labels = {}) {
      await engine.startContainer(await engine.createContainer({ name, image: 'worker:1', network, labels }));
      const address = (await engine.findContainer(name))?.networks.find((one) => one.name === network)?.address ?? '';
      const port = Number(connect.split(',')[1]?.split(':')[1]);
      return openFakeSession(znodes, { servers: [{ host: '127.0.0.1', port }] }, address);
    },
    run: (id, argv, options = {}) => runCommand(id, argv, runWorld, env(options)),
    json: (id, argv, options = {}) => runJson(id, argv, runWorld, env(options)),
  };
}

/** Joins a queue as Curator's recipes do, and returns the path of the node. */
export async function enqueue(session: ZooKeeperSession, path: string, marker = 'lock-', data = ''): Promise<string> {
  return session.create(`${path}/_c_${randomUUID()}-${marker}`, Buffer.from(data), { mode: 'ephemeral-sequential' });
}

/** Replaces each age in the output with the word AGE. */
export const withoutAges = (text: string): string => text.replaceAll(/ \d+s +/g, ' AGE  ');
