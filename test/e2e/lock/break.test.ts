/** `lock break` on a real ensemble: only where it is certain that the holder is gone, or by order. */
// @module-tag linux
import { beforeAll, describe, expect, it } from 'vitest';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import { docker, expectFailure, expectHumanFailure, succeed, useEnsembles, type Cluster } from '../../support/story.js';
import { endOf, startZkd, zkd, type ZkdOptions } from '../../support/zkd.js';
import { startZkdContainer, type ZkdContainer } from '../../support/machines/zkd-container.js';

/** Longer than the file takes: no session ends by itself. */
const SESSION = '40s';

interface Inspected {
  readonly lock: {
    readonly holders: readonly {
      readonly owner: { readonly certainty: string; readonly container: { readonly name: string } | null };
    }[];
  };
}

const ensembles = useEnsembles();
let cluster: Cluster;
let only: ZkdOptions;
beforeAll(async () => {
  ({ cluster } = await ensembles.share());
  only = { env: { ZKD_CONNECT: cluster.connect } };
});

const ownerOf = async (path: string) =>
  (await succeed<Inspected>(['lock', 'inspect', path], only)).lock.holders[0]?.owner;
const isHeld = (path: string) =>
  retryUntil(async () => ((await zkd(['lock', 'inspect', path, '--check'], only)).exitCode === 10 ? true : undefined), {
    timeoutMs: 20_000,
    intervalMs: 100,
  });

/** A container on the ensemble's network in which a zkd holds the lock. */
async function heldByContainer(path: string): Promise<ZkdContainer> {
  const container = await startZkdContainer(ensembles, '--network', cluster.network);
  const connect = ['--connect', cluster.internalConnect, '--session-timeout', SESSION];
  void container.zkd('lock', 'run', path, ...connect, '--', 'sleep', '600');
  await isHeld(path);
  return container;
}

describe('a holder whose container', () => {
  it('runs is not broken, nor while the container is stopped; once it is killed it is, and the next one need not wait for its session', async () => {
    const path = '/break/killed';
    const { name } = await heldByContainer(path);
    expect(await ownerOf(path)).toMatchObject({ certainty: 'exact', container: { name } });
    const refused = {
      exitCode: 12,
      code: 'refused',
      says: [`"${path}" was not released, because its holder may still be alive`],
    };
    await expectFailure(['lock', 'break', path], { ...refused, says: [...refused.says, 'is connected'] }, only);
    await docker('pause', name);
    await expectFailure(['lock', 'break', path], refused, only);
    await docker('unpause', name);

    const waiter = startZkd(['lock', 'run', path, '--', 'echo', 'mine'], only);
    await docker('kill', name);
    const killedAt = Date.now();
    expect(await ownerOf(path)).toMatchObject({ certainty: 'unknown', container: null });
    expect(await succeed(['lock', 'break', path], only)).toMatchObject({
      path,
      broken: true,
      holders: [{ owner: { declared: {} } }],
    });
    expect(endOf(await waiter)).toMatchObject({ exitCode: 0, stdout: 'mine' });
    expect(Date.now() - killedAt).toBeLessThan(30_000);
    expect(await succeed(['lock', 'break', path], only)).toEqual({ path, broken: false, holders: [], dryRun: false });
  });
});

describe('a holder that nobody can tell anything of', () => {
  it('is broken by order only, and a zkd that holds notices', async () => {
    const path = '/unsaid';
    const foreign = await openSession({
      servers: parseConnectString(cluster.connect).servers,
      sessionTimeoutMs: 30_000,
    });
    await foreign.create(path, Buffer.alloc(0));
    await foreign.create(`${path}/_c_00000000-0000-0000-0000-000000000001-lock-`, Buffer.from('not said'), {
      mode: 'ephemeral-sequential',
    });
    await expectFailure(['lock', 'break', path], { exitCode: 12, code: 'refused', says: ['may still be alive'] }, only);
    expect(await succeed(['lock', 'break', path, '--force'], only)).toMatchObject({ broken: true });
    await foreign.close();

    const holder = startZkd(['lock', 'run', path, '--', 'sleep', '600'], only);
    await isHeld(path);
    const forced = await zkd(['lock', 'break', path, '--force'], only);
    expect(forced).toMatchObject({ exitCode: 0 });
    expect(forced.stderr).toContain('The old holder may still be alive');
    expectHumanFailure(endOf(await holder), { exitCode: 8, says: ['another client removed its znode'] });
  });

  it('is not made of a path that is not there', async () => {
    await expectFailure(
      ['lock', 'break', '/break/nothing'],
      { exitCode: 3, code: 'not-found', says: ['/break/nothing'] },
      only,
    );
  });
});
