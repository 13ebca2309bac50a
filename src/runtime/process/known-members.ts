/** The members of a process tree that earlier listings have shown. */
import { elapsedMs, currentTimestamp, type Timestamp } from '../timestamp.js';
import { isIdInUse } from './process-exit.js';
import type { ProcessIdentity } from './process-info.js';

/**
 * How long after a listing its process ids may be signalled without another check. This is long enough to cover a ps
 * that fails throughout the grace period. A longer time makes it more likely that an id has been reused by an unrelated
 * process.
 */
const MAX_LISTING_AGE_MS = 15_000;

export interface KnownMember extends ProcessIdentity {
  readonly group: number;
  readonly listedAt: Timestamp;
}

export class KnownMembers {
  readonly #byPid = new Map<number, KnownMember>();

  get all(): KnownMember[] {
    return [...this.#byPid.values()];
  }

  /** The members that were listed so recently that their ids can be trusted. */
  get recent(): KnownMember[] {
    const now = currentTimestamp();
    return this.all.filter(({ listedAt }) => elapsedMs(listedAt, now) <= MAX_LISTING_AGE_MS);
  }

  has({ pid, startedAt }: ProcessIdentity): boolean {
    return this.#byPid.get(pid)?.startedAt === startedAt;
  }

  add(members: readonly KnownMember[]): void {
    for (const member of members) this.#byPid.set(member.pid, member);
    this.forgetEnded();
  }

  clear(): void {
    this.#byPid.clear();
  }

  /** Removes the members whose ids are no longer in use, before the system reuses them. This needs no listing. */
  forgetEnded(): void {
    for (const pid of this.#byPid.keys()) {
      if (!isIdInUse(pid)) this.#byPid.delete(pid);
    }
  }
}
