/** `logs`: prints the logs of the members' containers, sorted by time, and optionally follows them. */
import { hasReason } from '../../errors.js';
import { systemClock, type Clock } from '../../runtime/async/retry-until.js';
import { checkMembers } from '../observe/find-member.js';
import { ContainerLogs } from './container-logs.js';
import { LogPosition } from '../../runtime/text/log-position.js';
import {
  followLogs,
  readExistingLogs,
  type LogSelection,
  type MemberLine,
  type MemberLog,
} from '../../servers/log-streams/index.js';
import { observe, type ObservedMember } from '../observe/observe.js';
import type { ActionContext } from '../../action-context.js';

export interface LogsRequest extends LogSelection {
  readonly name: string;
}

/** If `signal` aborts, reading stops and the generator rejects with the signal's reason. */
export interface LogsContext extends Pick<ActionContext, 'engine' | 'signal'> {
  /** While following, called each time the engine becomes unavailable or available again. */
  readonly onEngineAvailability?: (isAvailable: boolean) => void;
  /** Called if there is no container whose log could be read. */
  readonly onNoContainers?: () => void;
  /** Called for each member whose log cannot be read because its container is dead. */
  readonly warn?: (message: string) => void;
  readonly clock?: Clock;
}

/**
 * Yields batches of lines. Without `follow` it ends after all existing lines, sorted by time. With `follow`, later
 * lines are sorted within a short time window. Following continues while containers restart or are replaced and
 * while the engine is unavailable, and ends when the ensemble has had no container for some seconds. Rejects with
 * `not-found` if the ensemble or a member does not exist.
 */
export async function* readLogs(
  request: LogsRequest,
  context: LogsContext,
): AsyncGenerator<readonly MemberLine[], void, undefined> {
  const { engine, signal, clock = systemClock } = context;
  const { name, members: ids, follow, since } = request;
  const observed = await observe(engine, name);
  checkMembers(observed, ids);
  const isSelected = (id: number): boolean => ids.length === 0 || ids.includes(id);
  const members = [...observed.members.values()].filter(({ id }) => isSelected(id));
  if (members.length === 0) context.onNoContainers?.();
  const positions = new Map(members.map(({ container }) => [container.id, new LogPosition()]));

  const openLogs = (tail: number | undefined): MemberLog[] =>
    members.map((member) => readExistingLog(member, positions.get(member.container.id), { tail, since }, context));
  if (request.tail === 0 && !follow) return;
  yield* readExistingLogs(openLogs, { tail: request.tail, signal });
  if (!follow) return;

  const options = { ...context, name, isSelected, since, positions, clock };
  yield* followLogs((stop) => new ContainerLogs({ ...options, signal: stop }).find(), { clock, signal });
}

/** Reads the existing log of one member. */
async function* readExistingLog(
  { id, container }: ObservedMember,
  position: LogPosition | undefined,
  range: Pick<LogSelection, 'tail' | 'since'>,
  { engine, signal, warn }: LogsContext,
): MemberLog {
  try {
    for await (const line of engine.logs(container.id, { ...range, signal })) {
      position?.isNew(line);
      // The fields are copied one by one, because a spread is much slower on a large log.
      yield { time: line.time, stream: line.stream, line: line.line, member: id };
    }
  } catch (error) {
    // The engine reports a dead container like one that was removed while other logs were being read.
    if (!hasReason(error, 'no-such-container')) throw error;
    if (container.state === 'dead') warn?.(`Cannot read the log of member ${id}: its container is dead`);
  }
}
