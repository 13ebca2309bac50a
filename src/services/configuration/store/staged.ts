/**
 * Stages a change that is too large for one transaction, so that it can then be committed ("decided") as a whole. Each
 * znode below `staged/<change>` contains some of the keys: a line of JSON with keys and lengths, followed by the
 * values. Values with different ACLs are in different znodes, each with the ACL of its values. A record of types is
 * staged like a key, under its name with a leading slash.
 */
import { hasReason } from '../../../errors.js';
import {
  formatAclEntry,
  joinPath,
  listChildNames,
  unlessMissing,
  type AclEntry,
  type TransactionStep,
  type ZooKeeperSession,
} from '../../../zookeeper/index.js';
import { removeTree } from '../../../znodes/index.js';
import { CHANGERS_PATH, readState, STAGED_PATH, type VersionedState } from './state.js';
import { isKeyNode, type KeyTree, type TreeNode } from './tree.js';

/** The new value of a key; null deletes it. */
export interface StagedChange {
  readonly key: string;
  readonly value: Uint8Array | null;
  /** Whether the key had a node when the change was decided. If it has none now, it was deleted since. */
  readonly existed: boolean;
}

/** The new data of a record of types; null deletes it. */
export interface StagedRecord {
  readonly name: string;
  readonly data: Uint8Array | null;
  /** The staged znode, which has the ACL of the record. */
  readonly source: string;
}

interface StagedContent {
  readonly changes: readonly StagedChange[];
  readonly records: readonly StagedRecord[];
  readonly denied: readonly string[];
}

export interface StagedPart {
  readonly data: Buffer;
  readonly acl: readonly AclEntry[];
}

/** How much of a transaction a part may fill. A larger value gets a part of its own. */
const MAX_PART_FRACTION = 0.75;
/** The bytes that each key needs in the JSON header, besides its name. */
const KEY_OVERHEAD_BYTES = 24;

/** Returns the staged form of a step that writes a record of types. Pure. */
export function stageRecord(step: TransactionStep): StagedChange {
  const key = step.path.slice(step.path.lastIndexOf('/'));
  return { key, value: 'data' in step ? step.data : null, existed: step.kind !== 'create' };
}

const isRecord = ({ key }: StagedChange): boolean => key.startsWith('/');

/** Packs changes into as few nodes as they fit in. Pure. */
export function packChanges(
  changes: readonly StagedChange[],
  aclOf: (key: string) => readonly AclEntry[],
  capacity: number,
): StagedPart[] {
  const openParts = new Map<string, { readonly acl: readonly AclEntry[]; changes: StagedChange[]; bytes: number }>();
  const parts: StagedPart[] = [];
  for (const change of changes) {
    const acl = aclOf(change.key);
    const name = acl.map(formatAclEntry).join(',');
    const bytes = (change.value?.length ?? 0) + Buffer.byteLength(change.key) + KEY_OVERHEAD_BYTES;
    const part = openParts.getOrInsert(name, { acl, changes: [], bytes: 0 });
    if (part.bytes > 0 && part.bytes + bytes > MAX_PART_FRACTION * capacity) {
      parts.push({ acl, data: formatPart(part.changes) });
      part.changes = [];
      part.bytes = 0;
    }
    part.changes.push(change);
    part.bytes += bytes;
  }
  return [...parts, ...Array.from(openParts.values(), (part) => ({ acl: part.acl, data: formatPart(part.changes) }))];
}

function formatPart(changes: readonly StagedChange[]): Buffer {
  const header = changes.map(({ key, value, existed }) => [key, value && value.length, existed] as const);
  return Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), ...changes.flatMap(({ value }) => value ?? [])]);
}

/** Reads the changes from a node; the inverse of {@link packChanges}. Pure. */
export function unpackChanges(data: Buffer): StagedChange[] {
  let offset = data.indexOf('\n') + 1;
  const header = JSON.parse(data.toString('utf8', 0, offset)) as readonly (readonly [
    key: string,
    length: number | null,
    existed: boolean,
  ])[];
  return header.map(([key, length, existed]) => {
    if (length === null) return { key, value: null, existed };
    offset += length;
    return { key, value: data.subarray(offset - length, offset), existed };
  });
}

/**
 * Reads the staged values of a change, except unreadable ones. Returns none if the change no longer exists.
 */
export async function readStaged(session: ZooKeeperSession, change: string): Promise<StagedContent> {
  const folder = joinPath(STAGED_PATH, change);
  const denied: string[] = [];
  const records: StagedRecord[] = [];
  const read = async (name: string): Promise<StagedChange[]> => {
    const path = joinPath(folder, name);
    try {
      const changes = unpackChanges((await session.get(path)).data);
      for (const { key, value } of changes.filter(isRecord))
        records.push({ name: key.slice(1), data: value, source: path });
      return changes.filter((change) => !isRecord(change));
    } catch (error) {
      if (hasReason(error, 'no-auth')) denied.push(path);
      else if (!hasReason(error, 'no-node')) throw error;
      return [];
    }
  };
  const changes = await Promise.all((await listChildNames(session, folder)).map(read));
  return { changes: changes.flat(), records, denied };
}

/**
 * Whether the staged change of a key has been written. It has if the key's znode was modified after the commit, either
 * by a process that writes the change or later by another client. A deletion has been written if no value from before
 * the commit is left. Pure.
 */
export function isWritten(tree: KeyTree, { key, value, existed }: StagedChange, { zxid }: VersionedState): boolean {
  const isModifiedAfterCommit = ({ stat }: TreeNode): boolean => BigInt(stat.mzxid) > zxid;
  if (value === null) return tree.nodesNamed(key).every((node) => isModifiedAfterCommit(node) || !isKeyNode(node));
  const node = tree.find(key) ?? tree.nodesNamed(key)[0];
  return node ? isModifiedAfterCommit(node) : existed;
}

/** Removes the staged values of a change, and the ephemeral znode of the process that staged them. */
export async function removeStaged(session: ZooKeeperSession, change: string): Promise<void> {
  await unlessMissing(removeTree(session, joinPath(STAGED_PATH, change)));
  await unlessMissing(session.delete(joinPath(CHANGERS_PATH, change)));
}

/**
 * Removes abandoned staged changes. A change is abandoned if the process that staged it is gone and did not commit it.
 */
export async function removeAbandonedChanges(session: ZooKeeperSession): Promise<void> {
  for (const change of await listChildNames(session, STAGED_PATH)) {
    const root = await readRootOf(session, change);
    await session.sync(CHANGERS_PATH);
    // A process creates its znode in `changers` before it stages anything, and the commit requires that znode. Once the
    // znode is gone, the change can no longer be committed, so the state read below is reliable. A staged change that
    // does not name a root was not written by a known version of zkd, and is kept.
    if (!root?.startsWith('/') || (await session.exists(joinPath(CHANGERS_PATH, change)))) continue;
    if ((await readState(session, root)).pending !== change) await removeStaged(session, change);
  }
}

async function readRootOf(session: ZooKeeperSession, change: string): Promise<string | undefined> {
  return (await unlessMissing(session.get(joinPath(STAGED_PATH, change))))?.data.toString();
}
