/**
 * Finds the causes behind the failure of a service. A client often logs a cause once, and then only its consequences,
 * so a cause may be older than the failure that lasts. Pure.
 */
import {
  bySpecificity,
  endsConnection,
  isAboutAuthentication,
  isOverBefore,
  MAX_RETRY_PAUSE_MS,
  START_TOLERANCE_MS,
  type ClientProblem,
} from '../../../servers/client-log/index.js';
import { RECENT_LOG_MS } from '../../../servers/server-log/index.js';
import type { Facts } from '../facts.js';
import { listConnects, type ProjectClient } from './clients.js';
import type { LastingFailure } from './lasting-failures.js';

/** Returns the lasting problems with their causes, in the order in which the check of a saved log reports them. */
export function addSpecificCauses(failure: LastingFailure, client: ProjectClient, facts: Facts): ClientProblem[] {
  const { analysis, start } = client;
  const isRepeated = ({ row }: ClientProblem): boolean =>
    analysis.problems.some((problem) => problem.row.family === row.family);
  const logged = [...(start?.problems ?? []).filter((problem) => !isRepeated(problem)), ...analysis.problems];
  const isRelevant = (problem: ClientProblem): boolean =>
    failure.problems.includes(problem) ||
    (isMoreSpecific(problem, failure) && !isRuledOut(problem, failure, client, facts));
  const relevant = logged.filter(isRelevant);
  return relevant.length > 0 ? relevant.toSorted(bySpecificity) : [...failure.problems];
}

function isMoreSpecific(problem: ClientProblem, { problems }: LastingFailure): boolean {
  if (problem.row.nature === 'cause') return true;
  // A client that could not authenticate is denied later.
  if (isAboutAuthentication(problem)) return problems.length > 0;
  return problems.length > 0 && problems.every((lasting) => bySpecificity(problem, lasting) < 0);
}

function isRuledOut(problem: ClientProblem, failure: LastingFailure, client: ProjectClient, facts: Facts): boolean {
  if (facts.claims?.get(problem)?.state === 'restored' || !isRecent(problem, failure, client)) return true;
  const isDisconnected = failure.condition === 'is disconnected';
  if (problem.row.scope === 'request') return isDisconnected && !endsConnection(problem.row);
  // A client connects although it cannot authenticate.
  const mayBeDenied = !isDisconnected || failure.problems.some(isAboutAuthentication);
  if (isAboutAuthentication(problem) && mayBeDenied) return false;
  if (isBeforeFirstSession(problem, client) && hasConnectedSince(problem, failure, client)) return true;
  if (failure.problems.length > 0) return failure.problems.every((lasting) => isOverBefore(problem, lasting.first));
  return isOverBefore(problem, { timeMs: client.runtime.container?.finishedAtMs ?? NaN });
}

/** Returns whether a problem is from the run that has failed, and from the period that a saved log would cover. */
function isRecent({ last }: ClientProblem, { problems }: LastingFailure, { runtime }: ProjectClient): boolean {
  const { startedAtMs = NaN, finishedAtMs = NaN } = runtime.container ?? {};
  const failedAtMs = problems.length > 0 ? Math.max(...problems.map((lasting) => lasting.last.timeMs)) : finishedAtMs;
  // The engine does not record when an earlier run has started.
  const hasFailedInEarlierRun = failedAtMs < startedAtMs;
  const runStartMs = hasFailedInEarlierRun ? failedAtMs - MAX_RETRY_PAUSE_MS : startedAtMs - START_TOLERANCE_MS;
  return last.timeMs >= Math.max(runStartMs, failedAtMs - RECENT_LOG_MS);
}

const isBeforeFirstSession = ({ session, last }: ClientProblem, client: ProjectClient): boolean =>
  session === undefined && !listConnects(client).some(({ entry }) => entry.timeMs < last.timeMs);

/** The lines between the start of a log and its end may not have been read, but a session id shows a connection. */
function hasConnectedSince(problem: ClientProblem, { problems }: LastingFailure, client: ProjectClient): boolean {
  if (problem.recovery || problems.some(({ session }) => session !== undefined)) return true;
  return listConnects(client).some(({ entry }) => entry.timeMs > problem.last.timeMs);
}
