/** `restore --replace` while an application writes. On fakes: test/unit/backup/final-copy.test.ts. */
import { readdir, rm } from 'node:fs/promises';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { openSession, parseConnectString } from '../../src/zookeeper/index.js';
import { killAfter } from '../support/machines/kill-after.js';
import { IMAGE, keep, succeed, up, useEnsembles, type Cluster } from '../support/story.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
afterEach(() => ensembles.removeAll());

const HOW = ['--image', IMAGE, '--client-port', 'auto', '--heap', '64m', '--timeout', '5m'];

/** Creates znodes until the result is called, which returns the acknowledged ones that the restore has not made. */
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

it.each([
  { what: 'three members and an observer', flags: ['--observers', '1'], kills: [] },
  { what: 'an ephemeral server', flags: ['--size', '1', '--ephemeral'], kills: [] },
  { what: 'three members, if it is killed again and again', flags: [], kills: [18, 21, 24, 27, 30] },
])('going back saves every acknowledged write of $what', { timeout: 900_000 }, async ({ flags, kills }) => {
  const name = ensembles.name();
  onTestFinished(async () => {
    for (const file of await readdir('.')) if (file.startsWith(`${name}-before-restore-`)) await rm(file);
  });
  const { cluster } = await up(name, ...HOW, ...flags);
  await keep(cluster, '/first', 'precious');
  await keep(cluster, '/orders', '');
  const { stat } = await succeed<{ stat: { czxid: string } }>(['znode', 'stat', '/orders', '--cluster', name]);
  const stopWriter = startWriter(cluster);
  onTestFinished(async () => void (await stopWriter()));
  const args = ['cluster', 'restore', name, '--from-cluster', name, '--before', stat.czxid, '--replace'];
  for (const change of kills) expect(await killAfter(args, change)).toBe(true);
  const { saved } = await succeed<{ saved: string }>(args);
  const acknowledged = await stopWriter();
  expect((await zkd(['znode', 'ls', '/orders', '--cluster', name])).exitCode).toBe(3);

  await succeed(['cluster', 'restore', saved, name, '--replace']);
  const { children } = await succeed<{ children: string[] }>(['znode', 'ls', '/orders', '--cluster', name]);
  const back = new Set(children);
  expect(acknowledged.length).toBeGreaterThan(10);
  expect(acknowledged.filter((one) => !back.has(one))).toEqual([]);
});
