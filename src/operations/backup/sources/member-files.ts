/** Reads the files of a running member. */
import { posix } from 'node:path';
import { asShellWord } from '../../../runtime/text/encode-text.js';
import {
  readProcessFacts,
  requireAvailable,
  Unavailable,
  withOpenShell,
  type DataLocation,
  type ProcessFacts,
  type Scope,
  type ServerAccess,
  type Shell,
} from '../../../servers/access/index.js';
import { VERSION_FOLDER } from '../../../zookeeper/files/index.js';
import { sourceOf, type DataSource } from './data-source.js';

const RUN_AS_OWNER = "Let the shell run as ZooKeeper's user, as in --exec-via 'ssh %h sudo -n -u zookeeper'";

const sourceAt = (location: DataLocation, data: string, datalog: string): DataSource =>
  sourceOf({ data: { location, path: data }, datalog: { location, path: datalog } });

/** Opens the snapshots and logs of a member of an ensemble that zkd manages. */
export async function openMemberFiles(member: ServerAccess, scope: Scope): Promise<DataSource> {
  const data = `/data/${VERSION_FOLDER}`;
  const datalog = `/datalog/${VERSION_FOLDER}`;
  return sourceAt(requireAvailable(await member.openFiles([data, datalog], scope)), data, datalog);
}

/** The process of a server, and the shell through which it was found. */
export interface ServerProcess {
  readonly facts: ProcessFacts;
  /** Lists the snapshots and logs that exist now. */
  listFiles(): Promise<DataSource | Unavailable>;
}

/** Opens the snapshots and logs of any server, in the folders that its process uses. */
export async function openServerFiles(access: ServerAccess, scope: Scope): Promise<DataSource | Unavailable> {
  const server = await findServerProcess(access, scope);
  return server instanceof Unavailable ? server : server.listFiles();
}

/** Finds the process of any server. It starts only one shell, also for the files. */
export async function findServerProcess(access: ServerAccess, scope: Scope): Promise<ServerProcess | Unavailable> {
  const shell = await access.openShell(scope);
  if (shell instanceof Unavailable) return shell;
  const server = withOpenShell(access, shell);
  const facts = await readProcessFacts(server);
  if (facts instanceof Unavailable) return facts;
  return { facts, listFiles: () => listDataFiles({ server, shell }, facts, scope) };
}

async function listDataFiles(
  { server, shell }: { readonly server: ServerAccess; readonly shell: Shell },
  facts: ProcessFacts,
  scope: Scope,
): Promise<DataSource | Unavailable> {
  const folders = facts.dataFolders.map((folder) => posix.join(folder, VERSION_FOLDER));
  const location = await server.openFiles(folders, scope);
  if (location instanceof Unavailable)
    return new Unavailable(location.reason, { fix: location.fix ?? RUN_AS_OWNER, cause: location.cause });
  const [data = '', datalog = data] = folders;
  const source = sourceAt(location, data, datalog);
  const [log] = source.files.datalog.keys();
  if (log === undefined) return new Unavailable(`it has no transaction log in ${datalog}`);
  // A file that cannot be read would look empty.
  const path = posix.join(datalog, log);
  const isDenied = (await shell.readText(`[ -r ${asShellWord(path)} ] || echo denied`)) !== '';
  return isDenied ? new Unavailable(`its shell may not read ${path}`, { fix: RUN_AS_OWNER }) : source;
}
