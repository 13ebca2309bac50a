/** Computes the digest that ZooKeeper 3.6 and later keep of the tree: the sum of a CRC-32 of each znode. Pure. */
import { crc32 } from 'node:zlib';

/**
 * The size of a stat in a snapshot. There the `pzxid` comes last, whereas the digest puts it after the other two zxids.
 */
export const STAT_BYTES = 60;
const ZXIDS_BYTES = 16;
const PZXID_START = STAT_BYTES - 8;

export class TreeDigest {
  value = 0n;

  /** Adds a znode in the form in which a snapshot stores it. In that form, the path of the root is empty. */
  add(path: string, data: Uint8Array, stat: Uint8Array): void {
    if (path.startsWith('/zookeeper/')) return;
    const reordered = [
      stat.subarray(0, ZXIDS_BYTES),
      stat.subarray(PZXID_START),
      stat.subarray(ZXIDS_BYTES, PZXID_START),
    ];
    this.value += BigInt(crc32(Buffer.concat([Buffer.from(path), data, ...reordered])));
  }
}
