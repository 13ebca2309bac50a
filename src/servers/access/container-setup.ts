/** Reads a server's configuration through the engine, which needs neither a shell nor a running container. */
import { posix } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Engine } from '../../engine/index.js';
import { messageOf } from '../../errors.js';
import { parseProperties } from '../../runtime/text/parse-properties.js';
import { IMAGE_CONFIGS, NAME_CONFIG } from './find-server.js';
import { findConfigFile } from './recognize-container.js';
import { parseSetup, type ServerSetup } from './server-setup.js';
import { Unavailable } from './unavailable.js';

interface SourceContainer {
  readonly engine: Engine;
  readonly id: string;
}

type SetupCheck = (setup: ServerSetup) => boolean;

export const cannotCopy = (error: unknown): Unavailable =>
  new Unavailable(`its files cannot be copied: ${messageOf(error)}`, { cause: error });

/** Reads the named file, or else the one that the server uses. Each file takes time, so `needsId` can skip `myid`. */
export async function readContainerSetup(
  container: SourceContainer,
  configFile: string | undefined,
  needsId: SetupCheck = () => true,
): Promise<ServerSetup | Unavailable> {
  const paths = configFile === undefined ? await listConfigFiles(container).catch(cannotCopy) : [configFile];
  if (paths instanceof Unavailable) return paths;
  for (const path of paths) {
    const setup = await readConfigFile(container, path, needsId).catch(cannotCopy);
    if (setup) return setup;
  }
  const place = paths.length === 1 ? paths[0] : 'the usual places';
  return new Unavailable(`its container has no configuration with an absolute dataDir in ${place}`, {
    fix: NAME_CONFIG,
  });
}

/** The official image writes its usual file even if the command names another one. */
async function listConfigFiles({ engine, id }: SourceContainer): Promise<readonly string[]> {
  const details = await engine.findContainer(id);
  const known = details && findConfigFile(details);
  return known === undefined ? IMAGE_CONFIGS : [known];
}

async function readConfigFile(
  container: SourceContainer,
  configFile: string,
  needsId: SetupCheck,
): Promise<ServerSetup | undefined> {
  const settings = await readPairs(container, configFile);
  const dataDir = settings.get('dataDir');
  if (!dataDir?.startsWith('/')) return undefined;
  const dynamicFile = settings.get('dynamicConfigFile');
  const members = dynamicFile?.startsWith('/') ? await readPairs(container, dynamicFile) : [];
  const pairs = [...settings, ...members];
  const myId = needsId(parseSetup(pairs)) ? await readText(container, `${dataDir}/myid`) : '';
  return { ...parseSetup(pairs, myId.trim()), configFile };
}

async function readPairs(container: SourceContainer, path: string): Promise<Map<string, string>> {
  const lines = (await readText(container, path)).split(/\r?\n/);
  const assignments = parseProperties(lines, () => undefined).flat();
  return new Map(assignments.map(({ name, value }) => [name, value.trim()]));
}

/** A file that does not exist is empty. */
async function readText({ engine, id }: SourceContainer, path: string): Promise<string> {
  for await (const file of engine.streamFiles(id, path))
    return file.path === posix.normalize(path) ? await text(file.content) : '';
  return '';
}
