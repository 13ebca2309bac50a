/** Finds transaction logs on anonymous volumes that no container uses any more. It changes no volume. */
import { withRandomSuffix, withTemporaryContainer, IDLE_COMMAND } from '../../../cluster/index.js';
import type { Engine } from '../../../engine/index.js';
import { compare } from '../../../runtime/compare.js';
import { isAnonymousVolume } from '../../../servers/access/index.js';
import { maxZxid, zxidIn } from '../../../zookeeper/files/index.js';

export interface OrphanedVolume {
  readonly name: string;
  /** When a server first started on it, and when it last wrote a log there, in Unix milliseconds. */
  readonly startedAtMs: number;
  readonly writtenAtMs: number;
  /** The first zxid of its newest log. */
  readonly newestLog: bigint;
}

const MAX_SEARCHED_VOLUMES = 50;
const MOUNT_ROOT = '/orphans';
const LIST_TIMES = `stat -c '%Y %n' ${MOUNT_ROOT}/* ${MOUNT_ROOT}/*/version-2/log.* 2>/dev/null`;

/** Returns the volumes with logs, the newest first. `image` must be on the engine, and have a shell. */
export async function findOrphanedLogs(engine: Engine, image: string): Promise<OrphanedVolume[]> {
  const [volumes, containers] = await Promise.all([engine.listVolumes({}), engine.listContainers({})]);
  const used = new Set(containers.flatMap((container) => Object.values(container.volumes)));
  // Some engines report the last change of a volume as its creation, so this only limits the search.
  const candidates = volumes
    .filter(({ name }) => isAnonymousVolume(name) && !used.has(name))
    .sort((a, b) => compare(b.createdAt, a.createdAt))
    .slice(0, MAX_SEARCHED_VOLUMES)
    .map(({ name }) => name);
  if (candidates.length === 0) return [];
  const times = await readTimes(engine, image, candidates);
  return candidates.flatMap((name) => describeVolume(name, times) ?? []).sort((a, b) => b.startedAtMs - a.startedAtMs);
}

/** Returns when the folder of each volume and its logs were last changed, by their paths. */
async function readTimes(engine: Engine, image: string, volumes: readonly string[]): Promise<Map<string, number>> {
  const spec = {
    cluster: '',
    name: withRandomSuffix('zkd-source-'),
    image,
    user: '0:0',
    entrypoint: IDLE_COMMAND,
    command: [],
    mounts: volumes.map((volume) => ({ volume, target: `${MOUNT_ROOT}/${volume}`, readOnly: true })),
  };
  const { stdout } = await withTemporaryContainer(engine, spec, async (container) => {
    await engine.startContainer(container);
    return engine.exec(container, { command: ['sh', '-c', LIST_TIMES] });
  });
  const lines = stdout.toString().matchAll(/^(\d+) (.+)$/gm);
  return new Map(Array.from(lines, ([, seconds, path = '']) => [path, 1000 * Number(seconds)]));
}

function describeVolume(name: string, times: ReadonlyMap<string, number>): OrphanedVolume | undefined {
  const folder = `${MOUNT_ROOT}/${name}`;
  const prefix = `${folder}/version-2/`;
  const logs = [...times].filter(([path]) => path.startsWith(prefix) && /\/log\.[\da-f]+$/.test(path));
  if (logs.length === 0) return undefined;
  return {
    name,
    // The folder last changed when the server created version-2 in it.
    startedAtMs: times.get(folder) ?? NaN,
    writtenAtMs: Math.max(...logs.map(([, timeMs]) => timeMs)),
    newestLog: maxZxid(logs.map(([path]) => zxidIn(path.slice(prefix.length)))),
  };
}
