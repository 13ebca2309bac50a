/** The snapshot of ZOOKEEPER-4846, which a server writes only if an ACL changes at the wrong time. */
import { adler32 } from '../../src/zookeeper/files/adler32.js';
import { PacketWriter } from '../../src/zookeeper/jute/index.js';

const OPEN_ACL = -1n;
const UNKNOWN_ACL = 7n;
const STAT_INTS = 15;

/** Returns a snapshot with one znode whose ACL is missing. ZooKeeper 3.9.3 crashes if a log creates a child of it. */
export function snapshotWithoutAcl(path: string): Buffer {
  // The magic number, the version, the database's id, no sessions and no ACLs.
  const writer = new PacketWriter().int(0x5a4b534e).int(2).long(-1n).int(0).int(0);
  for (const node of ['', '/zookeeper', '/zookeeper/config', '/zookeeper/quota', path]) {
    writer
      .string(node)
      .string('')
      .long(node === path ? UNKNOWN_ACL : OPEN_ACL);
    for (let index = 0; index < STAT_INTS; index += 1) writer.int(0);
  }
  const body = writer.string('/').packet().subarray(4);
  const seal = new PacketWriter()
    .long(BigInt(adler32(body, 0)))
    .string('/')
    .packet()
    .subarray(4);
  return Buffer.concat([body, seal]);
}
