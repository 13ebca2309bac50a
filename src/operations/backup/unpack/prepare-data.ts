/** Prepares a backup, or the best of several copies, for servers that zkd does not manage. Changes nothing. */
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import type { ExplicitSettings } from '../../../cluster/index.js';
import {
  describeCopy,
  epochAfter,
  maxZxid,
  mayHaveHiddenWrites,
  Stock,
  zxidsOf,
  type StoredCopy,
} from '../../../zookeeper/files/index.js';
import { epochOf, formatHex, parseServerList } from '../../../zookeeper/index.js';
import { checkRestoredVersion } from '../downgrade.js';
import {
  incompleteDataError,
  loadData,
  openData,
  readServers,
  type BackupManifest,
  type DataSource,
  type LoadedState,
  type LoadRequest,
  type SourceContext,
} from '../../data/index.js';
import { warnAboutBackup } from '../plan-restore.js';
import { DataRequirements, requireSettings } from '../required-settings.js';
import { lastEpochIn, TOKENS_CAN_GO_BACK } from '../restore.js';
import { listUnpackWarnings } from './application-warnings.js';
import {
  checkChoice,
  listLosses,
  listOmittedWrites,
  selectBranch,
  trimToState,
  type Candidates,
  type ComparedServer,
  type OmittedWrites,
} from './select-branch.js';
import { openCopiedServers, type CopiedServer } from './server-copies.js';

/** A backup, or the copies of servers. `choice` names the copy, or the branch of a copy, that the user has chosen. */
export type UnpackOrigin =
  | { readonly file: string }
  | { readonly folders: readonly string[]; readonly choice?: string };

export interface PreparationRequest extends LoadRequest {
  readonly from: UnpackOrigin;
  /** The copies of the servers that get the data. They count for the epoch and the losses, but are never chosen. */
  readonly replaces: readonly string[];
  /** The release of the servers that get the data, or null if it is unknown. */
  readonly version: string | null;
  /** Their settings, as far as they are known. */
  readonly settings: ExplicitSettings;
  readonly allowDowngrade: boolean;
}

export interface DataSummary {
  /** The backup or the folder that the data comes from. */
  readonly source: string;
  /** The folder of another server whose logs continue the snapshot of the source. */
  readonly logsFrom: string | null;
  readonly zxid: string;
  readonly lastChangeAt: string | null;
  readonly epoch: number;
  readonly closedSessions: number;
  readonly copies: readonly ComparedCopy[];
  readonly losses: readonly string[];
  readonly omitted: readonly OmittedWrites[];
  /** The settings that the servers need, and are not known to have. */
  readonly requiredSettings: readonly string[];
}

interface ComparedCopy {
  readonly folder: string;
  readonly content: string;
}

export interface PreparedData {
  readonly state: LoadedState<DataRequirements>;
  readonly summary: DataSummary;
  /** The warnings about applications and fencing tokens. */
  readonly warnings: readonly Suggestion[];
}

interface SelectedData extends Candidates {
  readonly chosen: StoredCopy<ComparedServer> & { readonly logsFrom?: CopiedServer };
  /** The copies of all servers, without the backup. */
  readonly copies: readonly StoredCopy<ComparedServer>[];
  readonly source: DataSource;
  readonly backup?: BackupManifest;
}

/** Rejects with `refused` if the data is incomplete, or if the servers could not load it. */
export async function prepareData(request: PreparationRequest, context: SourceContext): Promise<PreparedData> {
  const { from, version, settings } = request;
  const replaced = await openCopiedServers(request.replaces, context.signal);
  const selected = await ('file' in from
    ? selectBackup({ ...request, ...from }, replaced, context)
    : selectCopy({ ...request, ...from }, replaced, context));
  const { stock, chosen, copies, source, backup } = selected;
  const state = await loadData(source, request, () => new DataRequirements(), context);
  const writtenBy = backup?.zookeeper ?? null;
  if (version !== null)
    await checkRestoredVersion(state.source, { from: writtenBy, to: version }, request, context.signal);
  else if (writtenBy !== null)
    context.observer.warn(`The backup is from ZooKeeper ${writtenBy}. Make sure that the servers are not older`);
  const required = requireSettings(state, { settings, explicit: settings, version });
  for (const { key, value, reason } of required)
    context.observer.warn(`The data contains ${reason}, so the servers need the setting ${key}=${value}`);
  const kept = chosen.state && { ...chosen.state, zxid: state.zxid };
  const summary: DataSummary = {
    source: chosen.name,
    logsFrom: chosen.logsFrom?.name ?? null,
    zxid: formatHex(state.zxid),
    lastChangeAt: state.timeMs === undefined ? null : new Date(state.timeMs).toISOString(),
    epoch: chooseEpoch(selected, state),
    closedSessions: state.sessions.size,
    copies: copies.map((copy) => ({ folder: copy.name, content: describeCopy(copy) })),
    losses: listLosses(stock, copies, kept),
    omitted: listOmittedWrites(selected, copies, kept),
    requiredSettings: required.map(({ key, value }) => `${key}=${value}`),
  };
  const warnings = await listUnpackWarnings({ stock, copies, prepared: state.visitor.census }, context.signal);
  const isRestore = 'file' in from || replaced.length > 0;
  const tokenWarnings = isRestore && !hasPreviousData(selected, state) ? [TOKENS_CAN_GO_BACK] : [];
  return { state, summary, warnings: [...warnings, ...tokenWarnings] };
}

/** Returns whether a replaced server has got as far as the restored data. An emptied one does not know the epoch. */
function hasPreviousData({ copies, candidates }: SelectedData, { zxid }: LoadedState): boolean {
  const replaced = copies.filter((copy) => !candidates.includes(copy));
  return replaced.some(({ inventory }) => maxZxid(zxidsOf(inventory)) >= zxid);
}

async function compare(
  servers: readonly CopiedServer[],
  { tickTimeMs, set }: ExplicitSettings,
  context: SourceContext,
): Promise<Stock<ComparedServer>> {
  const syncLimitMs = Number(tickTimeMs) * Number(set?.['syncLimit']) || undefined;
  const sources = await readServers(servers, true, context);
  return new Stock(sources.map((server) => ({ ...server, syncLimitMs, isObserver: isObserver(server) })));
}

function isObserver({ id, inventory }: ComparedServer): boolean {
  const { config = '' } = inventory.snapshots.findLast((snapshot) => snapshot.config) ?? {};
  return parseServerList(config).get(id)?.role === 'observer';
}

async function selectBackup(
  { file, settings }: PreparationRequest & { readonly file: string },
  replaced: readonly CopiedServer[],
  context: SourceContext,
): Promise<SelectedData> {
  const { source, backup } = await openData({ file }, ['data', 'datalog'], context);
  if (backup) warnAboutBackup(backup, context.observer);
  const restored = { name: file, folders: [], source, id: 0, acceptedEpoch: 0 };
  const stock = await compare([restored, ...replaced], settings, context);
  const [chosen, ...copies] = stock.copies as [StoredCopy<ComparedServer>, ...StoredCopy<ComparedServer>[]];
  return { stock, candidates: [], chosen, copies, source, backup };
}

async function selectCopy(
  { folders, choice, before, acceptDataLoss, settings }: PreparationRequest & Exclude<UnpackOrigin, { file: string }>,
  replaced: readonly CopiedServer[],
  context: SourceContext,
): Promise<SelectedData> {
  const servers = await openCopiedServers(folders, context.signal);
  const stock = await compare([...servers, ...replaced], settings, context);
  const candidates = stock.copies.slice(0, servers.length);
  const chosen = selectBranch({ stock, candidates }, { choice, before, acceptDataLoss });
  const warning = choice === undefined ? undefined : checkChoice({ stock, candidates }, choice, chosen);
  if (warning !== undefined) context.observer.warn(warning);
  // A user who chooses a copy has decided against the others, and against its older branches.
  const relevant = choice === undefined ? candidates : [chosen];
  const acceptedUntil = choice === undefined ? 0n : chosen.state.zxid;
  const hasLoss = relevant.some((copy) => (stock.findMissingWrites(chosen.state, [copy])?.last ?? 0n) > acceptedUntil);
  if ((hasLoss || mayHaveHiddenWrites(stock, chosen.state, chosen)) && !acceptDataLoss)
    throw incompleteDataError(listLosses(stock, relevant, chosen.state).join('; '));
  return { stock, candidates, chosen, copies: stock.copies, source: trimToState(chosen) };
}

/** Returns an epoch that is far above those in the backup and in the files of the servers. */
function chooseEpoch({ stock, backup }: SelectedData, { timeMs }: LoadedState): number {
  const epochs = stock.copies.flatMap(({ acceptedEpoch, source, inventory }) => [
    acceptedEpoch,
    lastEpochIn(source),
    epochOf(maxZxid(zxidsOf(inventory))),
  ]);
  const lastChangeMs = timeMs ?? (backup ? Date.parse(backup.createdAt) : Date.now());
  return epochAfter(Math.max(...epochs), Date.now() - lastChangeMs);
}
