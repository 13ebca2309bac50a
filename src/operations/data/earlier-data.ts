/** Loads the trees that earlier servers have left on unused volumes. It only reads, in one temporary container. */
import type { Engine } from '../../engine/index.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import type { StepObserver } from '../../runtime/step-observer.js';
import { loadData, type DataVisitor } from './load-data.js';
import { haveOneHistory } from './one-history.js';
import { sourceOf } from './sources/data-source.js';
import { hasLogs, hasSnapshots, ROUNDING_MS, standsAlone, startedTogether } from './sources/list-data-folders.js';
import { withOpenVolumes, type OpenFolder, type VolumeReading } from './sources/open-volumes.js';
import { listOlderVolumes, type UnusedFolder } from './sources/search-engine.js';

/** A snapshot and logs that load without a gap. They can be those of two members of one ensemble. */
export interface EarlierData<Visitor> {
  /** It is the folder of the logs if those need no snapshot. */
  readonly snapshots: UnusedFolder;
  readonly logs: UnusedFolder;
  /** The last transaction. */
  readonly zxid: bigint;
  readonly timeMs: number;
  readonly visitor: Visitor;
}

export interface EarlierDataSearch<Visitor> {
  /** The latest data comes first. */
  readonly found: readonly EarlierData<Visitor>[];
  /** Whether a limit or an unreadable file has left out data that could matter. */
  readonly isCutShort: boolean;
}

interface SearchRequest<Visitor> extends VolumeReading {
  /** The names of the servers' containers. */
  readonly containers: readonly string[];
  /** When their current data began. */
  readonly beforeMs: number;
  readonly maxCandidates: number;
  readonly createVisitor: () => Visitor;
  /** Returns whether this data makes all older data irrelevant. */
  readonly isMatch: (visitor: Visitor) => boolean;
}

/** A server leaves up to three volumes, and the other services of its project leave some too. */
const VOLUMES_PER_CANDIDATE = 8;
const SILENT_OBSERVER: StepObserver = { start() {}, end() {}, update() {}, warn() {} };

export async function searchEarlierData<Visitor extends DataVisitor>(
  engine: Engine,
  request: SearchRequest<Visitor>,
): Promise<EarlierDataSearch<Visitor>> {
  const { own, unused } = await listOlderVolumes(engine, request.containers, request.beforeMs);
  if (!own[0] || unused.length === 0) return { found: [], isCutShort: false };
  const volumes = unused.slice(0, VOLUMES_PER_CANDIDATE * request.maxCandidates).map(({ name }) => name);
  const search = await withOpenVolumes(engine, { ...request, server: own[0], volumes }, (folders, signal) => {
    const earlierFolders = folders.filter(({ writtenAtMs }) => writtenAtMs <= request.beforeMs);
    return loadCandidates(earlierFolders, { ...request, signal });
  });
  const { found, isCutShort } = search ?? { found: [], isCutShort: true };
  const hasMatch = found.some(({ visitor }) => request.isMatch(visitor));
  return { found, isCutShort: isCutShort || (!hasMatch && unused.length > volumes.length) };
}

/** `folders` start with the one that was written last. */
export async function loadCandidates<Visitor extends DataVisitor>(
  folders: readonly OpenFolder[],
  request: SearchRequest<Visitor>,
): Promise<EarlierDataSearch<Visitor>> {
  const found: EarlierData<Visitor>[] = [];
  let isCutShort = false;
  const candidates = folders.filter((logs) => hasLogs(logs) && listPartners(logs, folders).length > 0);
  for (const [index, logs] of candidates.entries()) {
    if (found.some(({ visitor, timeMs }) => request.isMatch(visitor) && logs.writtenAtMs + ROUNDING_MS < timeMs)) break;
    const isWithinLimits = index < request.maxCandidates && !request.signal.aborted;
    const data = isWithinLimits ? await loadCandidate(logs, folders, request) : undefined;
    if (data) found.push(data);
    else isCutShort = true;
  }
  return { found: found.sort((a, b) => b.timeMs - a.timeMs || Number(b.zxid - a.zxid)), isCutShort };
}

/**
 * Lists the folders that may have the snapshots of these logs. Servers start at the same moment, and logs have no myid.
 * The newest snapshot comes first, because the logs may have a gap before that of their own member.
 */
function listPartners(logs: OpenFolder, folders: readonly OpenFolder[]): OpenFolder[] {
  if (hasSnapshots(logs) || standsAlone(logs, folders)) return [logs];
  return folders
    .filter((folder) => hasSnapshots(folder) && !hasLogs(folder) && startedTogether(folder, logs))
    .sort((a, b) => Number((b.newestSnapshot ?? 0n) - (a.newestSnapshot ?? 0n)));
}

async function loadCandidate<Visitor extends DataVisitor>(
  logs: OpenFolder,
  folders: readonly OpenFolder[],
  { createVisitor, signal }: SearchRequest<Visitor>,
): Promise<EarlierData<Visitor> | undefined> {
  const load = async (snapshots: OpenFolder): Promise<EarlierData<Visitor> | undefined> => {
    const source = sourceOf({ data: snapshots, datalog: logs });
    const context = { observer: SILENT_OBSERVER, signal };
    const state = await loadData(source, { acceptDataLoss: false }, createVisitor, context);
    if (snapshots !== logs && !(await haveOneHistory(source, state))) return undefined;
    return { snapshots, logs, zxid: state.zxid, timeMs: state.timeMs ?? logs.writtenAtMs, visitor: state.visitor };
  };
  for (const snapshots of listPartners(logs, folders)) {
    const data = await unlessAborted(load(snapshots), signal).catch(ignoreError('The search counts as cut short'));
    if (data || signal.aborted) return data;
  }
  return undefined;
}
