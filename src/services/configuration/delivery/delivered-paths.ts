/**
 * Lists the delivered files of a container in a file of that container. The records in ZooKeeper are not enough to copy
 * the files to a replacement, because a restore or a recreation of the ensemble loses them.
 */
import type { Engine } from '../../../engine/index.js';
import { MIB } from '../../../runtime/bytes.js';
import { parseStoredObject } from '../../../runtime/stored-format.js';

const LIST_PATH = '/.zkd-delivered';

/** A delivery to a whole service. It supersedes earlier ones, also in the replicas that have missed it. */
export interface ServiceDelivery {
  readonly version: string;
  readonly at: string;
}

/** The last delivery of each path; null if the file was delivered to this container by name. */
export type DeliveredPaths = Map<string, ServiceDelivery | null>;

export async function readDeliveredPaths(engine: Engine, containerId: string): Promise<DeliveredPaths> {
  const file = await engine.findFile(containerId, LIST_PATH);
  const content = file && file.sizeBytes <= MIB ? await engine.readFile(containerId, LIST_PATH) : undefined;
  const paths: unknown = content && parseStoredObject(content)?.['paths'];
  const entries = typeof paths === 'object' && paths !== null ? Object.entries(paths) : [];
  return new Map(entries.map(([path, delivery]) => [path, parseDelivery(delivery)]));
}

function parseDelivery(stored: unknown): ServiceDelivery | null {
  const { version, at } = (stored ?? {}) as Partial<Record<keyof ServiceDelivery, unknown>>;
  return typeof version === 'string' && typeof at === 'string' ? { version, at } : null;
}

/** Returns the list as it was before. */
export async function addDeliveredPaths(
  engine: Engine,
  containerId: string,
  added: readonly string[],
  delivery: ServiceDelivery | null,
): Promise<DeliveredPaths> {
  const earlier = await readDeliveredPaths(engine, containerId);
  if (added.every((path) => earlier.get(path) === delivery)) return earlier;
  const listed = new Map(earlier);
  for (const path of added) listed.set(path, delivery);
  await writeList(engine, containerId, listed);
  return earlier;
}

/** Gives these paths the entries that they have in an earlier list. */
export async function restoreDeliveredPaths(
  engine: Engine,
  containerId: string,
  paths: readonly string[],
  earlier: DeliveredPaths,
): Promise<void> {
  const listed = await readDeliveredPaths(engine, containerId);
  for (const path of paths) {
    const entry = earlier.get(path);
    if (entry === undefined) listed.delete(path);
    else listed.set(path, entry);
  }
  await writeList(engine, containerId, listed);
}

export async function removeDeliveredPath(engine: Engine, containerId: string, path: string): Promise<void> {
  const listed = await readDeliveredPaths(engine, containerId);
  if (listed.delete(path)) await writeList(engine, containerId, listed);
}

function writeList(engine: Engine, containerId: string, paths: DeliveredPaths): Promise<void> {
  const content = JSON.stringify({ paths: Object.fromEntries(paths) });
  return engine.writeFiles(containerId, [{ path: LIST_PATH, content, mode: 0o400, uid: 0, gid: 0 }]);
}
