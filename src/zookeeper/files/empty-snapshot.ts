/** Creates the snapshot with which a server starts for the first time. Pure. */
import { PacketWriter } from '../jute/index.js';
import { adler32 } from './adler32.js';
import { CONFIG_NODE } from './data-files.js';
import { SNAPSHOT_MAGIC } from './snapshot.js';

const FORMAT_VERSION = 2;
const OPEN_ACL_ID = -1n;
const READ_ACL_ID = 1n;
const READ_PERMISSION = 1;
/** The size of the length that starts a packet, which a file does not have. */
const LENGTH_BYTES = 4;

/** Returns a snapshot that has no sessions, and only ZooKeeper's own znodes. */
export function formatEmptySnapshot(): Buffer {
  const writer = new PacketWriter().int(SNAPSHOT_MAGIC).int(FORMAT_VERSION).long(-1n);
  const sessionCount = 0;
  writer.int(sessionCount);
  writer.int(1).long(READ_ACL_ID).int(1).int(READ_PERMISSION).string('world').string('anyone');
  for (const path of ['', '/zookeeper', '/zookeeper/quota']) writeEmptyNode(writer, path, OPEN_ACL_ID);
  writeEmptyNode(writer, CONFIG_NODE, READ_ACL_ID);
  const checksum = adler32(writer.string('/').packet(), LENGTH_BYTES);
  return writer.long(BigInt(checksum)).string('/').packet().subarray(LENGTH_BYTES);
}

function writeEmptyNode(writer: PacketWriter, path: string, aclId: bigint): void {
  writer.string(path).string('').long(aclId);
  // The stat has two zxids and two times, three versions, the owner, and the zxid of the children.
  writer.long(0n).long(0n).long(0n).long(0n).int(0).int(0).int(0).long(0n).long(0n);
}
