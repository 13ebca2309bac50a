/** Finds transaction logs on anonymous volumes that no container uses any more. It changes no volume. */
import { withRandomSuffix, withTemporaryContainer, IDLE_COMMAND } from '../../../cluster/index.js';
import type { Engine } from '../../../engine/index.js';
import { compare } from '../../../runtime/compare.js';
import { isAnonymousVolume } from '../../../servers/access/index.js';

export interface OrphanSearch {
  /** An image on the engine that has a shell. */
  readonly image: string;
  /** The period in which the volumes were created, in Unix milliseconds. */
  readonly fromMs: number;
  readonly untilMs: number;
}

const MAX_SEARCHED_VOLUMES = 50;
const MOUNT_ROOT = '/orphans';
const LIST_LOGS = `ls -d ${MOUNT_ROOT}/*/version-2/log.* 2>/dev/null`;

/** Returns the names of the volumes, the newest first. */
export async function findOrphanedLogs(engine: Engine, { image, fromMs, untilMs }: OrphanSearch): Promise<string[]> {
  const [volumes, containers] = await Promise.all([engine.listVolumes({}), engine.listContainers({})]);
  const used = new Set(containers.flatMap((container) => Object.values(container.volumes)));
  const candidates = volumes
    .filter(({ name }) => isAnonymousVolume(name) && !used.has(name))
    .filter(({ createdAt }) => Date.parse(createdAt) >= fromMs && Date.parse(createdAt) <= untilMs)
    .sort((a, b) => compare(b.createdAt, a.createdAt))
    .slice(0, MAX_SEARCHED_VOLUMES)
    .map(({ name }) => name);
  if (candidates.length === 0) return [];
  const spec = {
    cluster: '',
    name: withRandomSuffix('zkd-source-'),
    image,
    user: '0:0',
    entrypoint: IDLE_COMMAND,
    command: [],
    mounts: candidates.map((volume) => ({ volume, target: `${MOUNT_ROOT}/${volume}`, readOnly: true })),
  };
  const listing = await withTemporaryContainer(engine, spec, async (container) => {
    await engine.startContainer(container);
    const { stdout } = await engine.exec(container, { command: ['sh', '-c', LIST_LOGS] });
    return stdout.toString();
  });
  return candidates.filter((name) => listing.includes(name));
}

/** Returns when each volume was created, in Unix milliseconds. */
export async function readVolumeTimes(
  engine: Engine,
  names: readonly (string | undefined)[],
): Promise<(number | undefined)[]> {
  const volumes = await engine.listVolumes({ names: names.filter((name) => name !== undefined) });
  const times = new Map(volumes.map(({ name, createdAt }) => [name, Date.parse(createdAt)]));
  return names.map((name) => times.get(name ?? ''));
}
