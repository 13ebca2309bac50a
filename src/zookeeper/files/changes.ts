/** Decodes the changes that the transactions of ZooKeeper 3.5 to 3.9 make to znodes. Pure. */
import { messageOf, ZkdError } from '../../errors.js';
import { formatHex, type NodeKind } from '../index.js';
import { OP, PacketReader, type RawAclEntry } from '../jute/index.js';
import type { Transaction, TransactionHeader } from './transaction-log.js';

/** A znode as it is stored in a server's files. `data` is a view into a larger buffer, and keeps it in memory. */
export interface StoredNode {
  readonly path: string;
  readonly data: Buffer;
  readonly acl: readonly RawAclEntry[];
  readonly kind: NodeKind;
  readonly ttlMs: number | null;
  /** The session of an ephemeral znode. */
  readonly owner: bigint | null;
  /** The number of the next sequential child. It counts all children that were ever created, of any kind. */
  readonly nextSequence: number;
  /** The version of the data. */
  readonly version: number;
  readonly createdMs: number;
}

interface Creation extends StoredNode {
  /** The parent's `nextSequence` after this creation. Only logs record it. */
  readonly parentSequence?: number;
}

export type LoggedChange =
  | ({ readonly type: 'created' } & Creation)
  | ({ readonly type: 'changed' } & Pick<StoredNode, 'path' | 'data' | 'version'>)
  | ({ readonly type: 'acl'; readonly aclVersion: number } & Pick<StoredNode, 'path' | 'acl'>)
  | { readonly type: 'deleted'; readonly path: string };

/** Returns the changes that a transaction makes. Throws `failure` for an unknown or malformed transaction. */
export function changesOf(transaction: Transaction): LoggedChange[] {
  const { type, body, zxid, file, end } = transaction;
  try {
    return decode(type, body, transaction);
  } catch (cause) {
    const subject = `Transaction ${formatHex(zxid)} in ${file}, before byte ${end}`;
    throw new ZkdError('failure', `${subject}, cannot be read: ${messageOf(cause)}`, { cause });
  }
}

function decode(type: number, body: PacketReader, header: TransactionHeader): LoggedChange[] {
  switch (type) {
    case OP.create:
    case OP.create2:
    case OP.createContainer:
    case OP.createTtl:
      return [decodeCreation(type, body, header)];
    case OP.set:
    case OP.reconfig:
      return [{ type: 'changed', path: body.string(), data: body.buffer(), version: body.int() }];
    case OP.setAcl:
      return [{ type: 'acl', path: body.string(), acl: body.aclEntries(), aclVersion: body.int() }];
    case OP.delete:
    case OP.deleteContainer:
      return [{ type: 'deleted', path: body.string() }];
    case OP.multi:
      return decodeMulti(body, header);
    case OP.close:
      return decodeSessionClose(body);
    case OP.open:
    case OP.check:
    case OP.error:
      return [];
    default:
      throw new Error(`its type ${type} is unknown`);
  }
}

function decodeCreation(type: number, body: PacketReader, { session, timeMs }: TransactionHeader): LoggedChange {
  const path = body.string();
  const data = body.buffer();
  const acl = body.aclEntries();
  const kind = readKind(type, body);
  const parentSequence = body.int();
  const ttlMs = kind === 'ttl' ? body.number() : null;
  const owner = kind === 'ephemeral' ? session : null;
  return {
    type: 'created',
    path,
    data,
    acl,
    kind,
    ttlMs,
    owner,
    nextSequence: 0,
    version: 0,
    createdMs: timeMs,
    parentSequence,
  };
}

function readKind(type: number, body: PacketReader): NodeKind {
  if (type === OP.createTtl) return 'ttl';
  if (type === OP.createContainer) return 'container';
  return body.bool() ? 'ephemeral' : 'persistent';
}

/**
 * Decodes a multi transaction. If one operation has failed, the earlier operations are in the log although they were
 * not applied.
 */
function decodeMulti(body: PacketReader, header: TransactionHeader): LoggedChange[] {
  const changes: LoggedChange[] = [];
  for (let remaining = body.int(); remaining > 0; remaining -= 1) {
    const type = body.int();
    if (type === OP.error) return [];
    changes.push(...decode(type, new PacketReader(body.buffer()), header));
  }
  return changes;
}

/**
 * Decodes the ephemeral znodes that the end of a session deletes. ZooKeeper 3.5 does not list them, nor do later
 * releases with `closeSessionTxn.enabled=false`.
 */
function decodeSessionClose(body: PacketReader): LoggedChange[] {
  const remaining = body.length - body.offset;
  const count = remaining === 0 ? 0 : body.int();
  // These 12 bytes are not a list of znodes, but the tree's digest: the version number 2, followed by 8 bytes.
  if (remaining === 12 && count === 2) return [];
  return Array.from({ length: count }, () => ({ type: 'deleted', path: body.string() }));
}
