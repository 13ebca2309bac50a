/** `restore --replace` while an application writes. On fakes: test/unit/operations/backup/final-copy.test.ts. */
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { openSession, parseConnectString } from '../../src/zookeeper/index.js';
import { IMAGE, createZnode, succeed, up, useEnsembles, type Cluster } from '../support/scenario.js';
import { resultOf, startZkd, zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
afterEach(() => ensembles.removeAll());

const UP_FLAGS = ['--image', IMAGE, '--client-port', 'auto', '--heap', '64m', '--timeout', '5m'];

/** Creates znodes until the returned function is called. That function returns the names of the acknowledged ones. */
function startWriter({ connect }: Cluster): () => Promise<string[]> {
  const acknowledged: string[] = [];
  const state = { isStopped: false, next: 0 };
  const writeInOneSession = async (): Promise<void> => {
    const session = await openSession({ servers: parseConnectString(connect).servers });
    try {
      while (!state.isStopped) {
        const name = `o-${(state.next += 1)}`;
        // The restored data has no such parent.
        await session.create(`/orders/${name}`, Buffer.alloc(0));
        acknowledged.push(name);
      }
    } finally {
      await session.close();
    }
  };
  const write = async (): Promise<void> => {
    while (!state.isStopped) await writeInOneSession().catch(() => undefined);
  };
  const writing = write();
  return async () => {
    state.isStopped = true;
    await writing;
    return acknowledged;
  };
}

/** Runs the command, and kills it when it reports this step. */
async function killAt(args: readonly string[], step: RegExp): Promise<void> {
  const child = startZkd([...args, '--verbose']);
  child.stderr.on('data', (chunk: Buffer) => step.test(chunk.toString()) && child.kill('SIGKILL'));
  const { exitCode, stderr } = resultOf(await child);
  expect(exitCode, stderr).toBe(137);
}

it.each([
  { what: 'three members and an observer', flags: ['--observers', '1'], kills: [] },
  { what: 'an ephemeral server', flags: ['--size', '1', '--ephemeral'], kills: [] },
  {
    what: 'three members, if it is killed again and again',
    flags: [],
    kills: [/stop(ping)? member \d/i, /stop(ping)? members/i, /remov\w+ the current data/i],
  },
])('restore --replace saves every acknowledged write of $what', { timeout: 900_000 }, async ({ flags, kills }) => {
  const name = ensembles.name();
  const { cluster } = await up(name, ...UP_FLAGS, ...flags);
  await createZnode(cluster, '/first', 'precious');
  await createZnode(cluster, '/orders', '');
  const { stat } = await succeed<{ stat: { czxid: string } }>(['znode', 'stat', '/orders', '--cluster', name]);
  const stopWriter = startWriter(cluster);
  onTestFinished(async () => {
    await stopWriter();
  });
  const args = ['cluster', 'restore', name, '--from-cluster', name, '--before', stat.czxid, '--replace'];
  for (const step of kills) await killAt(args, step);
  const { saved } = await succeed<{ saved: string }>(args);
  const acknowledged = await stopWriter();
  expect((await zkd(['znode', 'ls', '/orders', '--cluster', name])).exitCode).toBe(3);

  await succeed(['cluster', 'restore', saved, name, '--replace']);
  const { children } = await succeed<{ children: string[] }>(['znode', 'ls', '/orders', '--cluster', name]);
  const restored = new Set(children);
  expect(acknowledged.length).toBeGreaterThan(10);
  expect(acknowledged.filter((child) => !restored.has(child))).toEqual([]);
});
