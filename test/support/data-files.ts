/** Snapshots and logs in ZooKeeper's formats, for states that a real server cannot be brought into at will. */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { adler32 } from '../../src/zookeeper/files/adler32.js';
import { formatLog, type NewTransaction } from '../../src/zookeeper/files/transaction-log.js';
import type { DataSource } from '../../src/operations/data/index.js';
import { sourceOf } from '../../src/operations/data/sources/data-source.js';
import { permissionBits } from '../../src/zookeeper/acl.js';
import type { AclEntry } from '../../src/zookeeper/index.js';
import { OP, PacketWriter } from '../../src/zookeeper/jute/index.js';

/** The base of the timestamps: transaction N happens N seconds after it. */
export const START_MS = 1_699_999_993_000;

export type Step = Omit<NewTransaction, 'zxid' | 'timeMs'>;

const withAcl = (body: PacketWriter, permissions = 31) => body.int(1).int(permissions).string('world').string('anyone');

/** Returns builders for the transactions of a session. */
export const stepsOf = (session: bigint) => ({
  open: (): Step => ({ session, type: OP.open, writeBody: (body) => body.int(30_000) }),
  /** As ZooKeeper 3.5 writes it. */
  close: (): Step => ({ session, type: OP.close }),
  create: (path: string, data = '', isEphemeral = false, parentSequence = 1): Step => ({
    session,
    type: OP.create,
    writeBody: (body) => withAcl(body.string(path).string(data)).bool(isEphemeral).int(parentSequence),
  }),
  createTtl: (path: string): Step => ({
    session,
    type: OP.createTtl,
    writeBody: (body) => withAcl(body.string(path).string('')).int(1).long(60_000n),
  }),
  set: (path: string, data: string, version = 1): Step => ({
    session,
    type: OP.set,
    writeBody: (body) => body.string(path).string(data).int(version),
  }),
  setAcl: (path: string, acl: readonly AclEntry[], aclVersion = 1): Step => ({
    session,
    type: OP.setAcl,
    writeBody(body) {
      body.string(path).int(acl.length);
      for (const { scheme, id, permissions } of acl) body.int(permissionBits(permissions)).string(scheme).string(id);
      return body.int(aclVersion);
    },
  }),
  readOnly: (path: string): Step => ({
    session,
    type: OP.setAcl,
    writeBody: (body) => withAcl(body.string(path), 1).int(1),
  }),
  delete: (path: string): Step => ({ session, type: OP.delete, writeBody: (body) => body.string(path) }),
  multi: (...steps: Step[]): Step => ({
    session,
    type: OP.multi,
    writeBody(body) {
      body.int(steps.length);
      for (const { type, writeBody } of steps) {
        const operation = new PacketWriter();
        writeBody?.(operation);
        body.int(type).buffer(operation.packet().subarray(4));
      }
      return body;
    },
  }),
});

export const RESERVE_BYTES = 200;

/** Returns a log of these steps. A number stands for that many changes of `/app`, each to its zxid in decimal. */
export function logOf(first: bigint, steps: readonly Step[] | number): Buffer {
  const all =
    typeof steps === 'number'
      ? Array.from({ length: steps }, (_, index) => stepsOf(1n).set('/app', String(first + BigInt(index))))
      : steps;
  const stamped = all.map((step, index) => {
    const zxid = first + BigInt(index);
    return { ...step, zxid, timeMs: START_MS + 1000 * Number(BigInt.asUintN(32, zxid)) };
  });
  return Buffer.concat([formatLog(stamped), Buffer.alloc(RESERVE_BYTES)]);
}

/** Returns a snapshot in the format of ZooKeeper 3.5 with the znode `/app`, which was last changed at `mzxid`. */
export function snapshotOf(
  text: string,
  {
    path: node = '/app',
    mzxid = 0n,
    ctime = 0,
    mtime = 0,
    nextSequence = 0,
    owner = 0n,
    sessions = [] as readonly bigint[],
  } = {},
): Buffer {
  const writer = new PacketWriter().int(0x5a4b534e).int(2).long(-1n).int(sessions.length);
  for (const session of sessions) writer.long(session).int(30_000);
  writer.int(0);
  for (const path of ['', node])
    writer
      .string(path)
      .string(path && text)
      .long(-1n)
      .long(0n)
      .long(mzxid)
      .long(BigInt(ctime))
      .long(BigInt(mtime))
      .int(0)
      .int(nextSequence)
      .int(0)
      .long(path === '' ? 0n : owner)
      .long(0n);
  const checksum = adler32(writer.string('/').packet(), 4);
  return writer.long(BigInt(checksum)).string('/').packet().subarray(4);
}

export type Files = Readonly<Record<string, Buffer>>;

export function inChunks(content: Buffer, size: number): Buffer[] {
  return Array.from({ length: Math.ceil(content.length / size) }, (_, index) =>
    content.subarray(index * size, (index + 1) * size),
  );
}

export function sourceWith(files: Files, chunkBytes = 50): DataSource {
  const folders = new Map([['.', new Map(Object.entries(files).map(([name, { length }]) => [name, length]))]]);
  const location = {
    folders,
    read: (name: string) => Readable.from(inChunks(files[name] ?? Buffer.alloc(0), chunkBytes)),
  };
  return sourceOf({ data: { location, path: '.' }, datalog: { location, path: '.' } });
}

/** Writes the files below a folder, and returns the folder. */
export async function writeFolder(folder: string, files: Files): Promise<string> {
  for (const [name, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), content);
  }
  return folder;
}

export function flipped(content: Buffer, bit: number): Buffer {
  const copy = Buffer.from(content);
  copy.writeUInt8(copy.readUInt8(bit >> 3) ^ (1 << (bit % 8)), bit >> 3);
  return copy;
}
