/**
 * Selects the problems that the conclusion may name. During an outage, every current failure on an affected server is a
 * candidate, unless it is known to be unable to stop that server. Pure.
 */
import { replacesData, suggestsCommand, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { Outage } from './outage.js';
import { causesOutage, explains, isCause, listServers, type Problem } from './ranking.js';
import type { FindingName } from '../ids.js';

const UNABLE_TO_STOP: readonly FindingName[] = [
  // These only show that a server has failed.
  'quorum',
  'pods',
  'containers',
  'writes',
  'exception',
  // These harm only clients.
  'connections',
  'counters',
  'client-log',
  'applications',
  'client-ahead',
  'client-tls',
  'connection-limit',
  'request-too-large',
  'authentication',
  'quota',
];
/** The arguments of the commands that delete data, replace it or set it aside. */
const REMOVALS = ['rm', 'mv', 'delete', 'prune', 'rescue', 'restore', '--rebuild', '--accept-data-loss'];

/** Returns the problems to name, the most important first. */
export function selectRelevant(problems: readonly Problem[], outage: Outage | undefined): Problem[] {
  const open = problems.filter(isOpen);
  const candidates = outage ? leadWithUnreachable(listCandidates(problems, outage), outage) : [];
  if (candidates.length > 0) return candidates;
  return open.some(isCause) ? open.filter(isCause) : open;
}

const isOpen = ({ isExplained, isOver, rank }: Problem): boolean => !isExplained && !isOver && rank !== 'hygiene';

function listCandidates(problems: readonly Problem[], outage: Outage): Problem[] {
  const open = problems.filter(isOpen);
  const certain = open.filter((problem) => problem.rank === 'data' || causesOutage(problem));
  const symptoms = open.filter((problem) => problem.check === 'quorum' && !isCause(problem));
  // A warning is blamed only for a timeout that has no certain cause.
  const stalled = outage.stalled.filter((server) => !listServers(certain).includes(server));
  const failures = problems.filter((problem) => mayStopServer(problem, outage) || mayStallServer(problem, stalled));
  const likely = open
    .filter((problem) => !certain.includes(problem) && canStopServers(problem))
    // A warning stands in for the failure that it explains, as a slow disk does for a timeout.
    .filter((problem) => failures.some((failure) => failure === problem || explains(problem, failure)))
    .filter(({ server }) => server !== undefined || symptoms.length > 0)
    .map(asLikely);
  const evidence = symptoms.filter((symptom) => !likely.some((cause) => accountsFor(cause, symptom, outage)));
  return [...certain, ...likely, ...evidence];
}

const canStopServers = ({ check, kind }: Problem): boolean =>
  !UNABLE_TO_STOP.some((name) => name === check || name === kind);

function mayStopServer(problem: Problem, { serving, exited }: Outage): boolean {
  const { hasFailed, rank, server = '' } = problem;
  // A start script that fails logs no exit, so its error is only a warning.
  const isCurrent = hasFailed || rank === 'fact' || (rank === 'log' && exited.includes(server));
  return isCurrent && !serving.includes(server) && canStopServers(problem);
}

/** Even a warning can produce a timeout, if it is known to delay the writes. */
const mayStallServer = (problem: Problem, stalled: readonly string[]): boolean =>
  isOpen(problem) && stalled.includes(problem.server ?? '') && problem.explains?.includes('writes') === true;

function accountsFor({ server }: Problem, symptom: Problem, { unresponsive }: Outage): boolean {
  if (server === undefined || server === symptom.server) return true;
  // If an unresponsive server could explain why the others wait, the ranking would have done so.
  return !unresponsive.includes(server) && symptom.peers?.includes(server) === true;
}

const removesData = (fix: Suggestion): boolean =>
  replacesData(fix) || REMOVALS.some((word) => suggestsCommand(fix, word));

function asLikely(problem: Problem): Problem {
  const removal = problem.fixes.findIndex(removesData);
  if (removal < 0) return { ...problem, isLikely: true };
  const confirm = "Confirm the likely cause in the server's log, and keep all of its files until then";
  return { ...problem, isLikely: true, fixes: [...problem.fixes.slice(0, removal), confirm] };
}

/** Without a quorum, an unreachable machine may have the only copy of the last writes. */
function leadWithUnreachable(candidates: readonly Problem[], outage: Outage): Problem[] {
  const unreachable = candidates.filter(({ isUnreachable }) => isUnreachable);
  const others = candidates.filter(({ isUnreachable }) => !isUnreachable);
  if (unreachable.length === 0 || outage.serving.length > 0) return [...candidates];
  // Another step, such as the start of an empty server, could undo a recovery.
  const needsRecovery = unreachable.some(({ fixes }) => fixes.length > 1) || !outage.exceeds(listServers(unreachable));
  return needsRecovery ? unreachable : [...unreachable, ...others];
}
