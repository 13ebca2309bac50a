/** Copies files out of a container through the engine, which needs neither a shell nor a running container. */
import { posix } from 'node:path';
import type { Engine } from '../../engine/index.js';
import { TemporaryStore } from '../../runtime/streams/temporary-store.js';
import { isAnyDataFile, VERSION_FOLDER } from '../../zookeeper/files/index.js';
import type { ContainerSetup } from './container-config.js';
import { cannotCopy, readContainerSetup } from './container-setup.js';
import { ADVISE_ABSOLUTE_PATHS, adviseConfig } from './find-server.js';
import type { ServerFolders, DataLocation } from './server-access.js';
import type { Scope } from './shell.js';
import { Unavailable } from './unavailable.js';

interface SourceContainer {
  readonly engine: Engine;
  readonly id: string;
  /** Is called before each data file is copied. */
  readonly onCopy?: (path: string) => void;
}

/** Copies the snapshots and logs below `roots` to a temporary file. */
export async function copyDataFiles(
  { engine, id, onCopy }: SourceContainer,
  roots: readonly string[],
  { signal, defer }: Scope,
): Promise<DataLocation | Unavailable> {
  try {
    const store = await TemporaryStore.open(defer);
    for (const root of roots) {
      for await (const { path, content } of engine.streamFiles(id, root)) {
        signal.throwIfAborted();
        if (!isAnyDataFile(posix.basename(path))) continue;
        onCopy?.(path);
        await store.add(path, content);
      }
    }
    return store;
  } catch (error) {
    return cannotCopy(error);
  }
}

/** Copies the folders that the named configuration file sets, or else the server's own. */
export async function copyServerFolders(
  container: SourceContainer,
  configFile: string | undefined,
  scope: Scope,
): Promise<ServerFolders | Unavailable> {
  const setup = await readContainerSetup(container, configFile);
  if (setup instanceof Unavailable) return setup;
  // With the slash, the engine follows a symbolic link.
  const roots = setup.dataFolders.map((folder) => posix.join(folder, VERSION_FOLDER, '/'));
  const location = await copyDataFiles(container, roots, scope);
  if (location instanceof Unavailable) return location;
  const emptyRoots = roots.filter((root) => !location.folders.has(posix.resolve(root)));
  const hidden = await explainHiddenFiles(container, emptyRoots).catch(cannotCopy);
  if (hidden) return hidden;
  const unused = await explainUnusedConfig(container, setup, emptyRoots).catch(cannotCopy);
  return unused ?? { ...setup, location };
}

/** A server creates both of its folders at its start. If one is missing, a guessed configuration is not its own. */
async function explainUnusedConfig(
  { engine, id }: SourceContainer,
  { configFile = 'its command', guess }: ContainerSetup,
  emptyRoots: readonly string[],
): Promise<Unavailable | undefined> {
  if (emptyRoots.length === 0 || !guess) return undefined;
  const details = await engine.findContainer(id);
  if (!details?.startedAt || 'zkd.member' in details.labels) return undefined;
  const times = await Promise.all(emptyRoots.map((root) => engine.findChangeTime(id, posix.resolve(root))));
  if (!times.includes(undefined)) return undefined;
  if (guess === 'working-folder') {
    const reason = `${configFile} has a relative folder, and the server's working directory is unknown`;
    return new Unavailable(reason, { fix: ADVISE_ABSOLUTE_PATHS });
  }
  const reason = `its command does not name a configuration file, and no server has used all folders of ${configFile}`;
  return new Unavailable(reason, { fix: adviseConfig(undefined) });
}

/** To the engine, a tmpfs looks empty. It really is only after its container has stopped. */
async function explainHiddenFiles(
  { engine, id }: SourceContainer,
  emptyRoots: readonly string[],
): Promise<Unavailable | undefined> {
  if (emptyRoots.length === 0) return undefined;
  const { state, tmpfsMounts = [] } = (await engine.findContainer(id)) ?? {};
  if (state !== 'running' && state !== 'paused') return undefined;
  const mountPoint = tmpfsMounts.find((path) => emptyRoots.some((root) => root.startsWith(posix.join(path, '/'))));
  return mountPoint === undefined
    ? undefined
    : new Unavailable(`the engine cannot copy files from its tmpfs ${mountPoint}`);
}
