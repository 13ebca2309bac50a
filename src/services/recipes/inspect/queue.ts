/** Determines from sorted contenders which of them hold the lock, and for whom each of the others waits. Pure. */
import { compareByArrival, hasOverflowed, type ContenderName } from './layouts.js';

export interface QueueEntry {
  readonly contender: ContenderName;
  /** The position in the queue: 0 for a lock holder, and from 1 for the waiters. */
  readonly position: number;
  /** Names of the contenders that have to leave first. */
  readonly waitsFor: readonly string[];
}

/**
 * Builds the queue from the sorted contenders of one recipe. The first contender holds the lock. If it is a reader, all
 * readers before the first writer hold the lock. A writer waits for the readers right before it, or for the previous
 * writer. A writer may also take the read lock (CURATOR-621). Its read node then has the same number as its write node,
 * and holds the lock when the write node does.
 */
export function buildQueue(contenders: readonly ContenderName[]): QueueEntry[] {
  let position = 0;
  /** The readers since the last contender that is not a reader. */
  let readers: string[] = [];
  let writer: QueueEntry | undefined;
  return contenders.map((contender) => {
    const { name, mode, number } = contender;
    const isReader = mode === 'read';
    const isWriterToo = isReader && writer !== undefined && number === writer.contender.number;
    const behindWriter = isWriterToo ? writer?.waitsFor : writer && [writer.contender.name];
    const waitsFor = !isReader && readers.length > 0 ? readers : (behindWriter ?? []);
    const isWaiting = waitsFor.length > 0;
    if (isWaiting) position += 1;
    const entry = { contender, waitsFor, position: isWaiting ? position : 0 };
    if (isReader) {
      readers.push(name);
    } else {
      readers = [];
      writer = entry;
    }
    return entry;
  });
}

/**
 * Builds the queue like {@link buildQueue}, but counts every contender that may hold the lock as a holder. After the
 * sequence numbers overflow, clients grant the lock to newcomers while earlier holders continue. Contenders with the
 * same number may each consider themselves first. The names do not show whether there are even more holders.
 */
export function buildQueueWithPossibleHolders(contenders: readonly ContenderName[]): QueueEntry[] {
  const entries = buildQueue(contenders);
  const byArrival = hasOverflowed(contenders) ? buildQueue(contenders.toSorted(compareByArrival)) : [];
  const first = [...entries, ...byArrival].filter(({ position }) => position === 0);
  const heldNumbers = new Set(first.map(({ contender }) => contender.number));
  const mayHold = ({ contender }: QueueEntry): boolean => heldNumbers.has(contender.number);
  return [
    ...entries.filter(mayHold).map((entry) => ({ ...entry, position: 0, waitsFor: [] })),
    ...entries.filter((entry) => !mayHold(entry)).map((entry, index) => ({ ...entry, position: index + 1 })),
  ];
}

export interface SemaphoreContenders {
  /** Children of the semaphore's leases. */
  readonly leases: readonly ContenderName[];
  /** The contenders for a lease, in queue order. Only the first of them tries to take a lease. */
  readonly waiting: readonly ContenderName[];
  /** The number of permits, or null if it is unknown. */
  readonly capacity: number | null;
  readonly sessionOf: (name: string) => string | null;
}

/**
 * Builds the queue of a semaphore. The first waiting contender creates its lease node before the lease is granted. So
 * the newest lease does not count as granted while its owner is still in `waiting`: the owner either waits for another
 * lease to be released, or is about to leave the queue.
 */
export function buildSemaphoreQueue({ leases, waiting, capacity, sessionOf }: SemaphoreContenders): QueueEntry[] {
  const [first] = waiting;
  const newest = leases.at(-1);
  const isPending =
    first !== undefined &&
    newest !== undefined &&
    sessionOf(first.name) === sessionOf(newest.name) &&
    leases.length > (capacity ?? 1);
  const granted = isPending ? leases.slice(0, -1) : leases;
  const holders = granted.map(({ name }) => name);
  const waiters = isPending ? [newest, ...waiting.slice(1)] : waiting;
  return [
    ...granted.map((contender) => ({ contender, position: 0, waitsFor: [] })),
    ...waiters.map((contender, index) => ({
      contender,
      position: index + 1,
      waitsFor: index === 0 ? holders : [waiters[index - 1]?.name ?? ''],
    })),
  ];
}
