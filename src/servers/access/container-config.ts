/** Reads one configuration of a server through the engine, with the files and folders that it refers to. */
import { posix } from 'node:path';
import type { Engine } from '../../engine/index.js';
import { readAtMost } from '../../runtime/streams/read-at-most.js';
import { parseProperties } from '../../runtime/text/parse-properties.js';
import { MAX_CONFIG_KILOBYTES, parseSetup, type ServerSetup } from './server-setup.js';

export interface ConfigSource {
  readonly engine: Engine;
  readonly id: string;
  readonly workingFolder: string;
  readonly env: Readonly<Record<string, string>>;
  /** Returns whether to read `myid`. Each file takes time. */
  readonly needsId: (setup: ServerSetup) => boolean;
}

export interface ContainerSetup extends ServerSetup {
  /** What zkd has only assumed, so that the server may have used other folders than these. */
  readonly guess?: 'file' | 'working-folder';
}

const PATH_KEYS = ['dataDir', 'dataLogDir', 'dynamicConfigFile'];

/** Returns undefined if the file does not exist, or if its `dataDir` is unknown. */
export async function readConfig(source: ConfigSource, configFile: string): Promise<ContainerSetup | undefined> {
  const settings = await readPairs(source, configFile);
  if (settings.size > 0 && !settings.has('dataDir')) {
    // Solr's file leaves out dataDir, which then is in Solr's home.
    const folder = posix.join(source.env['SOLR_HOME'] ?? posix.dirname(configFile), 'zoo_data');
    if (await isUsedFolder(source, folder)) settings.set('dataDir', folder);
  }
  return completeSetup(source, settings, configFile);
}

/** Resolves the paths in these settings, and adds the members and the id. */
export async function completeSetup(
  source: ConfigSource,
  settings: ReadonlyMap<string, string>,
  configFile?: string,
): Promise<ContainerSetup | undefined> {
  if (!settings.get('dataDir')) return undefined;
  const base = await findBase(source, settings, configFile);
  const pairs = new Map(settings);
  for (const [key, path] of settings)
    if (PATH_KEYS.includes(key) && path) pairs.set(key, posix.resolve(base ?? source.workingFolder, path));
  const dynamicFile = pairs.get('dynamicConfigFile');
  const all = [...pairs, ...(dynamicFile ? await readPairs(source, dynamicFile) : [])];
  const myId = source.needsId(parseSetup(all)) ? await readText(source, `${pairs.get('dataDir')}/myid`) : '';
  return { ...parseSetup(all, myId?.trim()), configFile, guess: base === undefined ? 'working-folder' : undefined };
}

/** Returns the folder from which the relative paths lead to data. Start scripts change to their installation. */
async function findBase(
  source: ConfigSource,
  settings: ReadonlyMap<string, string>,
  configFile: string | undefined,
): Promise<string | undefined> {
  const relative = [settings.get('dataDir'), settings.get('dataLogDir')].find(
    (path) => path && !posix.isAbsolute(path),
  );
  if (relative === undefined) return source.workingFolder;
  const nearConfig = configFile === undefined ? [] : [posix.join(configFile, '../..'), posix.dirname(configFile)];
  for (const base of new Set([source.workingFolder, ...nearConfig]))
    if (await isUsedFolder(source, posix.resolve(base, relative))) return base;
  return undefined;
}

/** A server creates `version-2` in both of its folders at its start. */
export async function isUsedFolder(
  { engine, id }: Pick<ConfigSource, 'engine' | 'id'>,
  folder: string,
): Promise<boolean> {
  return (await engine.findChangeTime(id, posix.join(folder, 'version-2'))) !== undefined;
}

async function readPairs(source: ConfigSource, path: string): Promise<Map<string, string>> {
  const text = (await readText(source, path)) ?? (await readLinkedText(source, path)) ?? '';
  const assignments = parseProperties(text.split(/\r?\n/), () => undefined).flat();
  return new Map(assignments.map(({ name, value }) => [name, value.trim()]));
}

async function readLinkedText(source: ConfigSource, path: string): Promise<string | undefined> {
  const target = await source.engine.findLinkTarget(source.id, path);
  return target && readText(source, target);
}

async function readText({ engine, id }: ConfigSource, path: string): Promise<string | undefined> {
  for await (const file of engine.streamFiles(id, path)) {
    if (file.path !== posix.normalize(path)) return undefined;
    return String(await readAtMost(file.content, { label: path, maxKilobytes: MAX_CONFIG_KILOBYTES }));
  }
  return undefined;
}
