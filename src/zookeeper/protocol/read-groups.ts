/**
 * Decides whether reads share requests, which servers know from 3.6 on. That takes the server and the client a small
 * part of the time of single answers. And the server keeps a copy of its last 400 answers to single reads, but none of
 * those to groups: reading large znodes one by one would double the heap that they take.
 */
import type { SupportCheck } from '../server-release.js';
import { MIB } from '../../runtime/bytes.js';

/** The server needs about three times the size of an answer while it builds it. */
export const GROUP_SIZE = 8;
/** Groups are not worth another connection, to ask for the release, before so many reads or bytes. */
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

  /** Counts the answer to a single read. */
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
