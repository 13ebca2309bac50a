/** `lock break` on a real ensemble: it breaks a lock only if the holder is certainly gone, or with --force. */
// @module-tag linux
// @module-tag portable-node
import { beforeAll, describe, expect, it } from 'vitest';
import { waitUntil } from '../../../src/runtime/async/retry-until.js';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import {
  createLockPath,
  docker,
  expectFailure,
  expectHumanFailure,
  succeed,
  useEnsembles,
  type Cluster,
} from '../../support/scenario.js';
import { resultOf, startZkd, zkd, type ZkdOptions } from '../../support/zkd.js';
import { startZkdContainer, type ZkdContainer } from '../../support/machines/zkd-container.js';

/** Longer than these tests take, so that no session expires. */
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
let connectOptions: ZkdOptions;
beforeAll(async () => {
  ({ cluster } = await ensembles.share());
  connectOptions = { env: { ZKD_CONNECT: cluster.connect } };
});

const ownerOf = async (path: string) =>
  (await succeed<Inspected>(['lock', 'inspect', path], connectOptions)).lock.holders[0]?.owner;
const isHeld = (path: string) =>
  waitUntil(async () => (await zkd(['lock', 'inspect', path, '--check'], connectOptions)).exitCode === 10, {
    timeoutMs: 20_000,
    intervalMs: 100,
  });

/** Starts a container on the ensemble's network in which a zkd holds the lock. */
async function heldByContainer(path: string): Promise<ZkdContainer> {
  const container = await startZkdContainer(ensembles, '--network', cluster.network);
  const connect = ['--connect', cluster.internalConnect, '--session-timeout', SESSION];
  void container.zkd('lock', 'run', path, ...connect, '--', 'sleep', '600');
  await isHeld(path);
  return container;
}

describe('the lock of a container', () => {
  it('is not broken while the container runs or is paused, but is after a kill, before its session expires', async () => {
    const path = '/break/killed';
    await createLockPath(cluster, path);
    const { name } = await heldByContainer(path);
    expect(await ownerOf(path)).toMatchObject({ certainty: 'exact', container: { name } });
    const refused = {
      exitCode: 12,
      code: 'refused',
      messageParts: [`"${path}" was not released, because its holder may still be alive`],
    };
    await expectFailure(
      ['lock', 'break', path],
      { ...refused, messageParts: [...refused.messageParts, 'is connected'] },
      connectOptions,
    );
    await docker('pause', name);
    await expectFailure(['lock', 'break', path], refused, connectOptions);
    await docker('unpause', name);

    const waiter = startZkd(['lock', 'run', path, '--', 'echo', 'mine'], connectOptions);
    await docker('kill', name);
    const killedAt = Date.now();
    expect(await ownerOf(path)).toMatchObject({ certainty: 'unknown', container: null });
    expect(await succeed(['lock', 'break', path], connectOptions)).toMatchObject({
      path,
      broken: true,
      holders: [{ owner: { declared: {} } }],
    });
    expect(resultOf(await waiter)).toMatchObject({ exitCode: 0, stdout: 'mine' });
    expect(Date.now() - killedAt).toBeLessThan(30_000);
    expect(await succeed(['lock', 'break', path], connectOptions)).toEqual({
      path,
      broken: false,
      holders: [],
      dryRun: false,
    });
  });
});

describe('the lock of an unknown holder', () => {
  it('is broken only with --force, and a zkd that holds it notices', async () => {
    const path = '/unsaid';
    const otherClient = await openSession({
      servers: parseConnectString(cluster.connect).servers,
      sessionTimeoutMs: 30_000,
    });
    await otherClient.create(path, Buffer.alloc(0));
    await otherClient.create(`${path}/_c_00000000-0000-0000-0000-000000000001-lock-`, Buffer.from('not said'), {
      mode: 'ephemeral-sequential',
    });
    await expectFailure(
      ['lock', 'break', path],
      { exitCode: 12, code: 'refused', messageParts: ['may still be alive'] },
      connectOptions,
    );
    expect(await succeed(['lock', 'break', path, '--force'], connectOptions)).toMatchObject({ broken: true });
    await otherClient.close();

    const holder = startZkd(['lock', 'run', path, '--', 'sleep', '600'], connectOptions);
    await isHeld(path);
    const forced = await zkd(['lock', 'break', path, '--force'], connectOptions);
    expect(forced).toMatchObject({ exitCode: 0 });
    expect(forced.stderr).toContain('The old holder may still be alive');
    expectHumanFailure(resultOf(await holder), { exitCode: 8, messageParts: ['another client removed its znode'] });
  });

  it('is not found at a missing path', async () => {
    await expectFailure(
      ['lock', 'break', '/break/nothing'],
      { exitCode: 3, code: 'not-found', messageParts: ['/break/nothing'] },
      connectOptions,
    );
  });
});
