/** Ranks the findings of all checks, and decides which of them follow from others. Pure. */
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import { partsOf, RANKS, type Finding, type Rank, type Significance } from '../finding.js';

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

/** Returns the warnings and failures, the most important first. Only an earlier one can explain a later one. */
export function rankFindings(checks: readonly CheckFinding[]): Problem[] {
  const problems = checks.flatMap(listProblems).sort(compareProblems);
  return problems.map((problem, index) => ({
    ...problem,
    isExplained: problems.slice(0, index).some((cause) => explains(cause, problem)),
  }));
}

export const isCause = ({ rank }: Problem): boolean => rank !== 'symptom' && rank !== 'hygiene';

export const causesOutage = (problem: Problem): boolean =>
  problem.explains?.some((name) => name === 'quorum' || name === 'no-response') === true;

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

function explains(cause: Problem, { check, kind, server, peers = [], rank }: Problem): boolean {
  if (rank === 'hygiene' || !cause.explains?.some((name) => name === check || name === kind)) return false;
  if (cause.server === undefined || server === undefined || SHARED_SYMPTOMS.includes(kind ?? check)) return true;
  return cause.server === server || peers.includes(cause.server);
}
