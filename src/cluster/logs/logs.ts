/**
 * `logs`: prints the logs of the members' containers, sorted by time, and optionally follows them. Memory use is
 * limited even with a slow reader: one line per member for existing logs, and a bounded queue for new lines.
 */
import { hasReason } from '../../errors.js';
import { systemClock, type Clock } from '../../runtime/async/retry-until.js';
import { checkMembers } from '../observe/find-member.js';
import { LogFollower } from './follow-logs.js';
import { LogPosition } from '../../runtime/text/log-position.js';
import { inBatches, mergeByTime, type MemberLine } from './log-merge.js';
import { LogQueue } from './log-queue.js';
import { observe, type ObservedMember } from '../observe/observe.js';
import { MIB } from '../../runtime/bytes.js';
import { markHandled } from '../../runtime/ignore-error.js';
import type { ActionContext } from '../../action-context.js';

export interface LogsRequest {
  readonly name: string;
  /** The members whose logs are read. An empty list means all members. */
  readonly members: readonly number[];
  readonly follow: boolean;
  /** The number of lines to read from the end of each log. The default is all lines. */
  readonly tail?: number;
  /** The time of the earliest lines to read, in ISO 8601 format and UTC. */
  readonly since?: string;
}

/** If `signal` aborts, reading stops and the generator rejects with the signal's reason. */
export interface LogsContext extends Pick<ActionContext, 'engine' | 'signal'> {
  /** While following, called each time the engine becomes unavailable or available again. */
  readonly onEngineAvailability?: (isAvailable: boolean) => void;
  /** Called if there is no container whose log could be read. */
  readonly onNoContainers?: () => void;
  readonly clock?: Clock;
}

/** The approximate number of characters in a batch. */
export const BATCH_CHARS = 64 * 1024;
export const QUEUE_CAPACITY = MIB;
/** Lines that arrive within this time are sorted. */
export const MERGE_WINDOW_MS = 100;

/**
 * Yields batches of lines. Without `follow` it ends after all existing lines, sorted by time. With `follow`, later
 * lines are sorted within {@link MERGE_WINDOW_MS}. Following continues while containers restart or are replaced and
 * while the engine is unavailable, and ends when the ensemble has had no container for some seconds. Rejects with
 * `not-found` if the ensemble or a member does not exist.
 */
export async function* readLogs(
  request: LogsRequest,
  context: LogsContext,
): AsyncGenerator<readonly MemberLine[], void, undefined> {
  const { engine, signal, clock = systemClock } = context;
  const { name, members: ids, follow } = request;
  const observed = await observe(engine, name);
  checkMembers(observed, ids);
  const isSelected = (id: number): boolean => ids.length === 0 || ids.includes(id);
  const members = [...observed.members.values()].filter(({ id }) => isSelected(id));
  if (members.length === 0) context.onNoContainers?.();
  const positions = new Map(members.map(({ container }) => [container.id, new LogPosition()]));

  const existingLogs = members.map((member) =>
    readExistingLog(member, positions.get(member.container.id), request, context),
  );
  yield* inBatches(mergeByTime(existingLogs), BATCH_CHARS);
  signal.throwIfAborted();
  if (!follow) return;

  const queue = new LogQueue({ clock, windowMs: MERGE_WINDOW_MS, capacity: QUEUE_CAPACITY });
  const { onEngineAvailability = () => undefined } = context;
  const follower = new LogFollower({
    engine,
    name,
    isSelected,
    since: request.since,
    positions,
    queue,
    clock,
    onEngineAvailability,
  });
  const following = follower.run(signal);
  void markHandled(following);
  try {
    yield* queue.windows();
  } finally {
    await follower.stop();
  }
  await following;
  signal.throwIfAborted();
}

/** Reads the existing log of one member. */
async function* readExistingLog(
  { id, container }: ObservedMember,
  position: LogPosition | undefined,
  { tail, since, follow }: LogsRequest,
  { engine, signal }: LogsContext,
): AsyncGenerator<MemberLine, void, undefined> {
  if (tail === 0 && !follow) return;
  // With `tail` 0, the last line is read but not shown, because following continues from its time.
  const options = {
    signal,
    since,
    ...(tail !== undefined && { tail: Math.max(1, tail) }),
  };
  try {
    for await (const line of engine.logs(container.id, options)) {
      position?.isNew(line);
      // The fields are copied one by one, because a spread is much slower on a large log.
      if (tail !== 0) yield { time: line.time, stream: line.stream, line: line.line, member: id };
    }
  } catch (error) {
    // The container was removed while other logs were being read.
    if (!hasReason(error, 'no-such-container')) throw error;
  }
}
