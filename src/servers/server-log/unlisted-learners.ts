/** Reads from a leader's log which servers follow it without being members. Pure, except that it reads a stream. */

export interface UnlistedLearner {
  readonly id: number;
  /** The learner's IPv4 address, if the layout of the log has the name of the thread. */
  readonly address: string | undefined;
}

const NEW_LEADERSHIP = 'LEADING - LEADER ELECTION TOOK';
const UNLISTED_LEARNER = /Follower sid: (\d+) not in the current config/;
const END_OF_CONNECTION = '* GOODBYE ';
/** The name of a connection's thread has the learner's address and port. A log format may leave it out. */
const THREAD = /LearnerHandler-[\w.-]{0,253}\/([\d.]+):\d+/;

/** Returns the learners that were not in the leader's list when they connected, and have not disconnected since. */
export function readUnlistedLearners(lines: Iterable<{ readonly line: string }>): UnlistedLearner[] {
  const byThread = new Map<string, UnlistedLearner>();
  for (const { line } of lines) {
    const [thread, address] = THREAD.exec(line) ?? [];
    const id = UNLISTED_LEARNER.exec(line)?.[1];
    if (id !== undefined) byThread.set(thread ?? id, { id: Number(id), address });
    else if (thread !== undefined && line.includes(END_OF_CONNECTION)) byThread.delete(thread);
    else if (line.includes(NEW_LEADERSHIP)) byThread.clear();
  }
  return [...byThread.values()];
}
