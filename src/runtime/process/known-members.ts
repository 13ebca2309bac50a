/** Remembers the processes that earlier listings of the process table have shown to be members of a process tree. */
import { elapsedMs, currentTimestamp, type Timestamp } from '../timestamp.js';
import { isIdInUse } from './process-exit.js';
import type { ProcessIdentity } from './process-info.js';

/**
 * How long after a listing zkd may signal its process ids without checking them again. This is long enough even if `ps`
 * fails during the whole grace period between SIGTERM and SIGKILL. A longer time would make it more likely that an
 * unrelated process has reused an id.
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
