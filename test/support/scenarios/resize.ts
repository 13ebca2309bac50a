/** An ensemble grows and shrinks while a client writes continuously. */
import { expect, it } from 'vitest';
import { until, useWriters } from '../clients/curator-writer.js';
import { killUp, nth } from './killed-up.js';
import {
  SMALL_LOGS,
  docker,
  expectFailure,
  fetchStatus,
  succeed,
  type UpDocument,
  up,
  useEnsembles,
} from '../scenario.js';

/** Returns the ids of the servers in a member's dynamic configuration. */
async function serversOf(container: string): Promise<number[]> {
  const text = await docker('exec', container, 'sh', '-c', 'cat $(ls -t /conf/zoo.cfg.dynamic.* | head -n 1)');
  return [...text.matchAll(/^server\.(\d+)=/gm)].map(([, id]) => Number(id)).sort((a, b) => a - b);
}

/** Defines the test of resizing. If the ensemble grows to five members, zkd is killed once on the way. */
export function testResizing(image: string, largest: 3 | 5): void {
  const ensembles = useEnsembles();
  const writers = useWriters(ensembles);
  const name = ensembles.name();
  const resize = (size: number, ...args: string[]): Promise<UpDocument> =>
    succeed<UpDocument>(['cluster', 'up', name, '--size', String(size), '--timeout', '120s', ...args]);

  const way = largest === 5 ? 'to three, to five' : 'to three';
  it(`goes from one member ${way} and back to one, and loses no acknowledged write`, async () => {
    const small = ['--heap', '64m', '--tick-time', '500ms', ...SMALL_LOGS];
    const { cluster } = await up(name, '--size', '1', '--client-port', 'auto', '--image', image, ...small);
    const writer = writers.start({ connect: cluster.connect, tracker: 'no-tracker', root: '/resize' });
    const writes = async (): Promise<void> => {
      const acknowledged = writer.acknowledged();
      await until('it writes on', () => writer.acknowledged() >= acknowledged + 20);
    };
    await writes();
    await expectFailure(['cluster', 'up', name, '--size', '3'], {
      exitCode: 12,
      code: 'refused',
      messageParts: ['outage', 'requires confirmation'],
    });

    const grown = await resize(3, '--yes');
    expect(grown.cluster?.members.map(({ id }) => id)).toEqual([1, 2, 3]);
    expect(await serversOf(`zkd-${name}-3`)).toEqual([1, 2, 3]);
    expect(grown.cluster?.connect.startsWith(`${cluster.connect},`)).toBe(true);
    await writes();

    if (largest === 5) {
      const joinerIsStarted = nth(1, /^POST \/containers\/\w+\/start$/);
      expect(await killUp(name, joinerIsStarted, ['--size', '5', '--timeout', '120s'])).toBeDefined();
      expect((await fetchStatus(name)).cluster.leader).toBe(grown.cluster?.leader);
      expect((await succeed<UpDocument>(['cluster', 'up', name, '--timeout', '120s'])).cluster?.size).toBe(5);
      expect(await serversOf(`zkd-${name}-5`)).toEqual([1, 2, 3, 4, 5]);
      expect(await fetchStatus(name)).toMatchObject({ healthy: true, cluster: { members: { length: 5 } } });
      await writes();
    }

    await expectFailure(['cluster', 'up', name, '--size', '1'], {
      exitCode: 12,
      code: 'refused',
      messageParts: [largest === 5 ? '2, 3, 4, 5' : '2, 3'],
    });
    const shrunk = await resize(1, '--yes');
    expect(shrunk.cluster?.members.map(({ id }) => id)).toEqual([1]);
    expect(await serversOf(`zkd-${name}-1`)).toEqual([1]);
    await writes();
    await writer.end();
    expect((await resize(1)).changed).toBe(false);
  });
}
