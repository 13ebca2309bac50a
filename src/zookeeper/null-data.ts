/** ZooKeeper distinguishes null data from empty data, and so do Java clients. */

/**
 * The data of a znode that was written with null. Most code can treat it as an empty buffer. Code that needs the
 * difference compares it with `===`.
 */
export const NULL_DATA: Buffer = Buffer.alloc(0);

/** Copies data out of a larger buffer. Null data stays null. */
export function copyData(data: Buffer): Buffer {
  return data === NULL_DATA ? data : Buffer.from(data);
}
