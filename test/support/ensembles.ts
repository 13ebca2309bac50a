/** Names test ensembles, and removes them in any state. Resources are found by label, so tests need not track them. */
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import type { Engine } from '../../src/engine/index.js';
import { isAlive } from '../../src/runtime/process/process-exit.js';
import { hasReason } from '../../src/errors.js';

/** The prefix of test ensembles. Nothing else on the machine should use it. */
const PREFIX = 'zkdtest-';

/**
 * Returns a new name that contains the process id, so that a run can remove the leftovers of dead processes without
 * touching the ensembles of running ones.
 */
export const testEnsembleName = (): string => `${PREFIX}${process.pid}-${randomBytes(4).toString('hex')}`;

/**
 * Returns the name of the ensemble that the test files of one worker use in turn. It belongs to the workers' parent
 * process. The name contains the worker's process id, because two workers of vitest can have the same `VITEST_POOL_ID`
 * at the same time.
 */
export const sharedEnsembleName = (size: number): string =>
  `${PREFIX}${process.ppid}-${process.pid.toString(16).padStart(7, '0')}${size}`;

/** Returns the id of the process that owns a test ensemble, or undefined for other names. */
function ownerPidOf(name: string): number | undefined {
  const pid = name.startsWith(PREFIX) ? /^(\d+)-[0-9a-f]{8}$/.exec(name.slice(PREFIX.length))?.[1] : undefined;
  return pid === undefined ? undefined : Number(pid);
}

/** Returns whether the owner of a test ensemble has exited, or is this process, which is cleaning up. */
function isAbandoned(name: string): boolean {
  const pid = ownerPidOf(name);
  if (pid === undefined) return false;
  return pid === process.pid || !isVitestProcess(pid);
}

/** Returns whether a process of any user exists and is vitest. Another program may have reused the id. */
function isVitestProcess(pid: number): boolean {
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

/** Removes a network unless it is in use. Docker 20.10 may keep a removed container's endpoint until it restarts. */
const removeFreeNetwork = (engine: Engine, id: string): Promise<void> =>
  engine.removeNetwork(id).catch((error: unknown) => {
    if (!hasReason(error, 'network-in-use')) throw error;
  });

/** Returns whether a resource is named after an abandoned test ensemble, as `zkdtest-7-0a1b2c3d-web-1` is. */
const belongsToAbandoned = ({ name }: { readonly name: string }): boolean =>
  isAbandoned(/^(zkdtest-\d+-[0-9a-f]{8})[-_]/.exec(name)?.[1] ?? '');

/**
 * Removes the test ensembles of dead processes and of this one, along with the containers and networks that are named
 * after them. Docker has addresses for only 31 networks.
 */
export async function sweepTestEnsembles(engine: Engine): Promise<void> {
  const containers = await engine.listContainers({});
  const leftovers = containers.filter(belongsToAbandoned);
  await Promise.all(leftovers.map(({ id }) => engine.removeContainer(id, { force: true, anonymousVolumes: true })));
  for (const { id } of (await engine.listNetworks({})).filter(belongsToAbandoned)) await removeFreeNetwork(engine, id);
  const resources = [
    ...containers,
    ...(await engine.listNetworks({ labels: { [CLUSTER]: true } })),
    ...(await engine.listVolumes({ labels: { [CLUSTER]: true } })),
  ];
  const names = new Set(resources.map(({ labels }) => labels[CLUSTER] ?? '').filter(isAbandoned));
  for (const name of names) await removeTestEnsemble(engine, name);
}
