/**
 * Gives the private delivered files in a volume to the user of a replacement. Such a file is not copied, so a new owner
 * applies to every container that has the volume.
 */
import { posix } from 'node:path';
import { isUp, type ContainerDetails, type Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import { inspectAll } from '../../../servers/access/index.js';
import { SERVICE_LABEL } from '../../registry/index.js';
import { writeAtomically } from './atomic-write.js';
import type { ContainerFile } from './backup.js';
import { readDeliveredPaths } from './delivered-paths.js';
import { canRead, findOwnerOfCopy } from './file-ownership.js';
import { readStoredDeliveries } from './stored-deliveries.js';

/** The ids of a container and its replacement, which has been through `copyDeliveredFiles`. */
interface ReplacementIds {
  readonly oldId: string;
  readonly nextId: string;
}

interface OwnerChange {
  readonly current: ContainerFile;
  readonly changed: ContainerFile;
  /** The other replicas and running containers that have the same file. */
  readonly sharers: readonly ContainerDetails[];
}

/** Rejects with `refused` if the replacement needs a file that a container with another user still has to read. */
export async function rejectContestedFiles(engine: Engine, ids: ReplacementIds, keepsOld: boolean): Promise<void> {
  const [old, next] = await findPair(engine, ids);
  if (!old || !next) return;
  for (const change of await listOwnerChanges(engine, old, next)) {
    const reader = await findLockedOut(engine, change, keepsOld ? [old] : []);
    if (reader) throw contestedError(change.current, old, reader);
  }
}

/** Gives the files to the replacement's user. Call it right before the replacement starts. */
export async function passOnSharedFiles(engine: Engine, ids: ReplacementIds, keepsOld: boolean): Promise<void> {
  const [old, next] = await findPair(engine, ids);
  if (!old || !next) return;
  await applyChanges(engine, old, await listOwnerChanges(engine, old, next), keepsOld ? [old] : []);
}

/** Gives the files back to the old container's user, after the replacement has stopped. */
export async function takeBackSharedFiles(engine: Engine, ids: ReplacementIds): Promise<void> {
  const [old, next] = await findPair(engine, ids);
  if (!old || !next) return;
  await applyChanges(engine, old, await listOwnerChanges(engine, next, old), []);
}

const findPair = (engine: Engine, { oldId, nextId }: ReplacementIds): Promise<(ContainerDetails | undefined)[]> =>
  Promise.all([engine.findContainer(oldId), engine.findContainer(nextId)]);

/** Writes through the old container, because its replacement may mount the volume read-only. */
async function applyChanges(
  engine: Engine,
  old: ContainerDetails,
  changes: readonly OwnerChange[],
  readers: readonly ContainerDetails[],
): Promise<void> {
  for (const change of changes)
    if (!(await findLockedOut(engine, change, readers))) await writeAtomically(engine, old.id, [change.changed]);
}

async function listOwnerChanges(engine: Engine, from: ContainerDetails, to: ContainerDetails): Promise<OwnerChange[]> {
  const service = from.labels[SERVICE_LABEL.service] ?? '';
  const delivered = await readDeliveredPaths(engine, to.id);
  const changes: OwnerChange[] = [];
  for (const path of [...delivered.keys()].filter((candidate) => isShared(candidate, from, to))) {
    const current = await engine.readEntry(from.id, path);
    if (!current) continue;
    const changed = { ...current, ...(await findOwnerOfCopy(engine, current, from.id, to.id)) };
    if (changed.uid === current.uid || (await canRead(engine, to, current))) continue;
    const stored = await readStoredDeliveries(engine, service, [from, to]);
    if (stored.get(path)?.owner.uid !== undefined) continue;
    const listed = await engine.listContainers({});
    const others = listed.filter((other) => isUp(other) || other.labels[SERVICE_LABEL.service] === service);
    const sharers = (await inspectAll(engine, others)).filter(
      (other) => ![from.id, to.id].includes(other.id) && isShared(path, from, other),
    );
    changes.push({ current, changed, sharers });
  }
  return changes;
}

/** Finds a sharer, or one of `readers`, that could no longer read the file after the change. */
async function findLockedOut(
  engine: Engine,
  { current, changed, sharers }: OwnerChange,
  readers: readonly ContainerDetails[],
): Promise<ContainerDetails | undefined> {
  for (const reader of [...readers, ...sharers])
    if ((await canRead(engine, reader, current)) && !(await canRead(engine, reader, changed))) return reader;
  return undefined;
}

function isShared(path: string, a: ContainerDetails, b: ContainerDetails): boolean {
  const location = locateInMount(a, path);
  return location !== undefined && location === locateInMount(b, path);
}

/** Returns the volume or host path of a file, followed by its path there. */
function locateInMount({ volumes, mountSources }: ContainerDetails, path: string): string | undefined {
  const mounts = Object.entries({ ...volumes, ...mountSources });
  const innermostFirst = mounts.toSorted(([a], [b]) => b.length - a.length);
  const mount = innermostFirst.find(([target]) => `${path}/`.startsWith(posix.join(target, '/')));
  if (!mount) return undefined;
  const [target, source] = mount;
  return posix.join(source, posix.relative(target, path));
}

function contestedError({ path }: ContainerFile, old: ContainerDetails, reader: ContainerDetails): ZkdError {
  const flags = ['--service', old.labels[SERVICE_LABEL.service] ?? '', '--path', path];
  return new ZkdError(
    'refused',
    `"${old.name}" was not replaced, because the new user cannot read ${path}. That file is in a volume, where ${reader.name} still needs it`,
    {
      suggestions: [
        advice`Let both users read it: repeat its "zkd config sync" with --mode 0644, or with --mode 0640 and a group of both in --owner UID:GID, for ${cmd`${flags}`}`,
      ],
      details: { container: old.name, path },
    },
  );
}
