/** Takes stock of the files of servers in any state, and verifies their checksums. It needs no quorum. */
import { posix } from 'node:path';
import { hasCode, messageOf } from '../../errors.js';
import { settleAll } from '../../runtime/async/settle-all.js';
import {
  LogReader,
  logsSince,
  readInventory,
  snapshotsIn,
  Stock,
  type Folder,
  type Inventory,
  type Source,
} from '../../zookeeper/files/index.js';
import {
  ifAvailable,
  Unavailable,
  type ProcessFacts,
  type Scope,
  type ServerAccess,
  type ServerFolders,
} from '../access/index.js';
import { findServerFolders, versionFoldersOf } from './server-folders.js';

export interface NamedServer {
  readonly name: string;
  readonly access: ServerAccess;
  /** The facts of the server, if the caller has read them. */
  readonly facts?: ProcessFacts;
}

/** What one server has on disk. Its files can be read until the scope ends. */
export interface ServerCopy extends Source, ServerFolders {
  readonly name: string;
}

export interface Comparison {
  readonly stock: Stock<ServerCopy>;
  /** The servers whose files are unknown, by name. */
  readonly unread: ReadonlyMap<string, Unavailable>;
}

/**
 * A restart needs one snapshot. A comparison reads as many as a purge keeps, because a server that has followed a
 * leader with less data has its own history only in an older one.
 */
const SNAPSHOT_COUNTS = { restart: 1, comparison: 3 };

export async function compareServers(servers: readonly NamedServer[], scope: Scope): Promise<Comparison> {
  const results = await settleAll(
    servers.map(async (server) => ({ name: server.name, copy: await readCopy(server, 'comparison', scope) })),
  );
  return {
    stock: new Stock(results.flatMap(({ copy }) => (copy instanceof Unavailable ? [] : [copy]))),
    unread: new Map(results.flatMap(({ name, copy }) => (copy instanceof Unavailable ? [[name, copy]] : []))),
  };
}

/** Reads the newest intact snapshots of a server, and the logs that follow them. */
export async function readCopy(
  server: NamedServer,
  purpose: keyof typeof SNAPSHOT_COUNTS,
  scope: Scope,
): Promise<ServerCopy | Unavailable> {
  try {
    const folders = await openFolders(server, scope);
    scope.signal.throwIfAborted();
    if (folders instanceof Unavailable) return folders;
    const recent = await readRecentFiles(folders, SNAPSHOT_COUNTS[purpose]);
    const origin = purpose === 'comparison' ? await readOrigin(folders) : undefined;
    return { ...folders, name: server.name, inventory: { ...recent, origin } };
  } catch (error) {
    if (!hasCode(error, 'failure')) throw error;
    return new Unavailable(messageOf(error), { cause: error });
  }
}

async function openFolders({ access, facts }: NamedServer, scope: Scope): Promise<ServerFolders | Unavailable> {
  const server = await findServerFolders(access, scope, facts);
  if (!(server instanceof Unavailable)) return server.list();
  if (!access.copyFolders) return server;
  const state = ifAvailable(await access.readRuntime())?.state ?? 'running';
  return state === 'running' ? server : access.copyFolders(scope);
}

/** After a few elections, only the oldest log shows that a server has started from nothing. */
async function readOrigin(folders: ServerFolders): Promise<Inventory['origin']> {
  const { datalog } = versionFoldersOf(folders);
  const sizes = folders.location.folders.get(datalog) ?? new Map<string, number>();
  const [name] = logsSince([...sizes.keys()], 0n);
  if (name === undefined) return undefined;
  const reader = new LogReader(name);
  for await (const chunk of folders.location.read(posix.join(datalog, name), sizes.get(name) ?? 0)) {
    const [first] = reader.push(chunk);
    if (first) return { zxid: first.zxid, timeMs: first.timeMs };
  }
  return undefined;
}

async function readRecentFiles(folders: ServerFolders, snapshotCount: number): Promise<Inventory> {
  const { location } = folders;
  const paths = versionFoldersOf(folders);
  const namesIn = (folder: Folder): string[] => [...(location.folders.get(paths[folder])?.keys() ?? [])];
  async function* open(folder: Folder, names: readonly string[]) {
    for (const name of names) {
      const size = location.folders.get(paths[folder])?.get(name) ?? 0;
      yield { name, content: location.read(posix.join(paths[folder], name), size) };
    }
  }
  let snapshots: Inventory['snapshots'] = [];
  for (const name of snapshotsIn(namesIn('data'))) {
    snapshots = [...(await readInventory(open('data', [name]))).snapshots, ...snapshots];
    if (snapshots.filter(({ isIntact }) => isIntact).length === snapshotCount) break;
  }
  const since = snapshots.find(({ isIntact }) => isIntact)?.zxid ?? 0n;
  const { logs } = await readInventory(open('datalog', logsSince(namesIn('datalog'), since)));
  return { snapshots, logs };
}
