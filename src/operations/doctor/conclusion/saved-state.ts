/** Describes the state that saved logs show, in one sentence. Pure. */
import { pluralize } from '../../../runtime/text/plural.js';
import type { State } from './conclude.js';
import { LOGGED_OUTAGE } from './outage.js';
import type { CheckFinding, Problem } from './ranking.js';
import type { SavedLogs } from '../examine/examine-saved-logs.js';

export function describeSavedState(
  logs: SavedLogs,
  checks: readonly CheckFinding[],
  problems: readonly Problem[],
): State {
  const { servers } = logs;
  const end = `at the end of the ${pluralize(servers.length + logs.clients.length, 'log')}`;
  const report = (state: State['state'], text: string): State => ({
    state,
    summary: `${text} ${end}`,
  });
  const hasFailed = (name: string): boolean =>
    problems.some((problem) => problem.check === 'log' && problem.hasFailed && problem.server === name);
  const down = servers.filter(
    ({ name, analysis: { state } }) => hasFailed(name) || state === 'stopped' || state === 'not-serving',
  );
  const serving = servers.filter((log) => log.analysis.state === 'serving' && !down.includes(log));
  const nameServers = (count: number): string =>
    servers.length === 1
      ? 'the server was'
      : `${count} of ${servers.length} servers ${pluralize(count, 'was', 'were')}`;

  if (down.length > 0)
    return {
      ...report(serving.length > 0 ? 'degraded' : 'down', `${nameServers(down.length)} not serving`),
      outage: { ...LOGGED_OUTAGE, serving: serving.map(({ name }) => name) },
    };
  if (problems.some((problem) => problem.hasFailed)) return report('down', 'a client had no connection');
  // The restart of a member whose log is missing leaves the elections unknown.
  const hasPassed = problems.length === 0 && checks.every(({ id, status }) => status === 'pass' || id === 'elections');
  if (serving.length > 0) return report(hasPassed ? 'healthy' : 'serving', `${nameServers(serving.length)} serving`);
  const isUnrecognised = logs.clients.length === 0 && servers.every(({ author }) => author === 'unknown');
  if (servers.length > 0 && isUnrecognised && problems.length === 0)
    return {
      state: 'unknown',
      summary: `zkd has recognised no line of the ${pluralize(servers.length, 'log')}, so nothing was checked`,
    };
  if (servers.length > 0) return report('unknown', 'no recent line shows whether a server was serving');
  if (hasPassed) return report('healthy', 'the client was connected');
  if (logs.clients.some(({ analysis }) => analysis.unknownExit !== undefined))
    return report('degraded', 'an application had failed');
  if (problems.length === 0) return report('unknown', 'no line shows whether the client was connected');
  return { state: 'degraded', summary: 'a client has logged problems with ZooKeeper' };
}
