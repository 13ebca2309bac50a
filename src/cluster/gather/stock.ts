/** Takes stock: reads what the files of every member contain, whether the member is running or not. */
import type { ActionContext } from '../../action-context.js';
import type { Engine, VolumeSummary } from '../../engine/index.js';
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import { settleAll } from '../../runtime/async/settle-all.js';
import { step } from '../../runtime/step-observer.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { maxZxid, NO_FILES, zxidsOf, type Inventory } from '../../zookeeper/files/index.js';
import { epochOf } from '../../zookeeper/index.js';
import { hasVolumes } from '../health/checks/member-files.js';
import type { MemberView } from '../health/member-view.js';
import { crashesOnItsFiles } from '../health/problems/container-problems.js';
import type { EnsembleView } from '../health/view.js';
import { VOLUME_KINDS, PROGRESS_FILE } from '../model/names.js';
import type { Progress } from '../model/progress.js';
import type { EnsembleRecord } from '../model/record.js';
import { StoredFiles } from '../observe/files/stored-files.js';
import { rootOfMember, withVolumeAccess } from '../observe/files/volume-access.js';
import { volumeKey, type ObservedEnsemble } from '../observe/observe.js';
import { loadInTemporaryServer } from '../placement/data-scripts.js';
import { buildStock, type EnsembleStock, type MemberFiles } from '../plan/stock.js';
import { isHostGone } from '../topology/lost-hosts.js';
import { topologyOf } from '../topology/topology-of.js';

export interface StockRequest {
  readonly record: EnsembleRecord;
  /** The members, with the evidence from their logs. */
  readonly view: EnsembleView;
  /** The progress that the running members show, which may not have been saved yet. */
  readonly progress: Progress | undefined;
  /** The members whose files will have all their data only after they have saved it. */
  readonly unsaved?: readonly number[];
  /** How long a temporary server may take to load the data of a member on a swarm. */
  readonly timeoutMs: number;
}

/** As a constant, this would make every command load the readers of ZooKeeper's files. */
const noFiles = (): MemberFiles => ({ inventory: NO_FILES, epoch: 0 });

/** Reads the files of all members, without changing or starting any member. */
export function takeStock(request: StockRequest, context: ActionContext): Promise<EnsembleStock> {
  const { record, view, progress } = request;
  const members = view.members.filter(({ change }) => !change);
  const { hasFileAccess } = topologyOf(record.settings);
  const read = hasFileAccess ? readThroughEngine : loadOnHosts;
  return step(context, 'take stock of the files of all members', async () => {
    const files = new Map(await read(members, request, context));
    for (const id of request.unsaved ?? [])
      files.set(id, { ...noFiles(), ...files.get(id), inventory: NO_FILES, isUnread: true });
    return buildStock(record, members, files, progress);
  });
}

type FilesByMember = ReadonlyMap<number, MemberFiles>;

async function readThroughEngine(
  members: readonly MemberView[],
  { record, view: { observed } }: StockRequest,
  { engine }: ActionContext,
): Promise<FilesByMember> {
  const volumesOf = ({ id }: MemberView): VolumeSummary[] =>
    VOLUME_KINDS.flatMap((kind) => observed.volumes.get(volumeKey(id, kind)) ?? []);
  const volumes = members.filter(({ id }) => !observed.members.has(id)).flatMap(volumesOf);
  const readAll = async (reader?: string): Promise<FilesByMember> => {
    const entries = members.map(async (member): Promise<[number, MemberFiles]> => {
      const files = openFiles(engine, observed, member.id, reader);
      return [member.id, files ? await readFiles(files, member) : noFiles()];
    });
    return new Map(await settleAll(entries));
  };
  if (volumes.length === 0) return readAll();
  const files = await withVolumeAccess(engine, record, volumes, ([first]) => readAll(first?.container));
  if (!files) throw noImageError(record);
  return files;
}

function openFiles(
  engine: Engine,
  { name, members }: ObservedEnsemble,
  id: number,
  reader: string | undefined,
): StoredFiles | undefined {
  const container = members.get(id)?.container.id;
  if (container !== undefined) return new StoredFiles(engine, container, '', name);
  return reader === undefined ? undefined : new StoredFiles(engine, reader, rootOfMember(id), name);
}

async function readFiles(files: StoredFiles, member: MemberView): Promise<MemberFiles> {
  const [found, acceptedEpoch, progressCopy] = await Promise.all([
    files.inventory(),
    files.epoch('acceptedEpoch'),
    files.read(PROGRESS_FILE),
  ]);
  const inventory = crashesOnItsFiles(member) ? withoutCrashingSnapshot(found) : found;
  return { inventory, epoch: Math.max(acceptedEpoch, epochOf(maxZxid(zxidsOf(found)))), progressCopy };
}

/** Blames the newest snapshot for a crash if no file is damaged. A valid checksum does not make a snapshot loadable. */
function withoutCrashingSnapshot(inventory: Inventory): Inventory {
  const { snapshots, logs } = inventory;
  const newest = snapshots.at(-1);
  const hasDamagedLog = logs.some(({ end }) => end === 'damaged' || end === 'torn');
  if (!newest || hasDamagedLog) return inventory;
  return { logs, snapshots: [...snapshots.slice(0, -1), { ...newest, isIntact: false }] };
}

/** Loads the data of each member on its host, because the files of a swarm cannot be read through this engine. */
async function loadOnHosts(
  members: readonly MemberView[],
  request: StockRequest,
  context: ActionContext,
): Promise<FilesByMember> {
  const entries = members.map(async ({ id }): Promise<[number, MemberFiles]> => [
    id,
    await loadOnHost(id, request, context),
  ]);
  return new Map(await settleAll(entries));
}

async function loadOnHost(
  id: number,
  { record, view: { observed }, timeoutMs }: StockRequest,
  { engine }: ActionContext,
): Promise<MemberFiles> {
  const member = observed.members.get(id);
  if (isHostGone(observed, id) || !hasVolumes(observed, id)) return noFiles();
  if (!member) return { ...noFiles(), isUnread: true };
  try {
    const { zxid, epoch, writtenAtMs } = await loadInTemporaryServer(engine, { record, member, timeoutMs });
    return { inventory: inventoryUpTo(zxid, writtenAtMs), epoch };
  } catch (error) {
    if (!hasReason(error, 'unloadable')) throw error;
    return { ...noFiles(), loadError: messageOf(error) };
  }
}

/** Describes data that a server has loaded, as a snapshot and a log that both end at its last transaction. */
function inventoryUpTo(zxid: bigint, timeMs: number | undefined): Inventory {
  const snapshot = { name: '', zxid, maxZxid: zxid, lastChange: zxid, isIntact: true };
  const ranges = timeMs === undefined ? [] : [{ first: zxid, last: zxid, lastChange: zxid, timeMs, end: 0 }];
  return { snapshots: [snapshot], logs: ranges.length > 0 ? [{ name: '', ranges, end: 'bare' }] : [] };
}

const noImageError = ({ cluster, image }: EnsembleRecord): ZkdError =>
  new ZkdError('engine-unavailable', `The volumes of ensemble "${cluster}" cannot be read without an image`, {
    suggestions: [cmd`docker pull ${image.used}`],
    details: { cluster },
  });
