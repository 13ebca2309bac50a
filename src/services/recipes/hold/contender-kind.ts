/**
 * The znode formats with which zkd joins a lock's queue. zkd uses the formats of Curator's recipes, so that zkd and
 * programs that use Curator exclude each other. The znodes are ephemeral and sequential. Their names start with
 * `_c_<uuid>-`, which lets a client find its znode if the response to its create request is lost. The names end with
 * the server's sequence number. Sources: `StandardLockInternalsDriver`, `InterProcessReadWriteLock`,
 * `InterProcessSemaphoreV2` and `LeaderLatch` of Curator 5. Pure.
 */
import { randomUUID } from 'node:crypto';
import { SEQUENCE_NUMBER } from '../../../zookeeper/index.js';
import { compare } from '../../../runtime/compare.js';

/** The kind of lock or election a contender queues for. */
export type ContenderKind =
  /** Curator's InterProcessMutex. */
  | { readonly kind: 'mutex' }
  /** One side of Curator's InterProcessReadWriteLock. */
  | { readonly kind: 'read' }
  | { readonly kind: 'write' }
  /** Curator's InterProcessSemaphoreV2: one of `permits` leases. */
  | { readonly kind: 'semaphore'; readonly permits: number }
  /** Curator's LeaderLatch. */
  | { readonly kind: 'latch' };

/** A queue of contenders in one path. */
export type QueueKind = 'mutex' | 'read' | 'write' | 'latch' | 'lease';

interface QueueRule {
  /** The text before the sequence number in the names of this kind. */
  readonly marker: string;
  /** Markers of the contenders that can block this kind. */
  readonly blockers: readonly string[];
}

const READ_MARKER = '__READ__';
const WRITE_MARKER = '__WRIT__';
const LEASE_MARKER = 'lease-';
const QUEUE_RULES: Readonly<Record<QueueKind, QueueRule>> = {
  mutex: { marker: 'lock-', blockers: ['lock-'] },
  read: { marker: READ_MARKER, blockers: [WRITE_MARKER] },
  write: { marker: WRITE_MARKER, blockers: [READ_MARKER, WRITE_MARKER] },
  latch: { marker: 'latch-', blockers: ['latch-'] },
  lease: { marker: LEASE_MARKER, blockers: [LEASE_MARKER] },
};

const NUMBER_PATTERN = new RegExp(`^${SEQUENCE_NUMBER}$`);

/** Returns a unique prefix for the name of a new contender. */
export const createNamePrefix = (kind: QueueKind): string => `_c_${randomUUID()}-${QUEUE_RULES[kind].marker}`;

/** Returns the contenders that block `ownName`, or none if it holds the lock. A waiter watches the last of them. */
export function blockersOf(kind: QueueKind, ownName: string, names: readonly string[]): string[] {
  const ownNumber = sequenceOf(kind, ownName);
  const blockers: { name: string; number: string }[] = [];
  for (const name of names) {
    if (name === ownName) continue;
    for (const marker of QUEUE_RULES[kind].blockers) {
      const number = numberOf(name, marker);
      if (number !== undefined && number < ownNumber) blockers.push({ name, number });
    }
  }
  return blockers.sort((a, b) => compare(a.number, b.number)).map(({ name }) => name);
}

/** Returns the sequence number in the name of a contender of this kind. */
export const sequenceOf = (kind: QueueKind, name: string): string => numberOf(name, QUEUE_RULES[kind].marker) ?? '';

/** Finds a contender that conflicts with `ownName` and has the same sequence number, so that neither is first. */
export function findTie(kind: QueueKind, ownName: string, names: readonly string[]): string | undefined {
  const ownNumber = sequenceOf(kind, ownName);
  return names.find(
    (name) => name !== ownName && QUEUE_RULES[kind].blockers.some((marker) => numberOf(name, marker) === ownNumber),
  );
}

/** Returns the oldest contender, which holds the lock, or undefined if there is none. */
export function oldestContenderOf(kind: QueueKind, names: readonly string[]): string | undefined {
  const markers = kind === 'read' ? QUEUE_RULES.write.blockers : QUEUE_RULES[kind].blockers;
  const numbered = names.flatMap((name) => {
    const number = markers.map((marker) => numberOf(name, marker)).find((candidate) => candidate !== undefined);
    return number === undefined ? [] : [{ name, number }];
  });
  return numbered.sort((a, b) => compare(a.number, b.number))[0]?.name;
}

/** Returns the sequence number after the last marker in the name. It is a string, because Curator sorts it as text. */
function numberOf(name: string, marker: string): string | undefined {
  const markerIndex = name.lastIndexOf(marker);
  const number = name.slice(markerIndex + marker.length);
  return markerIndex !== -1 && NUMBER_PATTERN.test(number) ? number : undefined;
}
