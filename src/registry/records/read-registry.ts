/** Reads the instances of all services or of one from their znodes. */
import { hasReason } from '../../errors.js';
import { isOneLine } from '../../runtime/text/encode-text.js';
import { joinPath, type NodeData, type Stat, type ZooKeeperSession } from '../../zookeeper/index.js';
import { parseRecord, type ServiceRecord } from './records.js';
import { decodeName, isServiceNode, servicePath } from './registry-paths.js';
import { compare } from '../../runtime/compare.js';

export interface Instance {
  readonly service: string;
  readonly id: string;
  readonly path: string;
  readonly record: ServiceRecord;
  readonly stat: Stat;
}

export interface RegistryView {
  /** Sorted by service, then by id. */
  readonly instances: readonly Instance[];
  /** Paths of services and instances that this session may not read. */
  readonly denied: readonly string[];
  /** Problems in the records that affect other clients. */
  readonly warnings: readonly string[];
}

/**
 * Reads all services below `root`, or only the given one. Omits nodes that disappear meanwhile; returns nothing for a
 * root or service that does not exist.
 */
export async function readRegistry(
  session: ZooKeeperSession,
  { root, service }: { readonly root: string; readonly service?: string | undefined },
): Promise<RegistryView> {
  const denied: string[] = [];
  const readIfAllowed = async <T>(path: string, read: (path: string) => Promise<T>): Promise<T | undefined> => {
    try {
      return await read(path);
    } catch (error) {
      if (hasReason(error, 'no-node')) return undefined;
      if (!hasReason(error, 'no-auth')) throw error;
      denied.push(path);
      return undefined;
    }
  };
  const listChildren = async (path: string): Promise<readonly string[]> =>
    (await readIfAllowed(path, (nodePath) => session.children(nodePath)))?.children ?? [];
  const readInstance = async (parent: string, node: string): Promise<Instance | undefined> => {
    const path = joinPath(parent, node);
    const found = await readIfAllowed(path, (nodePath) => session.get(nodePath));
    if (!found) return undefined;
    return instanceOf(path, found);
  };
  const readService = async (path: string): Promise<(Instance | undefined)[]> =>
    Promise.all((await listChildren(path)).map((node) => readInstance(path, node)));
  const paths =
    service === undefined
      ? (await listChildren(root)).filter((node) => isServiceNode(root, node)).map((node) => joinPath(root, node))
      : [servicePath(root, service)];
  const found = (await Promise.all(paths.map(readService))).flat().filter((instance) => instance !== undefined);
  return viewOf(found, denied);
}

/** Parses the node of an instance. */
export function instanceOf(path: string, { data, stat }: NodeData): Instance {
  const [service = '', id = ''] = path.split('/').slice(-2).map(decodeName);
  const record = parseRecord(path, data);
  // A percent-encoded name can contain control characters, which must not get into files and commands.
  const hasValidName = isOneLine(service) && isOneLine(id);
  return {
    service,
    id,
    path,
    record: hasValidName ? record : { ...record, problem: record.problem ?? 'has control characters in its name' },
    stat,
  };
}

/** Sorts the instances and adds the warnings. */
export function viewOf(found: readonly Instance[], denied: readonly string[]): RegistryView {
  const instances = [...found].sort((a, b) => compare(a.service, b.service) || compare(a.id, b.id));
  const newer = instances.flatMap(({ record }) => record.newer?.message ?? []);
  return { instances, denied: [...denied].sort(), warnings: [...warningsOf(instances), ...newer] };
}

/**
 * A Curator client accepts one payload class: a single record with another class makes it fail for the whole service.
 */
function warningsOf(instances: readonly Instance[]): string[] {
  const services = new Map<string, Set<string>>();
  for (const { service, record } of instances)
    services.set(service, (services.get(service) ?? new Set()).add(record.format));
  return [...services].flatMap(([service, formats]) => {
    if (!formats.has('curator') || !formats.has('spring')) return [];
    return [
      `Service "${service}" has records with and without the Spring payload: Curator clients that expect one kind cannot read the other`,
    ];
  });
}
