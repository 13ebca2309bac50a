/** Computes the digest that ZooKeeper 3.6 and later keep of the tree: the sum of a CRC-32 of each znode. Pure. */

/**
 * The size of a stat in a snapshot. There the `pzxid` comes last, whereas the digest puts it after the other two zxids.
 */
export const STAT_BYTES = 60;
const ZXIDS_BYTES = 16;
const PZXID_START = STAT_BYTES - 8;

const CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
  return crc;
});

/** Computes a CRC-32, because Node has `zlib.crc32` only since 20.15. */
function crc32(parts: readonly Uint8Array[]): number {
  let crc = -1;
  for (const part of parts) for (const byte of part) crc = (CRC_TABLE[(crc ^ byte) & 0xff] ?? 0) ^ (crc >>> 8);
  return ~crc >>> 0;
}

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
    this.value += BigInt(crc32([Buffer.from(path), data, ...reordered]));
  }
}
