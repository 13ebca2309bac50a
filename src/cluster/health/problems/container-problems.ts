/** What is wrong with a member as far as the engine can tell. Pure. */
import { isLoading } from '../log/load-crash.js';
import { loggedReason, logProblem } from './log-problems.js';
import type { MemberView } from '../member-view.js';
import { problem, type Problem } from './problem.js';

/** With this code a member on a swarm ends if its host does not have its data. */
export const DATA_ELSEWHERE_EXIT = 79;
const CRASH_LOOP_RESTARTS = 2;
const CRASH_LOOP_UPTIME_MS = 30_000;

/**
 * Whether the engine restarts the container again and again, so that waiting longer will not help. Engines count
 * restarts since the last explicit start, so the count alone is not enough: the server may run well by now.
 */
export function isCrashLoop({ observed, health }: Pick<MemberView, 'observed' | 'health'>, now = Date.now()): boolean {
  const { restarts = 0, startedAt = null } = observed?.details ?? {};
  if (restarts < CRASH_LOOP_RESTARTS || health.status?.mode) return false;
  const isYoung = startedAt !== null && now - Date.parse(startedAt) < CRASH_LOOP_UPTIME_MS;
  return observed?.container.state === 'restarting' || isYoung;
}

/** In a crash loop the log may end in the middle of the next start, which says nothing yet. */
export function tellingLog(member: MemberView): readonly string[] {
  const { logTail = [], lastCrash = [] } = member.evidence ?? {};
  return isCrashLoop(member) && lastCrash.length > 0 ? lastCrash : logTail;
}

/** A member that has crashed repeatedly for a known cause counts as well again when it has run for so long. */
const RECOVERY_MS = 300_000;

const uptimeMs = ({ observed }: MemberView): number => Date.now() - Date.parse(observed?.details?.startedAt ?? '');

/** Engines count no restart for a reboot, or for a start by hand. */
export const hasCrashedLately = (member: MemberView): boolean =>
  (member.observed?.details?.restarts ?? 0) > 0 && uptimeMs(member) < RECOVERY_MS;

/** For a member that serves at the moment, but is likely to crash again. */
export function crashProblem(member: MemberView): Problem | undefined {
  if (!hasCrashedLately(member)) return undefined;
  const restarts = member.observed?.details?.restarts ?? 0;
  const lastCrash = member.evidence?.lastCrash ?? [];
  const known = logProblem(lastCrash);
  const found = {
    cause: `it keeps crashing (restarts: ${restarts})${loggedReason(lastCrash)}`,
    cure: known?.cure ?? LOGS,
  };
  const isRepeated = restarts >= CRASH_LOOP_RESTARTS;
  const isYoung = uptimeMs(member) < CRASH_LOOP_UPTIME_MS;
  if (!known) return isRepeated && isYoung ? found : undefined;
  if (known.cure.by === 'room') return member.evidence?.hasRoom ? undefined : found;
  // Other causes keep a server from starting, so they are gone.
  return known.cure.by === 'heap' && (isRepeated || isYoung) ? found : undefined;
}

const LOGS = { by: 'logs' } as const;

/** What its files and its log say. */
export function evidentProblem(member: MemberView): Problem | undefined {
  const { id, evidence, health } = member;
  if (!evidence) return undefined;
  const { myid, logTail, lastCrash = [], isEmptied } = evidence;
  if (myid !== null && myid !== String(id)) return problem(`wrong myid: its data says it is member ${myid}`, 'rebuild');
  // A server that has answered since has got past what ended it.
  const isClosed = health.silence === 'closed' || health.silence === 'port-closed';
  const isStarting = hasCrashedLately(member) && (isClosed || isLoading(logTail));
  const known = logProblem(logTail) ?? (isStarting ? logProblem(lastCrash) : undefined);
  return known ?? (isEmptied ? problem('its data is gone', 'up') : undefined);
}

export function containerProblem(member: MemberView): Problem | undefined {
  const { observed, outOfReach } = member;
  if (!observed) return member.foreign ? undefined : problem('its container is gone', 'up');
  const { state } = observed.container;
  const { exitCode = null, outOfMemory, restarts = 0, startError } = observed.details ?? {};
  // The log of a swarm is not always complete.
  const elsewhere = problem(`the data of member ${member.id} are not on this host`, 'logs');
  const known =
    evidentProblem(member) ??
    logProblem(tellingLog(member)) ??
    (exitCode === DATA_ELSEWHERE_EXIT ? elsewhere : undefined);
  const ended = (what: string, by: 'up' | 'logs'): Problem => ({
    cause: known ? `${what}: ${known.cause}` : `${what}${loggedReason(tellingLog(member))}`,
    cure: known?.cure ?? { by },
  });
  if (outOfMemory && state !== 'running')
    return problem('out of memory: the engine ended it at its memory limit', 'memory');
  if (isCrashLoop(member))
    return ended(
      `crash loop: restarted ${restarts} times${exitCode === null ? '' : `, last exit code ${exitCode}`}`,
      'logs',
    );
  if (state === 'created') return problem(startError ? `never started: ${startError}` : 'never started', 'up');
  if (state === 'paused') return problem('paused', 'up');
  if (state === 'restarting') return ended(`restarting after it exited with code ${exitCode ?? 'unknown'}`, 'logs');
  // A swarm soon forgets how a container has ended.
  const end = exitCode === null ? '' : `: exited with code ${exitCode}${exitCode === 137 ? ' (killed)' : ''}`;
  if (state !== 'running') return ended(`not running${end}`, 'up');
  if (!member.isAttached) return problem('its container is cut off: not attached to the network of the ensemble', 'up');
  return outOfReach === null ? undefined : problem(outOfReach, 'nothing');
}
