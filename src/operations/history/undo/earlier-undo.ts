/** Recognizes the znodes that an earlier undo has brought back, so that a second run does not repeat its work. Pure. */
import { hasSequenceNumber } from '../../../znodes/index.js';
import type { Recreation, TrackedNode } from './deleted-nodes.js';

export class EarlierUndo {
  #nodeCount = 0;
  /** How many of the deleted znodes each session has created again with the same data. */
  readonly #counts = new Map<bigint, number>();
  /** The sessions that have done so with a znode that has data or a sequence number. */
  readonly #certain = new Set<bigint>();

  /** Must be called for all deleted znodes before {@link hasRestored}. */
  add(node: TrackedNode): void {
    this.#nodeCount += 1;
    const isDistinctive = Boolean(node.change.record.data?.length) || hasSequenceNumber(node.path);
    for (const session of new Set(listCopies(node).map((copy) => copy.session))) {
      this.#counts.set(session, (this.#counts.get(session) ?? 0) + 1);
      if (isDistinctive) this.#certain.add(session);
    }
  }

  /** Applications create empty parents all the time, so a few of those do not show that a session was an undo. */
  hasRestored(node: TrackedNode): boolean {
    return listCopies(node).some(
      ({ session }) => this.#certain.has(session) || 2 * (this.#counts.get(session) ?? 0) > this.#nodeCount,
    );
  }
}

function listCopies({ deleted, change, recreations = [] }: TrackedNode): Recreation[] {
  const { data } = change.record;
  return deleted && data ? recreations.filter((recreation) => recreation.data.equals(data)) : [];
}
