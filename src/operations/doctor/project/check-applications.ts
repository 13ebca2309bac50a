/** Reports the services of a compose project that fail because of ZooKeeper. Pure. */
import { formatCount } from '../../../runtime/text/plural.js';
import { advice, type Suggestion } from '../../../runtime/text/suggestion.js';
import { composeCommand, Unavailable } from '../../../servers/access/index.js';
import { reportsLostData } from '../../../servers/client-log/index.js';
import { evaluateProblems, listLiveLogs, CORRECT_FATAL_ERROR } from '../checks/client-logs.js';
import { hasLogged } from '../checks/log.js';
import type { Facts } from '../facts.js';
import { combineFindings, pass, ranked, unknown, warn, type Finding, type OptionalCheck } from '../finding.js';
import { hasQuorum } from '../members.js';
import { listProjectClients } from './clients.js';
import { explainClaim } from './explain-claim.js';
import { findLastingFailure, isStillConnecting, type FailingClient } from './lasting-failures.js';
import { addSpecificCauses } from './specific-causes.js';
import { explainWrongAddress } from './wrong-address.js';

const UNCHECKED = "zkd does not check the applications themselves, such as Kafka's partitions or Solr's replicas";

export const checkApplications: OptionalCheck = (facts) => {
  const { containers = [], error } = facts.project ?? {};
  if (error !== undefined) return unknown(`the other containers of the project cannot be read: ${error}`);
  if (containers.length === 0) return undefined;
  const failures = listFailingServices(facts).map((client) => reportFailure(client, facts));
  const unread = containers.flatMap(({ runtime, log }) =>
    log instanceof Unavailable ? unknown(`${runtime.name}: ${log.reason}`, ...(log.fix ? [log.fix] : [])) : [],
  );
  const undecided = listProjectClients(facts)
    .filter((client) => isStillConnecting(client, facts) && !findLastingFailure(client, facts))
    .map(({ runtime }) =>
      unknown(`${runtime.name} has not logged a connection yet`, 'Run the doctor again in a minute'),
    );
  const findings = [...failures, ...unread, ...undecided];
  if (findings.length > 0)
    return { ...combineFindings(findings), message: findings.map(({ message }) => message).join('; ') };
  const logs = `the recent logs of ${formatCount(containers.length, 'other container')}`;
  return pass(`${logs} show no lasting failure to use ZooKeeper. ${UNCHECKED}`);
};

/** Returns one failing container of each service. */
export function listFailingServices(facts: Facts): FailingClient[] {
  const failing = listProjectClients(facts).flatMap((client) => {
    const failure = findLastingFailure(client, facts);
    if (!failure) return [];
    const problems = addSpecificCauses(failure, client, facts);
    return { ...client, condition: failure.condition, lasting: failure.problems, problems };
  });
  return [...new Map(failing.map((client) => [client.compose.service, client])).values()];
}

function reportFailure(client: FailingClient, facts: Facts): Finding {
  const { compose, analysis, condition, lasting, problems } = client;
  // The client may have overcome its failures to connect, without logging that.
  const exit = condition === 'has exited' && !lasting.some(reportsLostData) ? analysis.lastError : undefined;
  const state = `the service ${compose.service} ${condition}${exit === undefined ? '' : ` with "${exit}"`}`;
  if (problems.length === 0) return ranked(warn(state, CORRECT_FATAL_ERROR), { rank: 'fact' });
  const subject = exit === undefined ? state : `${state}. Before that`;
  const attempt = lasting.find(({ row }) => row.scope === 'connection');
  const mistake = attempt && explainWrongAddress(client, facts);
  if (mistake) return ranked(warn(`${subject}: ${mistake.cause} ("${attempt.quote}")`, mistake.fix), { rank: 'fact' });
  const [claim] = (lasting.length > 0 ? problems : []).flatMap((problem) => facts.claims?.get(problem) ?? []);
  const checked = claim && explainClaim(claim, client, facts);
  if (checked) return ranked(warn(`${subject}: ${checked.cause}`, ...checked.fixes), { rank: 'fact' });
  const log = { name: compose.service, analysis, hasTimeZone: true };
  const { message, cures, significance } = evaluateProblems(problems, log, listLiveLogs(facts));
  const fixes = exit === undefined ? cures : addOwnError(cures, client, facts);
  const finding = warn(`${subject}: ${message}`, ...fixes, ...suggestStart(client, facts));
  return ranked(finding, { ...significance, rank: 'fact', cause: `${subject}: ${significance?.cause}` });
}

/** Decides how much the problems with ZooKeeper have to do with the error with which a service has exited. */
function addOwnError(
  fixes: readonly Suggestion[],
  { lasting, problems }: FailingClient,
  facts: Facts,
): readonly Suggestion[] {
  if (hasQuorum(facts) && problems.every(({ row }) => row.nature !== 'cause')) return [CORRECT_FATAL_ERROR];
  if (lasting.length > 0) return fixes;
  // The service has survived a failed request, but it may have waited for a connection until it gave up.
  const hasSurvived = problems.every(({ row }) => row.scope === 'request');
  return hasSurvived ? [CORRECT_FATAL_ERROR, ...fixes] : [...fixes, CORRECT_FATAL_ERROR];
}

function suggestStart({ compose, condition, problems }: FailingClient, facts: Facts): Suggestion[] {
  const refusesClients = facts.servers.some((server) => hasLogged(server, 'client-ahead'));
  // An application that starts with the wrong data can delete its own.
  if (condition === 'keeps restarting' || problems.some(reportsLostData) || refusesClients) return [];
  const start = composeCommand(compose, 'restart', compose.service);
  if (condition === 'is disconnected') return [advice`If it does not connect again by itself: ${start}`];
  return [advice`Then start it again: ${start}`];
}
