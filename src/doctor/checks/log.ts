/** Checks the logs of the servers. Pure. */
import { RECENT_LOG_MS, type LogAnalysis, type LogFinding } from '../../server-log/index.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import type { Facts } from '../facts.js';
import {
  checkEachServer,
  fail,
  pass,
  appliesVariables,
  combineFindings,
  unknown,
  unknownBecause,
  warn,
  type Finding,
} from '../finding.js';
import type { ServerFacts } from '../server-facts.js';

const hasLogged = ({ log }: ServerFacts, kind: LogFinding['kind']): boolean =>
  log?.findings.some((finding) => finding.kind === kind) === true;

export const reportsFullDisk = (server: ServerFacts): boolean => hasLogged(server, 'disk-full');
export const reportsFullHeap = (server: ServerFacts): boolean => hasLogged(server, 'heap-full');

const NOTHING_FOUND = `no known problem was logged in the last ${RECENT_LOG_MS / 60_000} minutes`;

export const checkLog = checkEachServer((server, facts) => {
  if (!server.log) return unknownWithoutLog(server);
  const findings = server.log.findings.map((logFinding) =>
    evaluate(logFinding, suggestFixes(logFinding, server, facts)),
  );
  if (findings.length > 0) return combineFindings(findings);
  const seemsHealthy = facts.portDenial ? server.runtime?.state === 'running' : server.hasCommitted;
  return seemsHealthy ? pass(NOTHING_FOUND) : unknown('its log does not show why it is not healthy');
});

function unknownWithoutLog({ unavailable, runsIn }: ServerFacts): Finding {
  const { reason = "requires the server's log", fix } = unavailable.log ?? {};
  if (runsIn !== undefined && unavailable.log) return unknownBecause(unavailable.log);
  if (fix === undefined) return unknown(reason, 'Save the log to a file, and pass it with --log');
  return unknown(reason, `${fix}, or save the log to a file and pass it with --log`);
}

/** Evaluates a saved log, without any other information about its server. */
export function checkSavedLog({ state, findings }: LogAnalysis): Finding {
  const evaluated = findings.map((logFinding) => {
    // At log level WARN, a successful startup cannot be told from a startup that has not failed yet.
    if (state === undefined && logFinding.explainsOutage && logFinding.precedesLastStart)
      return warn(
        `before its last start, ${logFinding.cause}; the log does not show whether it is serving now`,
        logFinding.fix.general,
      );
    return evaluate(logFinding, [logFinding.fix.general]);
  });
  if (findings.some(({ explainsOutage }) => explainsOutage)) return combineFindings(evaluated);
  if (state === 'stopped' || state === 'not-serving') {
    const ending = state === 'stopped' ? 'has exited' : 'is not serving';
    const message = `the server ${ending} at the end of its log, which does not show why`;
    return combineFindings([warn(message, 'Check the logs of the other members too'), ...evaluated]);
  }
  if (evaluated.length > 0) return combineFindings(evaluated);
  if (state === 'serving') return pass(`${NOTHING_FOUND} of the log`);
  return unknown(
    'the log has no known problem, but does not show whether the server is serving',
    'Save more of the log, at level INFO, or query the server with --connect',
  );
}

export interface Explanation {
  readonly cause: string;
  readonly fixes: readonly Suggestion[];
}

/**
 * Returns why a server does not serve requests, and how to fix that. Returns undefined if its log does not show a
 * reason.
 */
export function explainOutage(server: ServerFacts, facts: Facts): Explanation | undefined {
  // A server that has run out of a resource may still report that it is serving.
  const logFinding = server.log?.findings.find(
    ({ explainsOutage, scope }) => explainsOutage || (scope === 'fatal' && !server.hasCommitted),
  );
  return logFinding && { cause: logFinding.cause, fixes: suggestFixes(logFinding, server, facts) };
}

function evaluate({ cause, explainsOutage, count, ageMs }: LogFinding, fixes: readonly Suggestion[]): Finding {
  if (explainsOutage) return fail(cause, ...fixes);
  if (ageMs === undefined) return warn(cause, ...fixes);
  const times = count > 1 ? `${count} times, last ` : '';
  // The age is rounded up, so that it is never "0s".
  const age = formatDurationMs(1000 * Math.max(Math.ceil(ageMs / 1000), 1));
  return warn(`${cause} (${times}${age} ago)`, ...fixes);
}

function suggestFixes(
  { fix, explainsOutage }: LogFinding,
  server: ServerFacts,
  { statusFixes, voters }: Facts,
): readonly Suggestion[] {
  const cluster = server.runtime?.ensemble;
  if (cluster === undefined)
    return [fix.image !== undefined && appliesVariables(server, fix.image) ? fix.image : fix.general];
  // The fixes of `cluster status` take the other members into account.
  if (explainsOutage && statusFixes.length > 0) return statusFixes;
  // With one or two voters, a change causes a short outage, which the user must confirm.
  const consent = voters > 2 ? [] : ['--yes'];
  return [fix.flags ? cmd`zkd cluster up ${cluster} ${fix.flags} ${consent}` : fix.general];
}
