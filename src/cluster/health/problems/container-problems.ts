/** What is wrong with a member as far as the engine can tell. Pure. */
import { isLoading } from '../log/load-crash.js';
import { describeLoggedReason, findLogProblem } from './log-problems.js';
import type { MemberView } from '../member-view.js';
import { createProblem, type Problem } from './problem.js';

/** With this code a member on a swarm ends if its host does not have its data. */
export const DATA_ELSEWHERE_EXIT_CODE = 79;
const MIN_CRASH_LOOP_RESTARTS = 2;
const CRASH_LOOP_UPTIME_MS = 30_000;

/**
 * Whether the engine restarts the container again and again, so that waiting longer will not help. Engines count
 * restarts since the last explicit start, so the count alone is not enough: the server may run well by now.
 */
export function isCrashLoop({ observed, health }: Pick<MemberView, 'observed' | 'health'>, now = Date.now()): boolean {
  const { restarts = 0, startedAt = null } = observed?.details ?? {};
  if (restarts < MIN_CRASH_LOOP_RESTARTS || health.status?.mode) return false;
  const hasJustStarted = startedAt !== null && now - Date.parse(startedAt) < CRASH_LOOP_UPTIME_MS;
  return observed?.container.state === 'restarting' || hasJustStarted;
}

/** In a crash loop the log may end in the middle of the next start, which says nothing yet. */
export function selectRelevantLog(member: MemberView): readonly string[] {
  const { logTail = [], lastCrash = [] } = member.evidence ?? {};
  return isCrashLoop(member) && lastCrash.length > 0 ? lastCrash : logTail;
}

/** A member that has crashed repeatedly for a known cause counts as well again when it has run for so long. */
const RECOVERY_MS = 300_000;

const uptimeMs = ({ observed }: MemberView): number => Date.now() - Date.parse(observed?.details?.startedAt ?? '');

/** Engines count no restart for a reboot, or for a start by hand. */
export const hasCrashedRecently = (member: MemberView): boolean =>
  (member.observed?.details?.restarts ?? 0) > 0 && uptimeMs(member) < RECOVERY_MS;

/** For a member that serves at the moment, but is likely to crash again. */
export function findCrashProblem(member: MemberView): Problem | undefined {
  if (!hasCrashedRecently(member)) return undefined;
  const restarts = member.observed?.details?.restarts ?? 0;
  const lastCrash = member.evidence?.lastCrash ?? [];
  const known = findLogProblem(lastCrash);
  const found = {
    cause: `it keeps crashing (restarts: ${restarts})${describeLoggedReason(lastCrash)}`,
    remedy: known?.remedy ?? READ_LOGS,
  };
  const isRepeated = restarts >= MIN_CRASH_LOOP_RESTARTS;
  const hasJustStarted = uptimeMs(member) < CRASH_LOOP_UPTIME_MS;
  if (!known) return isRepeated && hasJustStarted ? found : undefined;
  if (known.remedy.action === 'room') return member.evidence?.hasFreeSpace ? undefined : found;
  // Other causes keep a server from starting, so they are gone.
  return known.remedy.action === 'heap' && (isRepeated || hasJustStarted) ? found : undefined;
}

const READ_LOGS = { action: 'logs' } as const;

/** What its files and its log say. */
export function findProblemInEvidence(member: MemberView): Problem | undefined {
  const { id, evidence, health } = member;
  if (!evidence) return undefined;
  const { myid, logTail, lastCrash = [], isEmptied } = evidence;
  if (myid !== null && myid !== String(id))
    return createProblem(`wrong myid: its data says it is member ${myid}`, 'rebuild');
  // A server that has answered since has got past what ended it.
  const isClosed = health.probeFailure === 'closed' || health.probeFailure === 'port-closed';
  const isStarting = hasCrashedRecently(member) && (isClosed || isLoading(logTail));
  const known = findLogProblem(logTail) ?? (isStarting ? findLogProblem(lastCrash) : undefined);
  return known ?? (isEmptied ? createProblem('its data is gone', 'up') : undefined);
}

export function findContainerProblem(member: MemberView): Problem | undefined {
  const { observed, unreachableReason } = member;
  if (!observed) return member.external ? undefined : createProblem('its container is gone', 'up');
  const { state } = observed.container;
  const { exitCode = null, outOfMemory, restarts = 0, startError } = observed.details ?? {};
  // The log of a swarm is not always complete.
  const elsewhere = createProblem(`the data of member ${member.id} are not on this host`, 'logs');
  const known =
    findProblemInEvidence(member) ??
    findLogProblem(selectRelevantLog(member)) ??
    (exitCode === DATA_ELSEWHERE_EXIT_CODE ? elsewhere : undefined);
  const ended = (what: string, action: 'up' | 'logs'): Problem => ({
    cause: known ? `${what}: ${known.cause}` : `${what}${describeLoggedReason(selectRelevantLog(member))}`,
    remedy: known?.remedy ?? { action },
  });
  if (outOfMemory && state !== 'running')
    return createProblem('out of memory: the engine ended it at its memory limit', 'memory');
  if (isCrashLoop(member))
    return ended(
      `crash loop: restarted ${restarts} times${exitCode === null ? '' : `, last exit code ${exitCode}`}`,
      'logs',
    );
  if (state === 'created') return createProblem(startError ? `never started: ${startError}` : 'never started', 'up');
  if (state === 'paused') return createProblem('paused', 'up');
  if (state === 'restarting') return ended(`restarting after it exited with code ${exitCode ?? 'unknown'}`, 'logs');
  // A swarm soon forgets how a container has ended.
  const end = exitCode === null ? '' : `: exited with code ${exitCode}${exitCode === 137 ? ' (killed)' : ''}`;
  if (state !== 'running') return ended(`not running${end}`, 'up');
  if (!member.isAttached)
    return createProblem('its container is cut off: not attached to the network of the ensemble', 'up');
  return unreachableReason === null ? undefined : createProblem(unreachableReason, 'nothing');
}
