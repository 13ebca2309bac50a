/** Makes the znodes of a real ZooKeeper look like those of ClickHouse Keeper. */
import { openSession, parentPath, type ServerAddress } from '../../../src/zookeeper/index.js';
import { OP, PacketReader, PacketWriter } from '../../../src/zookeeper/jute/index.js';
import { pathPacket } from '../../../src/zookeeper/protocol/jute.js';
import { replyHeader } from '../../integration/zookeeper/packet-proxy.js';

interface Write {
  readonly type: number;
  readonly path: string;
}

const HEADER_BYTES = 16;
const STAT = { bytes: 68, cversion: 36, numChildren: 56, pzxid: 60 };
const WITH_STAT: readonly number[] = [OP.exists, OP.get, OP.set, OP.getAcl, OP.setAcl, OP.children];
const WRITES: readonly number[] = [OP.create, OP.delete, OP.set, OP.setAcl];
const BAD_ARGUMENTS = -8;
const NO_NODE = -101;

const isIn = (root: string, path: string): boolean => `${path}/`.startsWith(`${root}/`);

export class KeeperTree {
  hasCrashed = false;
  /** How often the children of each znode were set. Keeper adds that to its `cversion`. */
  readonly #childSets = new Map<string, number>();
  /** When a client last created or deleted a child. The end of a session does not change Keeper's `pzxid`. */
  readonly #pzxids = new Map<string, bigint>();

  static async create(backend: ServerAddress, members: readonly { id: number; mode: string }[]): Promise<KeeperTree> {
    const lines = members.map(
      ({ id, mode }) => `server.${id}=keeper-${id}:9234;${mode === 'observer' ? 'learner' : 'participant'};1`,
    );
    const session = await openSession({ servers: [backend] });
    await session.create('/keeper', Buffer.alloc(0));
    await session.create('/keeper/api_version', Buffer.from('2'));
    await session.create('/keeper/config', Buffer.from(lines.join('\n')));
    await session.close();
    return new KeeperTree();
  }

  /** Returns the request for the real server, and the function that turns its reply into Keeper's. */
  translate(request: Buffer): { forwarded: Buffer; editReply: (reply: Buffer) => Buffer } {
    const reader = new PacketReader(request);
    const xid = reader.int();
    const type = reader.int();
    // A `sync` takes the place of a rejected request, so that the replies stay in order.
    const rejectWith = (code: number) => ({
      forwarded: pathPacket(xid, 'sync', '/').subarray(4),
      editReply: () => replyHeader(xid, code).subarray(4),
    });
    const path = WITH_STAT.includes(type) || WRITES.includes(type) ? reader.string() : '';
    const steps = type === OP.multi ? readSteps(reader) : [{ type, path }];
    const writes = steps.filter((step) => WRITES.includes(step.type));
    this.hasCrashed ||= steps.length === 0;
    if (writes.some((write) => isIn('/keeper', write.path))) return rejectWith(BAD_ARGUMENTS);
    if (isIn('/zookeeper', path)) return rejectWith(NO_NODE);
    const editReply = (reply: Buffer): Buffer => {
      const body = new PacketReader(reply.subarray(HEADER_BYTES));
      if (reply.readInt32BE(12) !== 0 || (type === OP.multi && body.failedStep())) return reply;
      for (const write of writes) this.#record(write, reply.readBigInt64BE(4));
      if (WITH_STAT.includes(type)) this.#editStat(path, reply.subarray(-STAT.bytes));
      if (type === OP.getAcl) return replaceBody(reply, withoutWorld(body));
      if (type === OP.children && path === '/') return replaceBody(reply, withoutZooKeeper(body));
      return reply;
    };
    return { forwarded: request, editReply };
  }

  #record({ type, path }: Write, zxid: bigint): void {
    const parent = parentPath(path) ?? '/';
    if (type === OP.set) this.#childSets.set(parent, (this.#childSets.get(parent) ?? 0) + 1);
    if (type === OP.create || type === OP.delete) this.#pzxids.set(parent, zxid);
    if (type === OP.delete) this.#childSets.delete(path);
  }

  #editStat(path: string, stat: Buffer): void {
    stat.writeInt32BE(stat.readInt32BE(STAT.cversion) + (this.#childSets.get(path) ?? 0), STAT.cversion);
    stat.writeBigInt64BE(this.#pzxids.get(path) ?? stat.readBigInt64BE(STAT.pzxid), STAT.pzxid);
    if (path === '/keeper') stat.writeInt32BE(0, STAT.numChildren);
  }
}

function readSteps(reader: PacketReader): Write[] {
  const steps: Write[] = [];
  for (;;) {
    const type = reader.int();
    if (reader.bool()) return steps;
    reader.int();
    steps.push({ type, path: reader.string() });
    if (type === OP.create || type === OP.set) reader.buffer();
    if (type === OP.create) reader.aclEntries();
    reader.int();
  }
}

const replaceBody = (reply: Buffer, body: PacketWriter): Buffer =>
  Buffer.concat([reply.subarray(0, HEADER_BYTES), body.packet().subarray(4), reply.subarray(-STAT.bytes)]);

/** Keeper does not store `world:anyone`, so the ACL of an open znode is empty. */
function withoutWorld(body: PacketReader): PacketWriter {
  const acl = body.aclEntries().filter(({ scheme }) => scheme !== 'world');
  const writer = new PacketWriter().int(acl.length);
  for (const { permissions, scheme, id } of acl) writer.int(permissions).string(scheme).string(id);
  return writer;
}

function withoutZooKeeper(body: PacketReader): PacketWriter {
  const names = body.children().names.filter((name) => name !== 'zookeeper');
  const writer = new PacketWriter().int(names.length);
  for (const name of names) writer.string(name);
  return writer;
}
