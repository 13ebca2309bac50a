/** Passes delivered files and their records on to the container that replaces another one. */
import { posix } from 'node:path';
import type { ContainerDetails, ContainerSummary, Engine, EngineIdentity, FileEntry } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { mayMissStartFiles, missingStartFilesError } from './start-files.js';
import { SERVICE_LABEL } from '../../registry/index.js';
import { joinPath, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { temporaryPathOf } from './atomic-write.js';
import { backupPathOf, isSameFile, readWithBackup } from './backup.js';
import { addDeliveredPaths, readDeliveredPaths, type ServiceDelivery } from './delivered-paths.js';
import {
  deleteRecord,
  listRecordNodes,
  readRecord,
  recordPath,
  TARGETS_PATH,
  writeRecord,
  type TargetRecord,
} from './delivery-records.js';
import { findOwnerOfCopy } from './file-ownership.js';
import { createMissingFolders, requireVisible } from './missing-folders.js';
import { inheritDeliveries, readStoredDeliveries } from './stored-deliveries.js';

type ContainerRef = Pick<ContainerSummary, 'id' | 'name' | 'state' | 'labels' | 'networks'>;

/** The container whose files a new one gets. */
interface Template {
  readonly container: ContainerRef;
  /** The replicas of its service that belong to the same ZooKeeper and root. No other container is read. */
  readonly replicas: readonly ContainerRef[];
}

interface HandOverContext {
  readonly engine: Engine;
  readonly session: ZooKeeperSession;
}

async function listRecordPathsOf(
  session: ZooKeeperSession,
  { id }: EngineIdentity,
  container: string,
): Promise<string[]> {
  const allNodes = await listRecordNodes(session);
  const nodes = allNodes.filter((node) => node.startsWith(`${container}:`) && node.endsWith(`@${id}`));
  return nodes.map((node) => joinPath(TARGETS_PATH, node));
}

async function readRecordsOf(
  session: ZooKeeperSession,
  identity: EngineIdentity,
  container: string,
): Promise<TargetRecord[]> {
  const paths = await listRecordPathsOf(session, identity, container);
  const records = await Promise.all(paths.map((path) => readRecord(session, path)));
  return records.filter((record) => record !== undefined);
}

/** A delivered file, and the container from which a new container gets it. */
interface FileSource {
  readonly containerId: string;
  /** Null if the file was delivered by name. */
  readonly delivery: ServiceDelivery | null;
  /** Undefined if a restore has removed the record. */
  readonly record?: TargetRecord;
}

/** Copies delivered files and their records to a container that has not started yet, and so needs no notification. */
export async function copyDeliveredFiles(
  context: HandOverContext,
  identity: EngineIdentity,
  template: Template,
  to: ContainerDetails,
): Promise<void> {
  const { engine, session } = context;
  const from = template.container;
  const replicas = [from, ...siblingsOf(template)];
  // A killed `containers run --config` may have left no replica that is known to have the files.
  if (replicas.every(mayMissStartFiles)) throw missingStartFilesError(from.name);
  const sources = await findSources(context, identity, template);
  if (sources.size === 0) return;
  const stored = await readStoredDeliveries(engine, from.labels[SERVICE_LABEL.service] ?? '', replicas);
  // Since it was inspected, the new container has been connected to all networks of the old one.
  await inheritDeliveries(engine, { ...to, networks: from.networks }, [...stored.values()]);
  for (const [path, { containerId, delivery, record }] of sources) {
    await requireVisible(engine, to, path);
    const keepsOwner = stored.get(path)?.owner.uid !== undefined;
    if (!(await copyFile(engine, containerId, to.id, { path, keepsOwner }))) continue;
    await addDeliveredPaths(engine, to.id, [path], delivery);
    if (!record?.applied) continue;
    const applied = { ...record.applied, containerId: to.id };
    await writeRecord(session, { ...record, container: to.name, applied }, { isNew: true });
  }
}

/**
 * Lists the paths of the files that replacements would get, and with which no working replica has started. `working`
 * are those of the service's replicas that run properly.
 */
export async function listUntriedPaths(
  context: HandOverContext,
  replicas: readonly ContainerRef[],
  working: readonly Pick<ContainerDetails, 'id' | 'startedAt'>[],
): Promise<string[]> {
  const identity = await context.engine.identify();
  const sources = await Promise.all(
    replicas.map((container) => findSources(context, identity, { container, replicas })),
  );
  const files = sources.flatMap((byPath) =>
    Array.from(byPath, ([path, { containerId, delivery, record }]) => {
      const { version, at } = delivery ?? record?.applied ?? {};
      const startedAt = working.find(({ id }) => id === containerId)?.startedAt;
      const isTried = !!at && !!startedAt && Date.parse(at) <= Date.parse(startedAt);
      return { path, version, isTried };
    }),
  );
  const tried = files.filter(({ isTried }) => isTried);
  const untried = files.filter(
    (file) => !tried.some(({ path, version }) => path === file.path && version === file.version),
  );
  return [...new Set(untried.map(({ path }) => path))];
}

/** Lists the paths that deliveries have written to in a container, including their backups and temporary files. */
export async function listPathsOfDeliveries(context: HandOverContext, container: ContainerRef): Promise<string[]> {
  const files = await listFiles(context, await context.engine.identify(), container);
  return [...files.keys()].flatMap((path) => [path, backupPathOf(path), temporaryPathOf(path)]);
}

/**
 * Finds the source of each file, by path. That is the old container, unless it has missed a delivery to its service,
 * for example because it had crashed.
 */
async function findSources(
  context: HandOverContext,
  identity: EngineIdentity,
  template: Template,
): Promise<Map<string, FileSource>> {
  const sources = await listFiles(context, identity, template.container);
  for (const sibling of siblingsOf(template))
    for (const [path, file] of await listFiles(context, identity, sibling))
      if (isNewer(file, sources.get(path))) sources.set(path, file);
  return sources;
}

/** Lists the delivered files of a container, by path. An earlier release has left only records. */
async function listFiles(
  { engine, session }: HandOverContext,
  identity: EngineIdentity,
  container: ContainerRef,
): Promise<Map<string, FileSource>> {
  const containerId = container.id;
  const files = new Map<string, FileSource>();
  const listed = await readDeliveredPaths(engine, containerId);
  for (const [path, delivery] of listed) files.set(path, { containerId, delivery });
  for (const record of await readAppliedRecords(session, identity, container)) {
    const { path, service, applied } = record;
    const recorded = service !== null && applied ? { version: applied.version, at: applied.at } : null;
    files.set(path, { containerId, delivery: listed.get(path) ?? recorded, record });
  }
  return files;
}

/** Reads the records of the files that this very container has received. */
async function readAppliedRecords(
  session: ZooKeeperSession,
  identity: EngineIdentity,
  { id, name }: ContainerRef,
): Promise<TargetRecord[]> {
  const records = await readRecordsOf(session, identity, name);
  return records.filter(({ applied }) => applied?.containerId === id);
}

const siblingsOf = ({ container, replicas }: Template): ContainerRef[] =>
  replicas.filter(({ id }) => id !== container.id);

/** Returns whether a sibling's file is known to supersede the source. A file that was delivered by name never is. */
function isNewer({ delivery }: FileSource, source: FileSource | undefined): boolean {
  if (!delivery) return false;
  if (!source) return true;
  const current = source.delivery;
  return current !== null && delivery.version !== current.version && delivery.at > current.at;
}

/**
 * Copies a file with its mode, owner and missing parent folders. Returns false if the file does not exist. If the old
 * container is still trying a new version, the new container gets the version before it, which the records describe.
 */
async function copyFile(
  engine: Engine,
  fromId: string,
  toId: string,
  { path, keepsOwner }: { readonly path: string; readonly keepsOwner: boolean },
): Promise<boolean> {
  const [source, existing] = await Promise.all([readWithBackup(engine, fromId, path), engine.readEntry(toId, path)]);
  const file = source.backup ?? source.current;
  if (!file) return false;
  // The file may be in a volume that both containers share. `passOnSharedFiles` then changes its owner.
  if (isSameFile(existing, source.current)) return true;
  const folders = await findMissingFolders(engine, fromId, toId, posix.dirname(path));
  // The nearest existing path may be a link of the image whose target zkd had to create in the old container.
  await createMissingFolders(engine, toId, posix.dirname(folders[0]?.path ?? path));
  const owner = keepsOwner ? {} : await findOwnerOfCopy(engine, file, fromId, toId);
  await engine.writeFiles(toId, [...folders, { ...file, ...owner }]);
  return true;
}

/**
 * Returns a folder and those of its parents that the new container does not have, outermost first. They get the mode
 * and owner that they have in the old container, so that a program that usually creates them can write to them.
 */
async function findMissingFolders(engine: Engine, fromId: string, toId: string, path: string): Promise<FileEntry[]> {
  const parent = posix.dirname(path);
  if (parent === path || (await engine.findChangeTime(toId, path)) !== undefined) return [];
  const folder = await engine.findFolder(fromId, path);
  if (!folder) {
    const message = `Cannot copy the files that were delivered to ${path}: it is a link that the new container does not have`;
    throw new ZkdError('refused', message, {
      suggestions: [
        'Deliver the files to the real path instead, and forget this one with "zkd config status --forget"',
      ],
      details: { path },
    });
  }
  return [...(await findMissingFolders(engine, fromId, toId, parent)), folder];
}

/** Moves the records of a container to its new name, or deletes them if `to` is null. */
export async function moveDeliveryRecords(
  session: ZooKeeperSession,
  identity: EngineIdentity,
  from: string,
  to: string | null,
): Promise<void> {
  if (to === null) {
    // Only its creator can read the record of a secret file, but that is not necessary for its removal.
    for (const path of await listRecordPathsOf(session, identity, from)) await deleteRecord(session, path);
    return;
  }
  for (const record of await readRecordsOf(session, identity, from)) {
    await writeRecord(session, { ...record, container: to }, { isNew: true });
    await deleteRecord(session, recordPath(record));
  }
}
