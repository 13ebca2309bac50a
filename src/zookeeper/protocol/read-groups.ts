/**
 * Decides whether reads are grouped into `multiRead` requests (ZooKeeper 3.6 and later). Groups take much less time
 * than single reads, on both the server and the client. The server also caches its last 400 replies to single reads,
 * but not those to groups, so reading large znodes one by one would double the heap that they use.
 */
import type { SupportCheck } from '../server-release.js';
import { MIB } from '../../runtime/bytes.js';

/** The number of reads in a group. It is small because the server needs three times a reply's size to build it. */
export const GROUP_SIZE = 8;
/** Checking the server's version takes another connection, which pays off only after this many reads or bytes. */
const MIN_READS = 256;
const MIN_BYTES = 2 * MIB;

export class ReadGroups {
  readonly #supports: SupportCheck;
  #reads = 0;
  #bytes = 0;
  #hasCheckedSupport = false;
  #areUsed = false;

  constructor(supports: SupportCheck) {
    this.#supports = supports;
  }

  get areUsed(): boolean {
    return this.#areUsed;
  }

  /** Records the reply to a single read. After enough reads or bytes, checks whether the server supports groups. */
  count(bytes: number): void {
    this.#reads += 1;
    this.#bytes += bytes;
    if (this.#hasCheckedSupport || (this.#reads < MIN_READS && this.#bytes < MIN_BYTES)) return;
    this.#hasCheckedSupport = true;
    void this.#supports('readGroup').then((isSupported) => {
      this.#areUsed = isSupported === true;
    });
  }
}
