/** Lists the two folders of any server. */
import { posix } from 'node:path';
import { asShellWord } from '../../runtime/text/encode-text.js';
import { VERSION_FOLDER, type Folder } from '../../zookeeper/files/index.js';
import {
  readProcessFacts,
  RUN_AS_OWNER,
  Unavailable,
  withOpenShell,
  type Scope,
  type ServerAccess,
  type ServerFolders,
  type ServerSetup,
  type Shell,
} from '../access/index.js';

export interface FoundServer extends Pick<ServerFolders, 'settings'> {
  /** Lists the snapshots and logs that exist now. */
  list(): Promise<ServerFolders | Unavailable>;
}

/** Returns the paths of the folders that have the snapshots and the logs. */
export function versionFoldersOf({ dataFolders }: Pick<ServerFolders, 'dataFolders'>): Record<Folder, string> {
  const [data = '', datalog = data] = dataFolders.map((folder) => posix.join(folder, VERSION_FOLDER));
  return { data, datalog };
}

/** Finds the folders, unless they are `known`. It starts only one shell, also for the files. */
export async function findServerFolders(
  access: ServerAccess,
  scope: Scope,
  known?: ServerSetup,
): Promise<FoundServer | Unavailable> {
  const shell = await access.openShell(scope);
  if (shell instanceof Unavailable) return shell;
  const server = withOpenShell(access, shell);
  const facts = known ?? (await readProcessFacts(server));
  if (facts instanceof Unavailable) return facts;
  return { settings: facts.settings, list: () => listFolders({ server, shell }, facts, scope) };
}

async function listFolders(
  { server, shell }: { readonly server: ServerAccess; readonly shell: Shell },
  setup: ServerSetup,
  scope: Scope,
): Promise<ServerFolders | Unavailable> {
  const folders = [...new Set(Object.values(versionFoldersOf(setup)))];
  const fix = server.kind === 'host' ? RUN_AS_OWNER : undefined;
  const location = await server.openFiles(folders, scope);
  if (location instanceof Unavailable)
    return new Unavailable(location.reason, { fix: location.fix ?? fix, cause: location.cause });
  // A file that cannot be read would look empty.
  const patterns = folders.map(asShellWord).map((folder) => `${folder}/log.* ${folder}/snapshot.*`);
  const script = `set -- ${patterns.join(' ')}; for file; do [ -r "$file" ] || [ ! -e "$file" ] || echo "denied $file"; done`;
  const [, denied] = /^denied (.*)/.exec(await shell.readText(script)) ?? [];
  if (denied !== undefined) return new Unavailable(`its shell may not read ${denied}`, { fix });
  return { ...setup, location };
}
