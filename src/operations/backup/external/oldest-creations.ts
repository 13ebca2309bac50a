/** Collects when the oldest persistent znodes were created. A rebuilt ensemble has none of these in common. Pure. */
import { compare } from '../../../runtime/compare.js';
import { formatHex } from '../../../zookeeper/index.js';

const MAX_CREATIONS = 8;
/** The offsets of the fields in the stat that a snapshot stores. It starts with the zxid of the creation. */
const CTIME_OFFSET = 16;
const OWNER_OFFSET = 44;

export class OldestCreations {
  /** The creations in the order of their zxids. */
  #creations: { readonly zxid: bigint; readonly timeMs: number }[] = [];

  /** Adds a znode of a snapshot. */
  add(_path: string, _data: Uint8Array, stat: Uint8Array): void {
    const fields = new DataView(stat.buffer, stat.byteOffset, stat.length);
    const zxid = fields.getBigInt64(0);
    if (!this.isOldEnough(zxid) || fields.getBigInt64(OWNER_OFFSET) !== 0n) return;
    this.addCreation(zxid, Number(fields.getBigInt64(CTIME_OFFSET)));
  }

  addCreation(zxid: bigint, timeMs: number): void {
    const isBuiltIn = zxid === 0n;
    if (isBuiltIn || !this.isOldEnough(zxid) || this.#creations.some((other) => other.zxid === zxid)) return;
    const sorted = [...this.#creations, { zxid, timeMs }].sort((a, b) => compare(a.zxid, b.zxid));
    this.#creations = sorted.slice(0, MAX_CREATIONS);
  }

  /** Returns whether a creation with this zxid would be one of the oldest. */
  isOldEnough(zxid: bigint): boolean {
    const newest = this.#creations[MAX_CREATIONS - 1];
    return newest === undefined || zxid < newest.zxid;
  }

  format(): string[] {
    return this.#creations.map(({ zxid, timeMs }) => `${formatHex(zxid)}@${timeMs}`);
  }
}
