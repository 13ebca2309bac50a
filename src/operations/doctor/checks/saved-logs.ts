/** Checks the logs that the user has saved. Pure. */
import { groupServerMessages, type LogGroup } from '../../../servers/server-log/catalog/index.js';
import { joinSavedLogs } from '../ensemble-logs.js';
import type { SavedLog, SavedLogs } from '../examine/examine-saved-logs.js';
import { prefixServerNames, ranked, combineFindings, unknown, warn, type Finding } from '../finding.js';
import { mergeGroups } from '../message-groups.js';
import { asLogged, type TimeFormat } from './age.js';
import { evaluateGroups } from './log-groups.js';
import { checkSavedLog } from './log.js';
import { excuseRestarts, explainTimeouts } from './symptoms.js';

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
      'Check that this is the right log, and save more of it',
    );
  const finding = combineFindings(warnings);
  return { ...finding, message: `if this is the log of a ZooKeeper server, ${finding.message}` };
}
