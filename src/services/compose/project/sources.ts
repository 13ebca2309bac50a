/**
 * Reads the files of a project as they are written. Compose's model lacks the top-level `x-zkd` of an included file,
 * and does not say which file a value comes from. A remote file, or one whose path has a variable, is not read.
 */
import { readFile, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { isObject } from '../../../runtime/stored-format.js';

/** One YAML document. */
export interface Source {
  readonly path: string;
  /** The folder to which its relative paths refer. */
  readonly folder: string;
  readonly isIncluded: boolean;
  readonly content: unknown;
}

/** Lists the documents of files and of all that they include, each before those that it overrides. */
export async function readSources(
  paths: readonly string[],
  folder: string,
  includers: readonly string[] = [],
): Promise<Source[]> {
  const unread = paths.filter((path) => !includers.includes(path));
  const documents = await Promise.all(unread.map((path) => readDocuments(path, folder, includers.length > 0)));
  const own = documents.flat().reverse();
  const included = own.flatMap(({ path, content }) =>
    [dig(content, 'include')].flat().map((entry) => readInclude(entry, folder, [...includers, path])),
  );
  return [...own, ...(await Promise.all(included)).flat()];
}

async function readInclude(entry: unknown, base: string, includers: readonly string[]): Promise<Source[]> {
  const written = [isObject(entry) ? entry['path'] : entry].flat();
  const paths = written.filter((path) => typeof path === 'string').map((path) => resolve(base, path));
  const [first] = paths;
  if (first === undefined) return [];
  const directory = dig(entry, 'project_directory');
  return readSources(paths, typeof directory === 'string' ? resolve(base, directory) : dirname(first), includers);
}

async function readDocuments(path: string, folder: string, isIncluded: boolean): Promise<Source[]> {
  const { parseAllDocuments } = await import('yaml');
  const read = async (): Promise<Source[]> => {
    // A pipe has only one reader, which is compose.
    if (!(await stat(path)).isFile()) return [];
    const documents = parseAllDocuments(await readFile(path, 'utf8'), { logLevel: 'error', merge: true });
    const contents = documents.map((document) => document.toJS({ maxAliasCount: -1 }) as unknown);
    return contents.map((content) => ({ path, folder, isIncluded, content }));
  };
  return read().catch(ignoreError('Compose reports a file that is missing or invalid', { fallback: [] }));
}

/** Lists the included files that have a top-level `x-zkd`, which compose drops. */
export function listDroppedExtensions(sources: readonly Source[]): string[] {
  const dropped = sources.filter(({ isIncluded, content }) => isIncluded && isObject(dig(content, 'x-zkd')));
  return [...new Set(dropped.map(({ path }) => path))];
}

/** Returns the folder of the file that sets a key of a service's `x-zkd.balancer`, if zkd can read that file. */
export async function findBalancerFolder(
  sources: readonly Source[],
  service: string,
  key: string,
): Promise<string | undefined> {
  for (const source of sources) {
    const definition = dig(source.content, 'services', service);
    if (dig(definition, 'x-zkd', 'balancer', key) !== undefined) return source.folder;
    const base = dig(definition, 'extends');
    const name = isObject(base) ? base['service'] : base;
    if (typeof name !== 'string') continue;
    const folder = await findBalancerFolder(await readExtended(source, dig(base, 'file')), name, key);
    if (folder !== undefined) return folder;
  }
  return undefined;
}

/** Compose has already rejected a cycle of `extends`. */
async function readExtended(source: Source, file: unknown): Promise<Source[]> {
  if (typeof file !== 'string') return [source];
  const path = resolve(source.folder, file);
  return readDocuments(path, dirname(path), source.isIncluded);
}

const dig = (value: unknown, ...keys: string[]): unknown =>
  keys.reduce((parent, key) => (isObject(parent) ? parent[key] : undefined), value);
