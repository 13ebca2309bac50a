/** Opens the data that a command names. */
import {
  findBackupMembers,
  firstPort,
  memberIds,
  parseContainerName,
  readPrivateValuesOf,
  type BackupMember,
  type PrivateValues,
} from '../../../cluster/index.js';
import { formatMemberIds } from '../../../runtime/text/member-ids.js';
import type { Bytes } from '../../../runtime/streams/tar.js';
import { hasCode, hasReason } from '../../../errors.js';
import { ContainerAccess, type Scope } from '../../../servers/access/index.js';
import type { NamedServer } from '../../../servers/copies/index.js';
import type { Folder } from '../../../zookeeper/files/index.js';
import { describeUnconfirmed, type BackupManifest } from '../formats/manifest.js';
import { openBestCopy } from './best-copy.js';
import { combineMembers, sortByOldestLog, type ReadableMember } from './combine-members.js';
import type { DataSource } from './data-source.js';
import type { SourceContext } from './engine-locations.js';
import { listExternalServers, openExternalServers, type ExternalServers } from './external-servers.js';
import { findData, type NamedLocation } from './find-data.js';
import { openSnapshotFile } from './local-files.js';
import { openOwnLogs } from './own-logs.js';
import { copyIfPipe } from './piped-file.js';
import { backupSource, readBackupWithSecrets } from './read-backup.js';
import { openMemberFiles } from './member-files.js';
import { TransferCache } from './transfer-cache.js';

/**
 * Where data comes from: a backup or snapshot file, the locations of a server's files, or a running ensemble. If
 * `stdin` is set, it has the content of the file.
 */
export type DataOrigin =
  | { readonly file: string; readonly stdin?: Bytes }
  | { readonly places: readonly NamedLocation[] }
  | { readonly cluster: string };

/** The history can also come from running servers that zkd does not manage. */
export type HistoryOrigin = DataOrigin | ExternalServers;
export type LiveOrigin = { readonly cluster: string } | ExternalServers;

export type EnsembleFacts = Pick<
  BackupManifest,
  'cluster' | 'zookeeper' | 'settings' | 'firstPort' | 'hasDisputedDigests'
>;

export interface OpenedData {
  readonly source: DataSource;
  /** The ensemble that the data comes from. It is unknown for the data of external servers. */
  readonly ensemble?: EnsembleFacts;
  readonly backup?: BackupManifest;
  /** Returns the secrets to which the ensemble's settings refer. */
  readonly readPrivateValues?: () => Promise<PrivateValues>;
}

export async function openData(
  from: HistoryOrigin,
  requiredFolders: readonly Folder[],
  context: SourceContext,
): Promise<OpenedData> {
  const opened = await openOrigin(from, requiredFolders, context);
  return { ...opened, source: { ...opened.source, isForRestore: requiredFolders.includes('data') } };
}

/** Opens the logs like {@link openData}. Without a quorum, it returns the best files that the servers have. */
export async function openReachableLogs(from: HistoryOrigin, context: SourceContext): Promise<DataSource> {
  try {
    return (await openData(from, ['datalog'], context)).source;
  } catch (error) {
    if (!hasCode(error, 'zookeeper-unavailable') || hasReason(error, 'tunnel-failed')) throw error;
    if ('connection' in from) return openBestCopy(await listExternalServers(from), context);
    if (!('cluster' in from)) throw error;
    const members = await listMemberContainers(from.cluster, context);
    if (members.length === 0) throw error;
    return openBestCopy(members, context);
  }
}

/** Opens the logs of one member, whether it serves or not. They may have writes that its ensemble does not have. */
export async function openMemberLogs(from: LiveOrigin, id: number, context: SourceContext): Promise<DataSource> {
  const servers = await ('cluster' in from ? listMemberContainers(from.cluster, context) : listExternalServers(from));
  return openOwnLogs(servers, id, context);
}

async function listMemberContainers(cluster: string, context: SourceContext): Promise<NamedServer[]> {
  const engine = await context.openEngine();
  const containers = await engine.listContainers({ 'zkd.cluster': cluster });
  return containers
    .filter(({ name }) => parseContainerName(name)?.cluster === cluster)
    .map(({ id, name }) => ({ name, access: new ContainerAccess(engine, id) }));
}

async function openOrigin(
  from: HistoryOrigin,
  requiredFolders: readonly Folder[],
  context: SourceContext,
): Promise<OpenedData> {
  if ('cluster' in from) return openEnsemble(from.cluster, context);
  if ('connection' in from) return { source: await openExternalServers(from, context) };
  if ('places' in from) {
    const [only, ...others] = from.places;
    const snapshot = only?.kind === 'dir' && others.length === 0 && (await openSnapshotFile(only.name, context.signal));
    const source = snapshot || (await findData(from.places, requiredFolders, context));
    return { source: new TransferCache(context.defer).wrap(source) };
  }
  const copy = await copyIfPipe(from.file, from.stdin, context);
  const { signal } = context;
  const snapshot = !copy && (await openSnapshotFile(from.file, signal));
  if (snapshot) return { source: snapshot };
  const { manifest: backup, privateValues } = await readBackupWithSecrets(from.file, { copy, signal });
  if (backup.unconfirmed)
    context.observer.warn(`The backup is unconfirmed. ${describeUnconfirmed(backup.unconfirmed)}`);
  return {
    source: backupSource(from.file, backup, { copy, signal }),
    ensemble: backup,
    backup,
    readPrivateValues: async () => privateValues,
  };
}

export const factsOf = ({ record, version, hasDisputedDigests }: BackupMember): EnsembleFacts => ({
  ...(hasDisputedDigests && { hasDisputedDigests }),
  cluster: record.cluster,
  zookeeper: version,
  settings: record.settings,
  firstPort: firstPort(record),
});

async function openEnsemble(name: string, context: SourceContext): Promise<OpenedData> {
  const timeMs = Date.now();
  const engine = await context.openEngine();
  const members = await findBackupMembers(engine, name, context);
  const opened = await openMembers(members, context);
  // Each member has applied all writes that were acknowledged before it was queried, so the lowest zxid is enough.
  const { zxid } = members.reduce((lowest, other) => (other.zxid < lowest.zxid ? other : lowest));
  const cache = new TransferCache(context.defer);
  const sources = opened.map(({ source }) => cache.wrap(source));
  const warn = (text: string): void => context.observer.warn(text);
  const source = combineMembers(sources, { timeMs, zxid }, { unread: describeUnread(members), warn });
  return { source, ensemble: factsOf(members[0]), readPrivateValues: () => readPrivateValuesOf(engine, name) };
}

/**
 * Describes the members that were not read. zkd cannot verify the logs of a member that is stopped or whose data
 * differs from the others, so only the user can decide to read those logs.
 */
function describeUnread(members: readonly [BackupMember, ...BackupMember[]]): string | undefined {
  const [{ record }] = members;
  const unread = memberIds(record).filter((id) => !members.some((member) => member.id === id));
  if (unread.length === 0) return undefined;
  const readableMembers = record.hosts ? 'healthy members on the host of this engine' : 'healthy members';
  return `zkd reads only ${readableMembers}, and did not read ${formatMemberIds(unread)}`;
}

interface OpenedMember extends ReadableMember {
  readonly member: BackupMember;
}

/** Lists the files of each member, starting with the member that has the oldest logs. */
export async function openMembers(members: readonly BackupMember[], scope: Scope): Promise<OpenedMember[]> {
  const open = async (member: BackupMember): Promise<OpenedMember> => ({
    member,
    zxid: member.zxid,
    source: await openMemberFiles(member.access, scope),
  });
  return sortByOldestLog(await Promise.all(members.map(open)));
}
