/**
 * Reads and formats the records of types, which are the children of a root's state. Each has some of the types of one
 * scope: those keys of an application that have the same ACL. Its name is `APP.SCOPE.ID`, where SCOPE is a digest.
 */
import { hash, randomBytes } from 'node:crypto';
import { hasReason, ZkdError } from '../../../errors.js';
import { isObject, newerFormatError, parseStoredObject } from '../../../runtime/stored-format.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { joinPath, listChildNames, type ZooKeeperSession } from '../../../zookeeper/index.js';
import type { StagedRecord } from './staged.js';
import { ROOTS_PATH, statePath, type VersionedState } from './state.js';
import { isCollectionType, type CollectionType, type ValueType } from './types.js';

/** What is stored about a key or a collection. Many of them share one such object. */
export interface StoredType {
  readonly type: ValueType | CollectionType;
  /** For a collection, the number of parts in the name of the nearest folder above it that has a znode. */
  readonly anchor?: number;
  /** When the type was stored. It does not apply to a znode that was created later. */
  readonly zxid: bigint;
}

export interface TypeGroup extends StoredType {
  readonly keys: readonly string[];
}

export interface TypeRecord {
  readonly name: string;
  readonly version: number;
  readonly size: number;
  /** The key or folder whose ACL the record has; null for the keys that are open to everyone. */
  readonly scope: string | null;
  readonly groups: readonly TypeGroup[];
}

/** What everyone may know about a secret record. The servers do not even tell the age of an unreadable znode. */
export interface RecordMarker {
  readonly version: number;
  /** When a type was last added to the record. */
  readonly zxid: bigint;
  /** Whether another record has taken its place, so that its lists and empty objects no longer count. */
  readonly isReplaced: boolean;
  /** Whether the record has any list or empty object. */
  readonly hasCollections: boolean;
}

export interface TypeRecords {
  readonly readable: readonly TypeRecord[];
  /** The names of the records that the session has no permission to read. */
  readonly denied: readonly string[];
  /** The markers, by the names of their records. */
  readonly markers: ReadonlyMap<string, RecordMarker>;
  /** The paths of the markers whose records were removed. They are not read. */
  readonly orphanedMarkers: readonly string[];
}

const FORMAT_VERSION = 1;
const MARKER_SUFFIX = '.marker';
/** Stands for the zxid of a record's next write. It is stored as null. */
export const NEXT_ZXID = 2n ** 64n;
const VALUE_TYPES: readonly unknown[] = ['string', 'number', 'boolean', 'null'];

export const recordPath = (root: string, name: string): string => joinPath(statePath(root), name);

export const markerPath = (root: string, name: string): string => recordPath(root, `${name}${MARKER_SUFFIX}`);

/** Returns the start of the names of a scope's records. The digest hides the name of a secret folder. */
export const recordPrefixOf = (app: string, scope: string | null): string =>
  `${app}.${scope === null ? 'open' : hash('sha256', scope).slice(0, 12)}.`;

export const newRecordName = (prefix: string): string => `${prefix}${randomBytes(4).toString('hex')}`;

export const prefixOfRecord = (name: string): string => name.slice(0, name.lastIndexOf('.') + 1);

const appOfRecord = (name: string): string => name.split('.', 1).join('');

/**
 * Returns an id that changes when the records are copied to other znodes, as in an import. The zxids in a copy say
 * nothing about the copied keys.
 */
export async function readOrigin(session: ZooKeeperSession): Promise<string> {
  const stat = await session.exists(ROOTS_PATH).catch((error: unknown) => {
    if (!hasReason(error, 'no-auth')) throw error;
  });
  return stat?.czxid ?? '';
}

export interface RecordsRequest {
  readonly root: string;
  readonly state: VersionedState;
  /** The applications whose records are read. By default, all are read. */
  readonly apps?: ReadonlySet<string>;
  /** The records of a change that is committed, but not yet written. They replace the stored ones. */
  readonly staged?: readonly StagedRecord[];
}

/** Reads the records of a root. Rejects with `refused` if a newer zkd has written one. */
export async function readTypeRecords(
  session: ZooKeeperSession,
  { root, state, apps, staged = [] }: RecordsRequest,
): Promise<TypeRecords> {
  if (!state.hasTypes && staged.length === 0)
    return { readable: [], denied: [], markers: new Map(), orphanedMarkers: [] };
  const [storedNames, origin] = await Promise.all([listChildNames(session, statePath(root)), readOrigin(session)]);
  const stagedData = new Map(staged.map(({ name, data }) => [name, data]));
  const denied: string[] = [];
  const readZnode = async (name: string): Promise<RecordZnode | undefined> => {
    const path = recordPath(root, name);
    const pending = stagedData.get(name);
    if (pending === null) return undefined;
    if (pending) return { name, path, data: pending, version: 0, zxid: NEXT_ZXID };
    try {
      const { data, stat } = await session.get(path);
      return { name, path, data, version: stat.version, zxid: BigInt(stat.mzxid) };
    } catch (error) {
      if (hasReason(error, 'no-auth')) denied.push(name);
      else if (!hasReason(error, 'no-node')) throw error;
      return undefined;
    }
  };
  const allNames = new Set([...storedNames, ...stagedData.keys()]);
  const names = [...allNames].filter((name) => apps?.has(appOfRecord(name)) ?? true);
  const isOrphaned = (name: string): boolean => isMarker(name) && !allNames.has(recordOfMarker(name));
  const found = await Promise.all(names.filter((name) => !isOrphaned(name)).map(readZnode));
  const readable: TypeRecord[] = [];
  const markers = new Map<string, RecordMarker>();
  for (const znode of found.filter((candidate) => candidate !== undefined)) {
    if (isMarker(znode.name)) markers.set(recordOfMarker(znode.name), parseMarker(znode, origin));
    else readable.push(parseRecord(znode, origin));
  }
  const orphanedMarkers = names.filter(isOrphaned).map((name) => recordPath(root, name));
  return { readable, denied: denied.filter((name) => !isMarker(name)).sort(), markers, orphanedMarkers };
}

export const isMarker = (nameOrPath: string): boolean => nameOrPath.endsWith(MARKER_SUFFIX);

const recordOfMarker = (name: string): string => name.slice(0, -MARKER_SUFFIX.length);

interface RecordZnode {
  readonly name: string;
  readonly path: string;
  readonly data: Uint8Array;
  readonly version: number;
  readonly zxid: bigint;
}

/** Throws `refused` if a newer zkd has written the znode. */
function parseFields({ path, data }: RecordZnode): Readonly<Record<string, unknown>> {
  const fields = parseStoredObject(data) ?? {};
  const newer = newerFormatError(`Znode "${path}"`, { version: fields['version'], known: FORMAT_VERSION }, { path });
  if (newer) throw newer;
  return fields;
}

function parseMarker(znode: RecordZnode, currentOrigin: string): RecordMarker {
  const { origin, zxid, replaced, collections } = parseFields(znode);
  const isUsable = origin === currentOrigin && isFormattedZxid(zxid);
  return {
    version: znode.version,
    zxid: isUsable ? BigInt(zxid ?? znode.zxid) : NEXT_ZXID,
    isReplaced: replaced === true,
    hasCollections: collections !== false,
  };
}

export function formatMarker(
  { zxid, isReplaced, hasCollections }: Omit<RecordMarker, 'version'>,
  origin: string,
): Buffer {
  const fields = { origin, zxid: formatZxid(zxid), replaced: isReplaced, collections: hasCollections };
  return Buffer.from(JSON.stringify({ version: FORMAT_VERSION, ...fields }));
}

const isFormattedZxid = (zxid: unknown): zxid is string | null =>
  zxid === null || (typeof zxid === 'string' && /^0x[\da-f]+$/.test(zxid));

const formatZxid = (zxid: bigint): string | null => (zxid === NEXT_ZXID ? null : `0x${zxid.toString(16)}`);

interface FormattedGroup extends Omit<TypeGroup, 'zxid'> {
  readonly zxid: string | null;
}

function parseRecord(znode: RecordZnode, currentOrigin: string): TypeRecord {
  const { name, path, data, version } = znode;
  const { origin, scope, groups } = parseFields(znode);
  if (!Array.isArray(groups) || !groups.every(isFormattedGroup)) {
    throw new ZkdError('failure', `Znode "${path}" has data that zkd did not write`, {
      details: { path },
      suggestions: [cmd`zkd znode get ${path}`],
    });
  }
  const zxidOf = ({ zxid }: FormattedGroup): bigint => {
    if (origin !== currentOrigin) return NEXT_ZXID;
    return BigInt(zxid ?? znode.zxid);
  };
  return {
    name,
    version,
    size: data.length,
    scope: typeof scope === 'string' ? scope : null,
    groups: groups.map((group) => ({ ...group, zxid: zxidOf(group) })),
  };
}

function isFormattedGroup(group: unknown): group is FormattedGroup {
  if (!isObject(group)) return false;
  const { type, zxid, keys } = group;
  const hasType = VALUE_TYPES.includes(type) || isCollectionType(String(type));
  return hasType && isFormattedZxid(zxid) && Array.isArray(keys) && keys.every((key) => typeof key === 'string');
}

export function formatRecord({ scope, groups }: Pick<TypeRecord, 'scope' | 'groups'>, origin: string): Buffer {
  const formatted = groups.map(({ type, anchor, zxid, keys }): FormattedGroup => {
    return { type, anchor, zxid: formatZxid(zxid), keys };
  });
  return Buffer.from(JSON.stringify({ version: FORMAT_VERSION, origin, scope, groups: formatted }));
}
