/** Builds the doctor's report: the conclusion, and the checks without the advice for explained symptoms. Pure. */
import { formatList, pluralize } from '../../runtime/text/plural.js';
import { advice, cmd, uniqueSuggestions, type Suggestion } from '../../runtime/text/suggestion.js';
import { findOutageCauses } from './causes/outage.js';
import { SAVE_LOGS } from './checks/ensemble.js';
import { adaptFixes } from './conclusion/all-servers.js';
import { conclude, MAX_LINES, type Conclusion, type ServerLabel } from './conclusion/conclude.js';
import { addNewData } from './conclusion/new-data.js';
import { describeSavedState } from './conclusion/saved-state.js';
import { describeLiveState } from './conclusion/state.js';
import { measureOutage } from './conclusion/outage.js';
import { addLastOutage, describeLastOutage, suggestTrace } from './conclusion/past-outage.js';
import { isCause, rankFindings, type CheckFinding, type Problem } from './conclusion/ranking.js';
import { withStopBeforeRestore } from './conclusion/stop-applications.js';
import { runChecksWithLogs } from './diagnose.js';
import type { SavedLogs } from './examine/examine-saved-logs.js';
import type { Facts } from './facts.js';
import type { Finding, CheckOutcome } from './finding.js';
import { labelOf } from './members.js';
import { listFailingServices } from './project/check-applications.js';
import { noteEarlierData } from './project/check-earlier-data.js';

export interface CheckResult<Text = Suggestion> extends CheckOutcome<Text> {
  readonly id: string;
}

export interface Report<Text = Suggestion> {
  readonly conclusion: Conclusion<Text>;
  readonly checks: readonly CheckResult<Text>[];
  /** What was left out of saved logs, where to read on, where earlier data may be, and what else to inspect. */
  readonly notes: readonly Text[];
  /** During an outage, the ids of the checks that have found more than explained symptoms and hygiene. */
  readonly urgentChecks: readonly string[] | undefined;
}

const NO_LOGS: SavedLogs = { servers: [], clients: [] };

export function createReport(facts: Facts | undefined, logs = NO_LOGS): Report {
  const causes = facts ? findOutageCauses(facts) : [];
  const checks = runChecksWithLogs(logs, facts).map((check) => withOutageCauses(check, causes));
  const problems = rankFindings(checks, facts && measureOutage(facts));
  const state = facts ? describeLiveState(facts, checks, problems) : describeSavedState(logs, checks, problems);
  const urgent = problems.filter(({ isExplained, rank }) => !isExplained && rank !== 'hygiene');
  const labels = createLabels(facts, logs);
  const present = conclude(state, problems, labels, facts?.servers);
  const end = { isOutage: state.outage !== undefined, hasCause: urgent.some(isCause) };
  const conclusion = facts
    ? addNewData(addReservation(nameServices(present, facts), checks), facts, checks)
    : addLastOutage(present, end, logs, labels);
  const pointers = [
    facts && noteEarlierData(facts),
    facts && describeLastOutage(logs),
    conclusion.state === 'healthy' ? facts && suggestInspectingZnodes(facts) : suggestTrace(logs),
  ];
  const report = {
    conclusion,
    notes: [...(logs.notes ?? []), ...pointers.filter((text) => text !== undefined)],
    checks: checks
      .map((check) => adaptFixes(toResult(check, problems), checks, facts?.servers))
      .map((result) => withStopBeforeRestore(result, facts?.servers)),
    urgentChecks: state.outage ? [...new Set(urgent.map(({ check }) => check))] : undefined,
  };
  if (logs.servers.length === 0) return report;
  return mapAdvice(report, (fixes) => fixes.map((fix) => (fix === SAVE_LOGS ? 'See the check "log"' : fix)));
}

/** Replaces each list of suggestions in a report. */
export function mapAdvice<Text>(report: Report, map: (fixes: readonly Suggestion[]) => readonly Text[]): Report<Text> {
  return {
    ...report,
    conclusion: { ...report.conclusion, nextSteps: map(report.conclusion.nextSteps) },
    notes: map(report.notes),
    checks: report.checks.map((check) => ({ ...check, cures: map(check.cures) })),
  };
}

/** A deleted tree and a lock that is never released stop applications while all servers are healthy. */
function suggestInspectingZnodes({ servers }: Facts): Suggestion {
  const locks = advice`To see who holds a lock, run "${cmd`zkd lock ls`}".`;
  // zkd cannot read the transaction logs of ClickHouse Keeper.
  if (servers.some(({ isKeeper }) => isKeeper)) return locks;
  const history = cmd`zkd znode history / --recursive --since 1h`;
  const reachesFiles = servers.some(({ runtime, runsIn }) => (runtime ?? runsIn) !== undefined);
  const access = reachesFiles ? '' : ' with --exec-via, --kube or --docker';
  return advice`To see who has deleted znodes, run "${history}"${access}. ${locks}`;
}

/** Names all services that fail, because the causes have room for only a few. */
function nameServices(conclusion: Conclusion, facts: Facts): Conclusion {
  const names = listFailingServices(facts).map(({ compose }) => compose.service);
  if (names.length === 0) return conclusion;
  const subject = `The ${pluralize(names.length, 'service')} ${formatList(names)}`;
  return { ...conclusion, summary: `${conclusion.summary}. ${subject} ${pluralize(names.length, 'fails', 'fail')}` };
}

/** Only the user can tell whether an empty tree is a problem, so the check `copies` then passes with a fix. */
function addReservation(conclusion: Conclusion, checks: readonly CheckFinding[]): Conclusion {
  const { summary, causes, evidence, nextSteps } = conclusion;
  const check = checks.find(({ id, status, cures }) => id === 'copies' && status === 'pass' && cures.length > 0);
  if (!check || conclusion.state === 'degraded') return conclusion;
  const fixes = check.cures.map((fix, index) =>
    conclusion.state === 'healthy' && index === 0 ? advice`Nothing, if it is new or unused. ${fix}` : fix,
  );
  const steps = [...nextSteps, ...fixes].slice(0, MAX_LINES - causes.length - evidence.length);
  return { ...conclusion, summary: `${summary}. Note that ${check.message}`, nextSteps: steps };
}

/** The check of the quorum lists the unavailable servers, so their causes become its parts. */
function withOutageCauses(check: CheckFinding, causes: readonly Finding[]): CheckFinding {
  if (check.id !== 'quorum' || causes.length === 0) return check;
  return {
    ...check,
    parts: causes,
    cures: uniqueSuggestions([...causes.flatMap(({ cures }) => cures), ...check.cures]),
  };
}

/** An explained symptom keeps only the fixes that its cause has too. */
function toResult({ id, status, message, cures, groups }: CheckFinding, problems: readonly Problem[]): CheckResult {
  const result = { id, status, message, cures, ...(groups && { groups }) };
  const isSettled = problems.some((problem) => problem.check === id && (problem.isExplained || isCause(problem)));
  if (!isSettled) return result;
  const valid = new Set(problems.flatMap(({ isExplained, fixes }) => (isExplained ? [] : fixes.map(String))));
  return { ...result, cures: cures.filter((fix) => valid.has(String(fix))) };
}

function createLabels(facts: Facts | undefined, logs: SavedLogs): ServerLabel {
  if (!facts && logs.servers.length + logs.clients.length === 1) return () => undefined;
  const labels = new Map(facts?.servers.map((server) => [server.name, labelOf(server)]));
  return (name) => labels.get(name) ?? name;
}
