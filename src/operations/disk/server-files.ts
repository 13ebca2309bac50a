/** Opens the files of a server that zkd does not manage, and finds the way in which the user can change them. */
import { posix } from 'node:path';
import { hasReason } from '../../errors.js';
import { asShellWord } from '../../runtime/text/encode-text.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import {
  isNodeUnavailable,
  Unavailable,
  withOpenShell,
  withoutAccess,
  type HelperPod,
  type Scope,
  type ServerAccess,
  type ServerRuntime,
  type ServerSetup,
  type Shell,
} from '../../servers/access/index.js';
import {
  mayBeStopped,
  readCopy,
  versionFoldersOf,
  type NamedServer,
  type ServerCopy,
} from '../../servers/copies/index.js';
import { FOLDERS, isDataFile, VERSION_FOLDER } from '../../zookeeper/files/index.js';
import type { ServerStatus } from '../../zookeeper/index.js';
import { listCopiedFiles, listDataFiles, type DataFiles } from './list-files.js';

export interface ReachedServer {
  readonly name: string;
  readonly access: ServerAccess;
  readonly runtime: ServerRuntime | undefined;
  /** The response to `srvr`, from before the files were read. Without a quorum, all of its values are null. */
  readonly status: ServerStatus | undefined;
}

export interface ServerFiles {
  readonly copy: ServerCopy;
  readonly files: DataFiles;
  /** Returns the commands with which the user runs code for `sh` on these files, or only cleans up without it. */
  suggestCommands(script: string | undefined): Suggestion[];
}

/** Returns the command that runs code for `sh`. */
type Runner = (script: string) => Suggestion;

function runningWith(runner: Runner): ServerFiles['suggestCommands'] {
  return (script) => (script === undefined ? [] : [runner(script)]);
}

/** The files of a pod that zkd can read once the user has started a helper. */
export class NeedsHelper extends Unavailable {
  constructor(readonly commands: readonly Suggestion[]) {
    super('it does not respond, so zkd needs a helper pod. Start the helper, and run the same command again');
  }
}

/** A server that does not respond may crash at any time, which would end its shell. */
export async function openServerFiles(server: ReachedServer, scope: Scope): Promise<ServerFiles | Unavailable> {
  const { name, access, runtime, status } = server;
  if (!status && runtime?.container) return copyFromContainer(server, runtime, scope);
  if (!status && access.describeHelper) {
    const own = await access.openShell(scope);
    if (own instanceof Unavailable && isNodeUnavailable(own)) return own;
    const helper = await access.describeHelper();
    return helper instanceof Unavailable ? helper : openThroughHelper(name, helper, scope);
  }
  const shell = await access.openShell(scope);
  if (shell instanceof Unavailable) return shell;
  const opened = await readThroughShell({ name, access }, shell, scope);
  if (opened instanceof Unavailable) return opened;
  // A server with a full disk responds until its next write.
  const onVolumes = runtime && mayBeStopped(runtime) ? findVolumeRunner(runtime, opened.copy) : undefined;
  const inPlace: Runner = (script) => suggestScript(server, script);
  return { ...opened, suggestCommands: runningWith(onVolumes ?? inPlace) };
}

function suggestScript({ access, runtime }: Pick<ReachedServer, 'access' | 'runtime'>, script: string): Suggestion {
  if (access.suggestScript) return access.suggestScript(script);
  return runtime?.container ? cmd`docker exec ${runtime.name} sh -c ${script}` : cmd`sh -c ${script}`;
}

async function readThroughShell(
  server: NamedServer,
  shell: Shell,
  scope: Scope,
): Promise<Pick<ServerFiles, 'copy' | 'files'> | Unavailable> {
  const copy = await readCopy({ ...server, access: withOpenShell(server.access, shell) }, 'recovery', scope);
  if (copy instanceof Unavailable) return copy;
  return { copy, files: await listDataFiles(shell, versionFoldersOf(copy)) };
}

async function copyFromContainer(
  { name, access }: ReachedServer,
  runtime: ServerRuntime,
  scope: Scope,
): Promise<ServerFiles | Unavailable> {
  const asStopped: ServerAccess = {
    ...withoutAccess(new Unavailable('it does not respond')),
    readRuntime: async () => ({ ...runtime, state: 'stopped' }),
    copyFolders: access.copyFolders?.bind(access),
  };
  const copy = await readCopy({ name, access: asStopped }, 'recovery', scope);
  if (copy instanceof Unavailable) return copy;
  const onVolumes = findVolumeRunner(runtime, copy);
  if (!onVolumes) return new Unavailable('it does not respond, and no command reaches files that are not on a volume');
  const files = await listCopiedFiles(copy.location, versionFoldersOf(copy));
  return { copy, files, suggestCommands: runningWith(onVolumes) };
}

/** Runs scripts in a new container with the volumes of a server. Returns undefined unless these have all its files. */
function findVolumeRunner({ name, container }: ServerRuntime, copy: ServerCopy): Runner | undefined {
  if (!container) return undefined;
  const mountPoints = [...Object.keys(container.volumes ?? {}), ...(container.bindMounts ?? [])];
  const isMounted = (folder: string): boolean =>
    mountPoints.some((mountPoint) => `${folder}/`.startsWith(posix.join(mountPoint, '/')));
  if (!Object.values(versionFoldersOf(copy)).every(isMounted)) return undefined;
  const options = ['--rm', '--user', '0', '--network', 'none', '--volumes-from', name, '--entrypoint', 'sh'];
  return (script) => cmd`docker run ${options} ${container.image} -c ${script}`;
}

async function openThroughHelper(name: string, helper: HelperPod, scope: Scope): Promise<ServerFiles | Unavailable> {
  const { access, mountPaths, start, finish } = helper;
  const shell = await access.openShell(scope);
  if (shell instanceof Unavailable) {
    if (hasReason(shell.cause, 'kube-not-found')) return new NeedsHelper(start);
    return new Unavailable(`its helper pod cannot be used: ${shell.reason}`, shell);
  }
  const dataFolders = await findDataFolders(shell, mountPaths);
  if (dataFolders instanceof Unavailable) return dataFolders;
  const facts: ServerSetup = { settings: new Map(), members: new Map(), dataFolders };
  const opened = await readThroughShell({ name, access, facts }, shell, scope);
  if (opened instanceof Unavailable) return opened;
  const suggestCommands = (script: string | undefined): Suggestion[] =>
    script === undefined ? [finish] : [suggestScript({ access, runtime: undefined }, script), finish];
  return { ...opened, suggestCommands };
}

/** Finds `dataDir` and `dataLogDir` by their content, because a helper has no configuration. */
async function findDataFolders(shell: Shell, mountPaths: readonly string[]): Promise<string[] | Unavailable> {
  const patterns = mountPaths.flatMap((path) =>
    ['', '/*', '/*/*', '/*/*/*'].map((subfolders) => `${asShellWord(path)}${subfolders}/${VERSION_FOLDER}/*`),
  );
  const listing = await shell.readText(`printf '%s\\n' ${patterns.join(' ')}`);
  const paths = listing.split('\n');
  const dataFolders = new Set<string>();
  for (const kind of FOLDERS) {
    const files = paths.filter((path) => isDataFile(kind, posix.basename(path)));
    const [folder, other] = new Set(files.map((path) => posix.resolve(path, '../..')));
    const content = kind === 'data' ? 'snapshots' : 'transaction logs';
    if (folder === undefined) return new Unavailable(`zkd finds no ${content} on its persistent volumes`);
    if (other !== undefined) return new Unavailable(`both ${folder} and ${other} have ${content}`);
    dataFolders.add(folder);
  }
  return [...dataFolders];
}
