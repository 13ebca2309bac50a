/** Checks the logs of the servers, and those that the user has saved. Pure. */
import { groupServerMessages, type LogGroup } from '../../../servers/server-log/catalog/index.js';
import {
  DECOMPRESS_LOG,
  quoteLog,
  RECENT_LOG_MS,
  type LogAnalysis,
  type LogFinding,
} from '../../../servers/server-log/index.js';
import { cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { joinLiveLogs, joinSavedLogs } from '../ensemble-logs.js';
import type { Facts } from '../facts.js';
import {
  prefixServerNames,
  ranked,
  fail,
  pass,
  combineFindings,
  unknown,
  unknownBecause,
  warn,
  type Check,
  type Finding,
} from '../finding.js';
import { appliesVariables } from '../suggest-change.js';
import { mergeGroups } from '../message-groups.js';
import type { ServerFacts } from '../server-facts.js';
import { asLogged, relativeTo, type TimeFormat } from './age.js';
import { evaluateGroups } from './log-groups.js';
import { excuseRestarts, explainTimeouts, isOver, relateToPeer, weighLogFinding } from './log-significance.js';
import { dialsItself, explainOwnId } from './own-id.js';
import { IMAGES } from '../../../servers/images/index.js';
import { imageOf } from '../definition/config-source.js';
import type { SavedLog, SavedLogs } from '../examine/examine-saved-logs.js';

export const hasLogged = ({ log }: ServerFacts, kind: LogFinding['kind']): boolean =>
  log?.findings.some((finding) => finding.kind === kind) === true;

/** The doctor's own attempts are at most this old when it reads the log. */
const MAX_REJECTION_AGE_MS = 60_000;

/** Returns whether a server that closes zkd's connections has just logged that it is at its connection limit. */
export const rejectsConnections = ({ log, hasCommitted }: ServerFacts): boolean =>
  !hasCommitted &&
  log?.state !== 'stopped' &&
  log?.state !== 'not-serving' &&
  log?.findings.some(({ kind, ageMs = Infinity }) => kind === 'connection-limit' && ageMs < MAX_REJECTION_AGE_MS) ===
    true;

/** What remains to be seen for some minutes after a server has crashed and restarted. */
const RESTART_SYMPTOMS = ['containers', 'pods', 'elections', 'catch-up', 'expired-sessions', 'log-symptom'] as const;
const NOTHING_FOUND = `no problem was logged in the last ${RECENT_LOG_MS / 60_000} minutes`;

export const checkLog: Check = (facts) => {
  const { history } = joinLiveLogs(facts);
  const results = facts.servers.map((server) => {
    const log = server.log && explainTimeouts(server.log, history);
    const logged = server.log ? excuseRestarts(groupServerMessages(server.log), history) : [];
    const groups = dialsItself(server, facts) ? logged.map(explainOwnId) : logged;
    return { name: server.name, groups, finding: checkServerLog({ ...server, log }, groups, facts) };
  });
  return { ...combineFindings(prefixServerNames(results)), groups: mergeGroups(results) };
};

function checkServerLog(server: ServerFacts, groups: readonly LogGroup[], facts: Facts): Finding {
  if (!server.log) return unknownWithoutLog(server);
  const faults = server.log.findings.filter(({ kind }) => kind !== 'duplicate-id' || !dialsItself(server, facts));
  const fromPatterns = faults.map((logFinding) => evaluateLive(logFinding, server, facts));
  const hasExited = server.log.state === 'stopped' && server.log.findings.some(({ explainsOutage }) => explainsOutage);
  const fromGroups = evaluateGroups(selectUnreported(groups, server.log), hasExited);
  // The fixes of `cluster status` take the other members into account.
  const usesStatusFixes = !server.hasCommitted && facts.statusFixes.length > 0;
  const findings = [
    ...fromPatterns,
    ...fromGroups.map((finding) => (usesStatusFixes ? { ...finding, cures: facts.statusFixes } : finding)),
  ];
  if (findings.length > 0) return combineFindings(findings);
  const seemsHealthy = facts.portDenial ? server.runtime?.state === 'running' : server.hasCommitted;
  return seemsHealthy ? pass(NOTHING_FOUND) : unknown('its log does not show why it is not healthy');
}

function evaluateLive(fault: LogFinding, server: ServerFacts, facts: Facts): Finding {
  const formatTime = relativeTo(server.log?.nowMs ?? NaN);
  if (isOver(fault, server)) {
    const past = describeFault({ ...fault, cause: 'its disk was full, and has free space again' }, [], formatTime);
    return ranked(past, { rank: 'log', isOver: true, explains: RESTART_SYMPTOMS });
  }
  const finding = evaluate(fault, suggestFixes(fault, server, facts), formatTime);
  if (fault.kind === 'connection-limit' && rejectsConnections(server)) return ranked(finding, { explains: ['quorum'] });
  return fault.scope === 'peer' ? relateToPeer(finding, fault, server, facts) : finding;
}

/** Returns the groups that add to the findings. During an outage, most messages are only its consequences. */
function selectUnreported(groups: readonly LogGroup[], { findings }: LogAnalysis): readonly LogGroup[] {
  const outage = findings.find(({ explainsOutage }) => explainsOutage);
  if (!outage) return groups;
  return outage.kind === 'exception' ? groups.filter(({ nature }) => nature === 'cause') : [];
}

function unknownWithoutLog({ unavailable, runsIn }: ServerFacts): Finding {
  const { reason = "requires the server's log", fix } = unavailable.log ?? {};
  if (runsIn !== undefined && unavailable.log) return unknownBecause(unavailable.log);
  if (fix === undefined) return unknown(reason, 'Save the log to a file, and pass it with --log');
  return unknown(reason, `${fix}, or save the log to a file and pass it with --log`);
}

/**
 * Evaluates a saved log, without any other information about its server. `isLauncher` means that the log has no line
 * of the server itself, so a cause in it has kept the server from starting.
 */
export function checkSavedLog(
  analysis: LogAnalysis,
  groups: readonly LogGroup[] = groupServerMessages(analysis),
  isLauncher = false,
  formatTime = asLogged(),
): Finding {
  const { state, findings } = analysis;
  const fromGroups = evaluateGroups(selectUnreported(groups, analysis), isLauncher || state === 'stopped');
  const fromPatterns = findings.map((logFinding) => {
    // At log level WARN, a successful startup cannot be told from a startup that has not failed yet.
    if (state === undefined && logFinding.explainsOutage && logFinding.precedesLastStart)
      return warn(
        `before its last start, ${logFinding.cause}; the log does not show whether it is serving now`,
        logFinding.fix.general,
      );
    return evaluate(logFinding, [logFinding.fix.general], formatTime);
  });
  const evaluated = [...fromPatterns, ...fromGroups];
  const namesCause = groups.some(({ fix, isRecent }) => fix !== undefined && isRecent);
  if (namesCause || findings.some(({ explainsOutage }) => explainsOutage)) return combineFindings(evaluated);
  if (state === 'stopped' || state === 'not-serving') {
    const ending = state === 'stopped' ? 'has exited' : 'is not serving';
    const message = `the server ${ending} at the end of its log`;
    if (findings.length > 0) return combineFindings([warn(message), ...evaluated]);
    const unexplained = warn(`${message}, which does not show why`, 'Check the logs of the other members too');
    return combineFindings([unexplained, ...evaluated]);
  }
  if (evaluated.length > 0) return combineFindings(evaluated);
  if (state === 'serving') return pass(`${NOTHING_FOUND} of the log`);
  const advice = 'Save more of the log, at level INFO, or query the server with --connect';
  if (groups.some(({ isRecent }) => isRecent))
    return unknown('the log has only harmless warnings, but does not show whether the server is serving', advice);
  const last = analysis.entries.at(-1);
  const lastLine = quoteLog(last?.message ?? '', last?.secrets);
  return unknown(
    `the log has no recent warning, but does not show whether the server is serving. It ends with "${lastLine}"`,
    advice,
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
  const logFinding = findOutageFault(server);
  return logFinding && { cause: logFinding.cause, fixes: suggestFixes(logFinding, server, facts) };
}

/** A server that has run out of a resource may still report that it is serving. */
export const findOutageFault = ({ log, hasCommitted }: ServerFacts): LogFinding | undefined =>
  log?.findings.find(({ explainsOutage, scope }) => explainsOutage || (scope === 'fatal' && !hasCommitted));

const evaluate = (fault: LogFinding, fixes: readonly Suggestion[], formatTime: TimeFormat): Finding =>
  ranked(describeFault(fault, fixes, formatTime), weighLogFinding(fault));

function describeFault(
  { cause, explainsOutage, count, ageMs, entry }: LogFinding,
  fixes: readonly Suggestion[],
  formatTime: TimeFormat,
): Finding {
  if (explainsOutage) return fail(cause, ...fixes);
  if (ageMs === undefined) return warn(cause, ...fixes);
  const times = count > 1 ? `${count} times, last ` : '';
  return warn(`${cause} (${times}${formatTime(entry.timeMs)})`, ...fixes);
}

function suggestFixes(
  { fix, explainsOutage }: LogFinding,
  server: ServerFacts,
  { statusFixes, voters }: Facts,
): readonly Suggestion[] {
  const cluster = server.runtime?.ensemble;
  if (cluster === undefined) {
    if (fix.variables && appliesVariables(server)) return [fix.variables];
    return [fix.image && imageOf(server) === IMAGES.official ? fix.image : fix.general];
  }
  // The fixes of `cluster status` take the other members into account.
  if (explainsOutage && statusFixes.length > 0) return statusFixes;
  // With one or two voters, a change causes a short outage, which the user must confirm.
  const consent = voters > 2 ? [] : ['--yes'];
  return [fix.flags ? cmd`zkd cluster up ${cluster} ${fix.flags} ${consent}` : fix.general];
}

export function checkSavedLogs({ servers, utcOffsetMs }: SavedLogs): Finding | undefined {
  const { history } = joinSavedLogs(servers);
  const grouped = servers.map((log) => ({
    ...log,
    analysis: explainTimeouts(log.analysis, history),
    groups: excuseRestarts(groupServerMessages(log.analysis), history),
  }));
  // Next to the log of a server, that of its launcher matters only if it reports a problem.
  const hasServer = servers.some(({ author }) => author === 'server');
  const logs = grouped.filter(({ author, groups }) => !hasServer || author !== 'launcher' || groups.length > 0);
  if (logs.length === 0) return undefined;
  const results = logs.map((log) => ({ name: log.name, finding: checkSource(log, log.groups, asLogged(utcOffsetMs)) }));
  return { ...combineFindings(prefixServerNames(results)), groups: mergeGroups(logs) };
}

function checkSource(log: SavedLog, groups: readonly LogGroup[], formatTime: TimeFormat): Finding {
  const { analysis, memberIds, author } = log;
  if (author === 'unknown') return checkUnknownSource(log, groups);
  const finding = checkSavedLog(analysis, groups, author === 'launcher', formatTime);
  if (memberIds.length <= 1 || finding.status !== 'pass') return finding;
  return unknown(
    `the log mixes lines from servers with the ids ${memberIds.join(', ')}, so one server may hide the fault of another`,
    'Save one file for each server, or use "kubectl logs --prefix"',
  );
}

/** Checks a log that any program may have written, so the result is at most a warning. */
function checkUnknownSource({ analysis }: SavedLog, groups: readonly LogGroup[]): Finding {
  const known = analysis.findings.filter(({ kind }) => kind !== 'exception');
  const findings = [
    ...known.map(({ cause, fix }) => ranked(warn(cause, fix.general), { rank: 'log' })),
    ...evaluateGroups(groups),
  ];
  const warnings = findings.filter(({ status }) => status === 'warn');
  if (warnings.length === 0)
    return unknown(
      'nothing can be concluded, because no line shows that the log is from ZooKeeper or from one of its clients',
      DECOMPRESS_LOG,
      'Otherwise, check that this is the right log, and save more of it',
    );
  const finding = combineFindings(warnings);
  return { ...finding, message: `if this is the log of a ZooKeeper server, ${finding.message}` };
}
