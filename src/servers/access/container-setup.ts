/**
 * Finds a server's configuration through the engine, which needs neither a shell nor a running container. It comes from
 * the first source that has it: `--server-config`, the container's settings, its log, or one of the usual places.
 */
import { posix } from 'node:path';
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { hasCode, messageOf } from '../../errors.js';
import { completeSetup, isUsedFolder, readConfig, type ConfigSource, type ContainerSetup } from './container-config.js';
import { adviseConfig, IMAGE_CONFIGS, KEEPER_FILES } from './find-server.js';
import { readLoggedStart } from './logged-start.js';
import {
  findArgumentSettings,
  findConfigArgument,
  findConfigFile,
  findImageConfig,
  findWorkingFolder,
  startsKeeper,
  startsServer,
} from './recognize-container.js';
import { Unavailable } from './unavailable.js';

interface SourceContainer {
  readonly engine: Engine;
  readonly id: string;
  /** The result of an inspection, which is then not repeated. */
  readonly details?: ContainerDetails;
}

/** Where packages and archives have the configuration. An image usually starts in the folder of its archive. */
const INSTALLED_CONFIGS = [
  'conf/zoo.cfg',
  'conf/zookeeper.conf',
  'config/zookeeper.properties',
  '/etc/zookeeper/conf/zoo.cfg',
];

export const cannotCopy = (error: unknown): Unavailable =>
  new Unavailable(`its files cannot be copied: ${messageOf(error)}`, { cause: error });

/** Reads the file that the user has named, or else the one that the server uses. */
export async function readContainerSetup(
  { engine, id, details }: SourceContainer,
  named: string | undefined,
  needsId: ConfigSource['needsId'] = () => true,
): Promise<ContainerSetup | Unavailable> {
  const fix = adviseConfig(named);
  try {
    const container = details ?? (await engine.findContainer(id));
    if (!container) return new Unavailable('its container is gone');
    if (named === undefined && startsKeeper(container)) return new Unavailable(KEEPER_FILES);
    const source = { engine, id, needsId, env: container.env, workingFolder: findWorkingFolder(container) };
    // The official image writes its usual file even if the command names another one.
    const known = named ?? findConfigFile(container);
    const setup = await (known === undefined ? searchSetup(source, container) : readConfig(source, known));
    const reason = `its container has no configuration with a dataDir in ${known ?? 'the usual places'}`;
    return setup ?? new Unavailable(reason, { fix });
  } catch (error) {
    return hasCode(error, 'usage') ? new Unavailable(messageOf(error), { fix }) : cannotCopy(error);
  }
}

async function searchSetup(source: ConfigSource, container: ContainerDetails): Promise<ContainerSetup | undefined> {
  const settings = findArgumentSettings(container);
  if (settings) return completeSetup(source, settings);
  const logged = await readLoggedStart(source.engine, container);
  const argument = startsServer(container) ? findConfigArgument(container) : undefined;
  for (const path of resolveAll(source, [logged.configFile, argument])) {
    const setup = await readConfig(source, path);
    if (setup) return setup;
  }
  return (await completeSetup(source, logged.settings)) ?? guessSetup(source, container);
}

/** Prefers a configuration whose folder a server has used, because images also have examples. */
async function guessSetup(source: ConfigSource, container: ContainerDetails): Promise<ContainerSetup | undefined> {
  let unused: ContainerSetup | undefined;
  for (const path of resolveAll(source, [...IMAGE_CONFIGS, findImageConfig(container), ...INSTALLED_CONFIGS])) {
    const setup = await readConfig(source, path);
    if (!setup) continue;
    if (await isUsedFolder(source, setup.dataFolders[0] ?? '')) return { ...setup, guess: 'file' };
    unused ??= { ...setup, guess: 'file' };
  }
  return unused;
}

const resolveAll = ({ workingFolder }: ConfigSource, paths: readonly (string | undefined)[]): Set<string> =>
  new Set(paths.flatMap((path) => (path === undefined ? [] : posix.resolve(workingFolder, path))));
