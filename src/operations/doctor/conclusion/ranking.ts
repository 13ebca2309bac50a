/** Ranks the findings of all checks, and decides which of them follow from others. Pure. */
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import { partsOf, RANKS, type Finding, type Rank, type Significance } from '../finding.js';
import { LOGGED_OUTAGE, type Outage } from './outage.js';

export interface CheckFinding extends Finding {
  readonly id: string;
}

/** A single warning or failure. */
export interface Problem extends Significance {
  readonly check: string;
  readonly rank: Rank;
  readonly cause: string;
  readonly fixes: readonly Suggestion[];
  readonly hasFailed: boolean;
  readonly isExplained: boolean;
  /** Whether the problem can have caused the outage, but nothing shows that it has. */
  readonly isLikely?: boolean;
}

const DATA_CHECKS = ['one-ensemble', 'same-data', 'persistence'];
const SYMPTOM_CHECKS = [
  'pods',
  'containers',
  'log',
  'client-log',
  'writes',
  'elections',
  'catch-up',
  'load',
  'expired-sessions',
];
/** A fault of any member can cause these symptoms on all others. */
const SHARED_SYMPTOMS = ['host-load', 'writes', 'load', 'sync-timeout', 'init-timeout', 'log-symptom'];
/** A single absent member is enough to cause these symptoms on the others. */
const ABSENCE_SYMPTOMS = ['peer-unreachable', 'unresolved-name'];

/** Returns the warnings and failures, the most important first. Only an earlier one can explain a later one. */
export function rankFindings(checks: readonly CheckFinding[], outage: Outage = LOGGED_OUTAGE): Problem[] {
  const sorted = checks.flatMap(listProblems).sort(compareProblems);
  const problems = markExplained(sorted, explains);
  const causes = problems.filter((problem) => !problem.isExplained && causesOutage(problem));
  const faulty = [...outage.unresponsive, ...listServers(causes)];
  if (!outage.exceeds(faulty)) return problems;
  // The other servers could form a quorum, so these faults do not explain why they have none.
  const reaches = ({ server = '' }: Problem, problem: Problem): boolean =>
    !faulty.includes(server) || server === problem.server || ABSENCE_SYMPTOMS.includes(problem.kind ?? '');
  return markExplained(sorted, (cause, problem) => reaches(cause, problem) && explains(cause, problem));
}

const markExplained = (problems: readonly Problem[], test: typeof explains): Problem[] =>
  problems.map((problem, index) => ({
    ...problem,
    isExplained: !problem.isUnreachable && problems.slice(0, index).some((cause) => test(cause, problem)),
  }));

export const listServers = (problems: readonly Problem[]): string[] => problems.flatMap(({ server }) => server ?? []);

export const isCause = ({ rank, isLikely = false }: Problem): boolean =>
  isLikely || (rank !== 'symptom' && rank !== 'hygiene');

/** Returns whether a problem is known to make a server unavailable. */
export function causesOutage(problem: Problem): boolean {
  const names = [problem.check, ...(problem.explains ?? [])];
  return isCause(problem) && (names.includes('quorum') || names.includes('no-response'));
}

const compareProblems = (a: Problem, b: Problem): number =>
  RANKS.indexOf(a.rank) - RANKS.indexOf(b.rank) ||
  Number(a.peers !== undefined) - Number(b.peers !== undefined) ||
  Number(b.hasFailed) - Number(a.hasFailed);

function listProblems(check: CheckFinding): Problem[] {
  return partsOf(check)
    .filter(({ status }) => status === 'fail' || status === 'warn')
    .map(({ status, message, cures, significance }) => ({
      ...significance,
      check: check.id,
      rank: significance?.rank ?? findDefaultRank(check.id, status),
      cause: significance?.cause ?? message,
      fixes: cures,
      hasFailed: status === 'fail',
      isExplained: false,
    }));
}

function findDefaultRank(check: string, status: Finding['status']): Rank {
  if (SYMPTOM_CHECKS.includes(check)) return 'symptom';
  if (status !== 'fail') return 'hygiene';
  return DATA_CHECKS.includes(check) ? 'data' : 'fact';
}

export function explains(cause: Problem, { check, kind, server, peers = [], rank }: Problem): boolean {
  if (rank === 'hygiene' || !cause.explains?.some((name) => name === check || name === kind)) return false;
  if (cause.server === undefined || server === undefined || SHARED_SYMPTOMS.includes(kind ?? check)) return true;
  return cause.server === server || peers.includes(cause.server);
}
