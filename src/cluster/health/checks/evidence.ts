/**
 * Reads a member's log and files through the engine, to find out why the member is unhealthy. Read errors only make the
 * result less detailed.
 */
import type { Engine, LogLine } from '../../../engine/index.js';
import { MYID_FILE } from '../../model/names.js';
import { hasCrashedRecently } from '../problems/container-problems.js';
import { findLogProblem } from '../problems/log-problems.js';
import { analyzeLog, isEvidenceLine, findStartPhase, type StartPhase } from '../../../servers/server-log/index.js';
import type { Evidence, MemberView } from '../member-view.js';
import { hasCompletedRoundTrip } from '../../../servers/health/index.js';
import type { ObservedEnsemble, ObservedMember } from '../../observe/observe.js';
import type { EnsembleView } from '../view.js';
import { hasReason } from '../../../errors.js';
import { ignoreError, logIgnoredError } from '../../../runtime/ignore-error.js';

const LOG_TAIL_LINES = 60;
const MAX_LOG_LINES = 20_000;
/** A rejected connection in the log may have been zkd's own connection if it is more recent than this. */
const RECENT_REJECTION_MS = 10_000;
/** The space that a server preallocates for each transaction log. */
const MIN_FREE_KIB = 64 * 1024;
/** A server that spends longer than this in one phase of its start is assumed to hang. */
const MAX_PHASE_MS = 15 * 60_000;

const needsEvidence = (member: MemberView): boolean =>
  member.health.probeFailure !== null || !hasCompletedRoundTrip(member) || hasCrashedRecently(member);

/**
 * Returns whether a member may have closed zkd's connection because of a connection limit. Such a limit exists only if
 * the user has set it.
 */
export const mayBeAtConnectionLimit = ({ record }: ObservedEnsemble, { health, roundTrip }: MemberView): boolean =>
  (health.probeFailure === 'closed' || roundTrip?.outcome === 'closed') &&
  Object.keys(record?.settings.set ?? {}).some((key) => /max(Client)?Cnxns$/.test(key));

/** Adds evidence from the logs and files to the selected members. By default, these are the unhealthy ones. */
export async function gatherEvidence(
  engine: Engine,
  view: EnsembleView,
  isSelected = needsEvidence,
): Promise<EnsembleView> {
  const addEvidence = async (member: MemberView): Promise<MemberView> => {
    if (!member.observed || member.evidence || !isSelected(member)) return member;
    return { ...member, ...(await readEvidence(engine, member.observed)) };
  };
  return { ...view, members: await Promise.all(view.members.map(addEvidence)) };
}

async function readEvidence(
  engine: Engine,
  member: ObservedMember,
): Promise<Pick<MemberView, 'evidence' | 'hasRejectedConnection'>> {
  const { container, details } = member;
  const [lines, fromFiles] = await Promise.all([
    readLog(engine, member).catch(ignoreError('A cause can be reported without the log', { fallback: [] })),
    readMyId(engine, container.id),
  ]);
  const takeTail = (logLines: readonly LogLine[]): string[] => logLines.slice(-LOG_TAIL_LINES).map(({ line }) => line);
  const startedAt = Date.parse(details?.startedAt ?? '');
  const lastCrash = details?.restarts ? takeTail(lines.filter(({ time }) => Date.parse(time) < startedAt)) : [];
  const nowMs = await engine.readClock().catch(ignoreError('The time of the last log line is used instead'));
  const { findings } = analyzeLog(lines, { nowMs });
  const hasRejectedConnection = findings.some(
    ({ kind, ageMs = Infinity }) => kind === 'connection-limit' && ageMs < RECENT_REJECTION_MS,
  );
  const wasFull = findLogProblem(lastCrash)?.remedy.action === 'free-space';
  const hasFreeSpace =
    wasFull &&
    (await checkFreeSpace(engine, container.id).catch(
      ignoreError('The disk is assumed to be still full', { fallback: false }),
    ));
  const evidence: Evidence = {
    logTail: takeTail(lines),
    lastCrash,
    findings,
    ...fromFiles,
    hasFreeSpace,
    startPhase: readStartPhase(lines, nowMs),
  };
  return { evidence, hasRejectedConnection };
}

async function readMyId(engine: Engine, container: string): Promise<Pick<Evidence, 'myid' | 'isEngineDiskFull'>> {
  try {
    const content = await engine.readFile(container, MYID_FILE);
    return { myid: content?.toString('utf8').trim() ?? null };
  } catch (error) {
    logIgnoredError('A cause can be reported without the myid', error);
    return { myid: null, isEngineDiskFull: hasReason(error, 'disk-full') };
  }
}

function readStartPhase(lines: readonly LogLine[], nowMs = Date.now()): StartPhase | undefined {
  const start = findStartPhase(lines);
  return start && nowMs - Date.parse(start.since.time) < MAX_PHASE_MS ? start.phase : undefined;
}

async function readLog(engine: Engine, { container, details }: ObservedMember): Promise<LogLine[]> {
  const lines: LogLine[] = [];
  // After an explicit start, the older lines belong to an earlier failure, so they are skipped. After automatic
  // restarts, the older lines are kept, because each restart has the same cause.
  const since =
    details?.startedAt && !details.restarts ? { since: Math.floor(Date.parse(details.startedAt) / 1000) } : {};
  for await (const line of engine.logs(container.id, { tail: MAX_LOG_LINES, ...since }))
    if (isEvidenceLine(line.line)) lines.push(line);
  return lines;
}

async function checkFreeSpace(engine: Engine, id: string): Promise<boolean> {
  const { stdout } = await engine.exec(id, { command: ['df', '-Pk', '/data', '/datalog'] });
  const freeKib = Array.from(stdout.toString().matchAll(/\b(\d+) +\d+% /g), ([, kib]) => Number(kib));
  return freeKib.length > 0 && freeKib.every((kib) => kib >= MIN_FREE_KIB);
}
