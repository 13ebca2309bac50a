/**
 * Names for ensembles that tests make, and taking them away whatever state they are in: by label, not by what a test
 * remembers.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import type { Engine } from '../../src/engine/index.js';
import { isAlive } from '../../src/runtime/process/process-exit.js';
import { hasReason } from '../../src/errors.js';

/** Test ensembles start with this; nothing else on a machine should. */
const PREFIX = 'zkdtest-';

/**
 * The name says which process made it, so that a run sweeps away what dead ones left and leaves those of others at work
 * alone.
 */
export const testEnsembleName = (): string => `${PREFIX}${process.pid}-${randomBytes(4).toString('hex')}`;

/**
 * An ensemble that the test files of one worker have one after the other. It belongs to the parent of the workers. The
 * name has the process id, because two workers of vitest can have the same `VITEST_POOL_ID` at the same time.
 */
export const sharedEnsembleName = (size: number): string =>
  `${PREFIX}${process.ppid}-${process.pid.toString(16).padStart(7, '0')}${size}`;

/** Undefined where it is no test's. */
function makerOf(name: string): number | undefined {
  const pid = name.startsWith(PREFIX) ? /^(\d+)-[0-9a-f]{8}$/.exec(name.slice(PREFIX.length))?.[1] : undefined;
  return pid === undefined ? undefined : Number(pid);
}

/** Nobody needs it any more: its maker is gone, or ends now. */
function isAbandoned(name: string): boolean {
  const pid = makerOf(name);
  if (pid === undefined) return false;
  return pid === process.pid || !isTesting(pid);
}

/**
 * Whether this process is there, also as another user's, and is one of vitest: another program may have the number of
 * one that has ended.
 */
function isTesting(pid: number): boolean {
  try {
    return (
      isAlive(pid) && (!existsSync('/proc/self') || readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('vitest'))
    );
  } catch {
    return false;
  }
}

const CLUSTER = 'zkd.cluster';

/** Removes everything that belongs to a test ensemble: containers, networks, volumes. */
export async function removeTestEnsemble(engine: Engine, name: string): Promise<void> {
  const containers = await engine.listContainers({ [CLUSTER]: name });
  await Promise.all(containers.map(({ id }) => engine.removeContainer(id, { force: true, anonymousVolumes: true })));
  const [networks, ...volumes] = await Promise.all([
    engine.listNetworks({ labels: { [CLUSTER]: name } }),
    engine.listVolumes({ labels: { [CLUSTER]: name } }),
    engine.listVolumes({ labels: { 'zkd.old-files': name } }),
  ]);
  await Promise.all(volumes.flat().map((volume) => engine.removeVolume(volume.name)));
  for (const { id } of networks) {
    for (const { containerId } of await engine.listAttachments(id)) await engine.disconnectNetwork(id, containerId);
    await removeFreeNetwork(engine, id);
  }
}

/** Docker 20.10 may keep the endpoint of a container that is gone until it is started again. Then the network stays. */
const removeFreeNetwork = (engine: Engine, id: string): Promise<void> =>
  engine.removeNetwork(id).catch((error: unknown) => {
    if (!hasReason(error, 'network-in-use')) throw error;
  });

/** Whether it stands beside an abandoned test ensemble, as `zkdtest-7-0a1b2c3d-web-1` does. */
const isBesideAbandoned = ({ name }: { readonly name: string }): boolean =>
  isAbandoned(/^(zkdtest-\d+-[0-9a-f]{8})[-_]/.exec(name)?.[1] ?? '');

/**
 * Removes all test ensembles whose process is gone, and those of this one, with the containers and networks beside
 * them. Docker has addresses for 31 networks only.
 */
export async function sweepTestEnsembles(engine: Engine): Promise<void> {
  const containers = await engine.listContainers({});
  const beside = containers.filter(isBesideAbandoned);
  await Promise.all(beside.map(({ id }) => engine.removeContainer(id, { force: true, anonymousVolumes: true })));
  for (const { id } of (await engine.listNetworks({})).filter(isBesideAbandoned)) await removeFreeNetwork(engine, id);
  const things = [
    ...containers,
    ...(await engine.listNetworks({ labels: { [CLUSTER]: true } })),
    ...(await engine.listVolumes({ labels: { [CLUSTER]: true } })),
  ];
  const names = new Set(things.map(({ labels }) => labels[CLUSTER] ?? '').filter(isAbandoned));
  for (const name of names) await removeTestEnsemble(engine, name);
}
