/**
 * Stores the state of a configuration root in a znode outside the configuration. Every change updates the state, so
 * that a reader can detect a change that happened during its read. These znodes are below `/zkd/config`:
 * - `roots/<root>` is the state. Its format version also applies to the staged values of that root.
 * - The children of the state are the records of the keys' types (`type-records.ts`).
 * - `staged/<change>` contains the values of a change that is too large for one transaction.
 * - `changers/<change>` is an ephemeral znode of the process that may still commit ("decide") that change.
 */
import { ZkdError } from '../../../errors.js';
import { newerFormatError, parseStoredObject } from '../../../runtime/stored-format.js';
import { joinPath, unlessMissing, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { cmd } from '../../../runtime/text/suggestion.js';

const METADATA_PATH = '/zkd/config';
export const ROOTS_PATH = joinPath(METADATA_PATH, 'roots');
export const STAGED_PATH = joinPath(METADATA_PATH, 'staged');
export const CHANGERS_PATH = joinPath(METADATA_PATH, 'changers');

export interface RecentChange {
  readonly id: string;
  /** The changed keys, or null if there are too many to list. */
  readonly keys: readonly string[] | null;
}

export interface RootState {
  /** A number that increases with each change by zkd. It is 0 before the first change. */
  readonly revision: number;
  /** The revision that has last changed a record of types, or 0. */
  readonly typesRevision: number;
  /** Who made the last change, and when (ISO 8601, UTC); null before the first. */
  readonly by: string | null;
  readonly at: string | null;
  /**
   * The name below `staged` of a change that is committed, but not yet written to its znodes; null if there is none.
   */
  readonly pending: string | null;
  /** The last changes, the newest first. */
  readonly recent: readonly RecentChange[];
  /** Fields that this version does not know; they are written back unchanged. */
  readonly unknown?: Readonly<Record<string, unknown>>;
}

/** The state and the version of its node. */
export interface VersionedState extends RootState {
  /** The version of the state's node, or null if it does not exist yet. */
  readonly version: number | null;
  /** The zxid of the last change, or 0 before the first. Later changes have greater zxids. */
  readonly zxid: bigint;
  /** Whether there are records of types. */
  readonly hasTypes: boolean;
}

/** Version of the state format. */
const FORMAT_VERSION = 2;
const INITIAL_STATE: RootState = { revision: 0, typesRevision: 0, by: null, at: null, pending: null, recent: [] };
/** The maximum number of changes that the state lists. */
export const MAX_RECENT_CHANGES = 32;
/** The maximum total length of the keys that the state lists for one recent change. */
const MAX_KEY_LIST_LENGTH = 200;

export const statePath = (root: string): string => joinPath(ROOTS_PATH, encodeName(root));

/** Replaces slashes, which a node's name cannot contain. */
const encodeName = (root: string): string => root.slice(1).replaceAll('%', '%25').replaceAll('/', '%2F');

/** Reads the latest state, including changes made through other servers. */
export async function readState(session: ZooKeeperSession, root: string): Promise<VersionedState> {
  const path = statePath(root);
  await session.sync(path);
  const node = await unlessMissing(session.get(path));
  if (!node) return { ...INITIAL_STATE, version: null, zxid: 0n, hasTypes: false };
  const { data, stat } = node;
  return { ...parseState(path, data), version: stat.version, zxid: BigInt(stat.mzxid), hasTypes: stat.numChildren > 0 };
}

/**
 * Parses a state. Throws `refused` if a newer zkd wrote it, and `failure` if another program wrote it. In both cases
 * zkd cannot tell whether a change is pending. Pure.
 */
export function parseState(path: string, data: Uint8Array): RootState {
  const { version, revision, typesRevision = 0, by, at, pending, recent, ...unknown } = parseStoredObject(data) ?? {};
  const newer = newerFormatError(`Znode "${path}"`, { version, known: FORMAT_VERSION }, { path });
  if (newer) throw newer;
  if (Number.isInteger(revision) && Array.isArray(recent))
    return { revision, typesRevision, by, at, pending, recent, unknown } as RootState;
  throw new ZkdError('failure', `Znode "${path}" has data that zkd did not write`, {
    details: { path },
    // Do not suggest deleting the node, because it may refer to a change that is decided but not written yet.
    suggestions: [cmd`zkd znode get ${path}`],
  });
}

export const formatState = ({ revision, typesRevision, by, at, pending, recent, unknown }: RootState): Buffer =>
  Buffer.from(
    JSON.stringify({ ...unknown, version: FORMAT_VERSION, revision, typesRevision, at, by, pending, recent }),
  );

export interface Change {
  readonly id: string;
  readonly keys: readonly string[];
  readonly by: string;
  /** Whether the change is only committed now, and written to its znodes later. */
  readonly isStaged: boolean;
  readonly changesTypes: boolean;
}

/** Returns the state after a change. */
export function nextState(state: RootState, { id, keys, by, isStaged, changesTypes }: Change): RootState {
  const { revision, recent, unknown = {} } = state;
  const isShort = keys.reduce((length, key) => length + key.length + 3, 0) <= MAX_KEY_LIST_LENGTH;
  return {
    revision: revision + 1,
    typesRevision: changesTypes ? revision + 1 : state.typesRevision,
    by,
    at: new Date().toISOString(),
    pending: isStaged ? id : null,
    recent: [{ id, keys: isShort ? keys : null }, ...recent.slice(0, MAX_RECENT_CHANGES - 1)],
    unknown,
  };
}

/**
 * Returns the keys that were changed between two states, or undefined if the later state does not list them all. Pure.
 */
export function keysChangedBetween(before: RootState, after: RootState): readonly string[] | undefined {
  if (before.pending !== null || after.pending !== null) return undefined;
  const count = after.revision - before.revision;
  // The state znode may have been deleted and created again, which resets the revision.
  if (count < 0 || count > after.recent.length || after.recent[count]?.id !== before.recent[0]?.id) return undefined;
  const changes = after.recent.slice(0, count);
  return changes.some(({ keys }) => keys === null) ? undefined : changes.flatMap(({ keys }) => keys ?? []);
}

/** Lists the roots below which zkd has stored keys. Returns none if the session may not read that list. */
export async function listConfigurationRoots(session: ZooKeeperSession): Promise<string[]> {
  const names = (await unlessMissing(session.children(ROOTS_PATH), 'no-auth'))?.children ?? [];
  return names.map((name) => `/${name.replaceAll('%2F', '/').replaceAll('%25', '%')}`);
}
