/** `df`: measures the snapshots, the transaction logs and the disks of each server. Changes nothing. */
import { posix } from 'node:path';
import type { ActionContext } from '../../action-context.js';
import { DEFAULT_KEPT_SNAPSHOTS, listMemberVolumes, valueOfSetting } from '../../cluster/index.js';
import { loadServerInspector, type Connection, type InspectorOptions } from '../../servers/connection/index.js';
import { ZkdError } from '../../errors.js';
import { settleAll } from '../../runtime/async/settle-all.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { asShellWord } from '../../runtime/text/encode-text.js';
import {
  parseDisk,
  readProcessFacts,
  Unavailable,
  withOpenShell,
  type Scope,
  type ServerAccess,
  type Shell,
} from '../../servers/access/index.js';
import { findTargets } from '../top/index.js';
import { isSealed, SEAL_BYTES, VERSION_FOLDER } from '../../zookeeper/files/index.js';
import { listDataFiles, sumUsedBytes, type DataFile, type DataFolders } from './list-files.js';
import { catchMemberError, MEMBER_FOLDERS, withMemberShell } from './member-shell.js';
import { inRemovalOrder, parseRetainCount, RETAIN_COUNT_KEY, selectObsolete } from './retention.js';

export interface FileTotal {
  readonly count: number;
  /** The space on the disk, which excludes the unused part of a preallocated log. */
  readonly usedBytes: number;
  /** The sum of the files' lengths. */
  readonly sizeBytes: number;
}

/** The disk that has a data folder. It may have other data, too. */
interface FolderDisk {
  readonly folder: string;
  readonly usedBytes: number;
  readonly freeBytes: number;
}

/** Values that are unknown are null. */
interface Measurement {
  readonly snapshots: FileTotal | null;
  readonly logs: FileTotal | null;
  /** The space of the files that the server's `autopurge.snapRetainCount` does not keep. */
  readonly reclaimableBytes: number | null;
  readonly disks: readonly FolderDisk[] | null;
  /** Why the values are unknown. */
  readonly error: string | null;
}

export interface MemberUsage extends Measurement {
  /** The server's id, or null if it does not report one. */
  readonly id: number | null;
  /** `host:port` of a server that is known only by its address. */
  readonly address: string | null;
}

export interface DiskUsage {
  /** The name of the ensemble, if zkd manages it. */
  readonly cluster: string | null;
  readonly members: readonly MemberUsage[];
}

const unknownBecause = (error: string): Measurement => ({
  snapshots: null,
  logs: null,
  reclaimableBytes: null,
  disks: null,
  error,
});

/** Measures the members of an ensemble that zkd manages, whether or not they are running. */
export async function measureMembers(
  name: string,
  context: Pick<ActionContext, 'engine' | 'signal'>,
): Promise<DiskUsage> {
  const { record, members } = await listMemberVolumes(context.engine, name);
  const keep = parseRetainCount(valueOfSetting(record.settings, RETAIN_COUNT_KEY) ?? DEFAULT_KEPT_SNAPSHOTS);
  const usages = members.map(async (member): Promise<MemberUsage> => {
    const measuring = withMemberShell(member, context, (shell) => measure(shell, MEMBER_FOLDERS, keep));
    return { id: member.id, address: null, ...(await orUnknown(measuring, context.signal)) };
  });
  return { cluster: name, members: await settleAll(usages) };
}

/** Measures the running servers of any ZooKeeper, through the shell of their containers, pods or hosts. */
export async function measureServers(
  connection: Connection,
  inspectorOptions: InspectorOptions,
  signal: AbortSignal,
): Promise<DiskUsage> {
  const { ServerInspector } = await loadServerInspector();
  const inspector = new ServerInspector(connection, inspectorOptions);
  const targets = await findTargets({ connection, own: undefined }, inspector.probe, signal);
  const usages = targets.map(async ({ id, address, server, isBalanced }): Promise<MemberUsage> => {
    if (isBalanced) return { id, address, ...unknownBecause('it is a load balancer; pass the address of each server') };
    const access = await inspector.accessTo(server);
    const measuring = withCleanUp((defer) => measureServer(access, { signal, defer }));
    return { id, address, ...(await orUnknown(measuring, signal)) };
  });
  return { cluster: null, members: await settleAll(usages) };
}

const orUnknown = (measuring: Promise<Measurement>, signal: AbortSignal): Promise<Measurement> =>
  measuring.catch((error: unknown) => unknownBecause(catchMemberError(error, signal).message));

const explain = ({ reason, fix }: Unavailable): Measurement =>
  unknownBecause(fix === undefined ? reason : `${reason}. ${fix}`);

async function measureServer(access: ServerAccess, scope: Scope): Promise<Measurement> {
  const shell = await access.openShell(scope);
  if (shell instanceof Unavailable) return explain(shell);
  const facts = await readProcessFacts(withOpenShell(access, shell));
  if (facts instanceof Unavailable) return explain(facts);
  const [data = '', datalog = data] = facts.dataFolders.map((folder) => posix.join(folder, VERSION_FOLDER));
  return measure(shell, { data, datalog }, parseRetainCount(facts.settings.get(RETAIN_COUNT_KEY)));
}

async function measure(shell: Shell, folders: DataFolders, keep: number): Promise<Measurement> {
  const files = await listDataFiles(shell, folders);
  const { obsolete } = await selectObsolete(files, keep, (snapshot) => looksComplete(shell, snapshot));
  return {
    snapshots: sumUp(files.snapshots),
    logs: sumUp(files.logs),
    reclaimableBytes: sumUsedBytes(inRemovalOrder(obsolete)),
    disks: await readDisks(shell, folders),
    error: null,
  };
}

const sumUp = (files: readonly DataFile[]): FileTotal => ({
  count: files.length,
  usedBytes: sumUsedBytes(files),
  sizeBytes: files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
});

/** Checks only the end of a snapshot, as ZooKeeper's own purge does. A compressed snapshot counts as complete. */
async function looksComplete(shell: Shell, { name, path, sizeBytes }: DataFile): Promise<boolean> {
  if (sizeBytes < SEAL_BYTES) return false;
  const end = await shell.readText(`tail -c ${SEAL_BYTES} ${asShellWord(path)} 2>/dev/null`);
  if (end === '') throw new ZkdError('failure', `its shell cannot read ${path}`);
  return isSealed(name, Buffer.from(end)) !== false;
}

async function readDisks(shell: Shell, { data, datalog }: DataFolders): Promise<FolderDisk[] | null> {
  const disks: FolderDisk[] = [];
  // The parents exist even before the first start of a server.
  for (const folder of new Set([posix.dirname(data), posix.dirname(datalog)])) {
    const line = await shell.readText(`df -Pk ${asShellWord(folder)} 2>/dev/null | tail -n 1`);
    const { usedBytes, freeBytes } = parseDisk(folder, line);
    if (Number.isNaN(usedBytes + freeBytes)) return null;
    disks.push({ folder, usedBytes, freeBytes });
  }
  return disks;
}
