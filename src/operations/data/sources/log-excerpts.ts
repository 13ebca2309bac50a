/** Presents the transactions that were replayed as log files, which a server can load. */
import type { Listing } from '../../../servers/access/index.js';
import { epochOf } from '../../../zookeeper/index.js';
import { LOG_HEADER, startOf, zxidIn, type Transaction } from '../../../zookeeper/files/index.js';
import { takeBytes, type DataSource } from './data-source.js';

/** Consecutive records of one file. */
interface Excerpt {
  readonly server: DataSource;
  readonly file: string;
  readonly start: number;
  end: number;
}

export class LogExcerpts {
  readonly #byName = new Map<string, Excerpt>();
  readonly #isCombined: boolean;
  #current: Excerpt | undefined;

  /** `isCombined` means that the transactions come from several members, and exclude uncommitted proposals. */
  constructor({ isCombined }: { readonly isCombined: boolean }) {
    this.#isCombined = isCombined;
  }

  get listing(): Listing {
    return new Map(Array.from(this.#byName, ([name, { start, end }]) => [name, LOG_HEADER.length + end - start]));
  }

  /** Adds a transaction. Transactions must be added in order. */
  add(transaction: Transaction, server: DataSource): void {
    const { file, end, zxid } = transaction;
    const current = this.#current;
    if (current?.server === server && current.file === file && current.end === startOf(transaction)) {
      current.end = end;
      return;
    }
    // The records before the snapshot are kept as history, unless they may include discarded proposals.
    const keepsStart = !current && (!this.#isCombined || epochOf(zxidIn(file)) === epochOf(zxid));
    const start = keepsStart ? LOG_HEADER.length : startOf(transaction);
    this.#current = { server, file, start, end };
    this.#byName.set(start === LOG_HEADER.length ? file : `log.${zxid.toString(16)}`, this.#current);
  }

  async *read(name: string): AsyncGenerator<Uint8Array, void, undefined> {
    const excerpt = this.#byName.get(name);
    if (!excerpt) return;
    const { server, file, start, end } = excerpt;
    const isFromStart = start === LOG_HEADER.length;
    if (!isFromStart) yield LOG_HEADER;
    let toSkip = isFromStart ? 0 : start;
    for await (const chunk of takeBytes(server.read('datalog', file), end)) {
      if (toSkip < chunk.length) yield chunk.subarray(toSkip);
      toSkip = Math.max(toSkip - chunk.length, 0);
    }
  }
}
