/** Finds the best explanation for each server that is unavailable. Pure. */
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import { receivesNoVotes } from '../../../servers/server-log/elections/index.js';
import { keepsCrashing, withLastLines } from '../checks/crashes.js';
import { explainClosedPort, SAVE_LOGS } from '../checks/ensemble.js';
import { explainOutage, findOutageFault, type Explanation } from '../checks/log.js';
import { CHECK_NETWORK } from '../checks/log-significance.js';
import { explainMemoryKill, suggestMoreResources } from '../checks/machine.js';
import { explainPodOutage } from '../checks/pods.js';
import { adviseLaterStart, KEEP_EMPTY_STOPPED, listInStartOrder, mustStayStopped } from '../checks/safe-start.js';
import type { Facts } from '../facts.js';
import { fail, OUTAGE_SYMPTOMS, ranked, STALL_SYMPTOMS, type Finding, type Significance } from '../finding.js';
import { findActualId, hasQuorum, isAvailable, isResponding } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { suggestProtectingSurvivor } from '../unreachable.js';
import { explainMovedAddresses, explainUnreachablePort } from './addresses.js';
import { explainConfiguration } from './configuration.js';
import {
  explainDisconnection,
  explainIntervention,
  explainRefusedStart,
  explainSuspension,
  suggestStartUnlessRecreated,
} from './container.js';
import { explainCopiedList } from './copied-list.js';
import { explainFailedLogin, explainUnreachableMachine, warnAboutReturn } from './machines.js';
import { listContainerObstacles, listObstacles, suggestOwnership } from './obstacles.js';
import { hasNoProcess, reportStoppedProcess } from './stopped-process.js';
import { explainWrongFolder } from './storage.js';

const FACT: Significance = { rank: 'fact', explains: [...OUTAGE_SYMPTOMS, 'memory'] };
const LOGGED: Significance = { rank: 'log', explains: [...OUTAGE_SYMPTOMS, 'memory', 'disk'] };

const report = (explanation: Explanation | undefined, significance: Significance): Finding | undefined =>
  explanation && ranked(fail(explanation.cause, ...explanation.fixes), significance);

export function findOutageCauses(facts: Facts): Finding[] {
  if (facts.portDenial || facts.servers.every(isAvailable)) return [];
  return listInStartOrder(facts).flatMap((server) => {
    // A server that works can still keep another one out.
    const finding = isAvailable(server) ? reportConfiguration(server, facts) : explainServer(server, facts);
    if (!finding) return [];
    // The fixes of `cluster status` take the other members into account.
    const fixes = facts.statusFixes.length > 0 ? facts.statusFixes : finding.cures;
    return ranked({ ...finding, cures: fixes }, { server: server.name });
  });
}

function explainServer(server: ServerFacts, facts: Facts): Finding {
  return (
    report(explainUnreachableMachine(server, facts), { ...FACT, isUnreachable: true, namesServers: true }) ??
    report(explainEmptyServer(server, facts), FACT) ??
    report(withStart(explainRefusedStart(server), server, facts), FACT) ??
    report(explainIntervention(server, facts), { ...FACT, namesServers: true }) ??
    report(explainDisconnection(server, facts), FACT) ??
    report(explainSuspension(server), FACT) ??
    report(withStart(explainMemoryKill(server, facts), server, facts), FACT) ??
    report(explainWrongFolder(server), FACT) ??
    report(explainUnreachablePort(server), FACT) ??
    report(explainMovedAddresses(server, facts), { ...FACT, namesServers: true }) ??
    reportConfiguration(server, facts) ??
    report(explainPodOutage(server, facts), FACT) ??
    report(explainFatalFault(server, facts), LOGGED) ??
    reportStoppedProcess(server, facts) ??
    report(server.listensOnLoopback ? explainClosedPort(server) : undefined, FACT) ??
    reportIsolation(server, facts) ??
    describeSymptom(server, facts)
  );
}

const reportConfiguration = (server: ServerFacts, facts: Facts): Finding | undefined =>
  report(explainCopiedList(server, facts), { ...FACT, namesServers: true }) ??
  report(explainConfiguration(server, facts), FACT);

/** A fault in the log is still named, because a new ensemble may fail at its first start. */
function explainEmptyServer(server: ServerFacts, facts: Facts): Explanation | undefined {
  const { runtime } = server;
  const isStopped = runtime?.container ? runtime.state !== 'running' : hasNoProcess(server);
  if (!isStopped || !mustStayStopped(server, facts)) return undefined;
  const cause = 'its process is not running, and it has no data';
  const logged = explainOutage(server, facts);
  if (!logged) return { cause, fixes: [KEEP_EMPTY_STOPPED] };
  return { cause: `${cause}; ${logged.cause}`, fixes: [KEEP_EMPTY_STOPPED, ...logged.fixes] };
}

/** Adds the start of a server to its repair, and before that the fixes for whatever else would prevent it. */
function withStart(explanation: Explanation | undefined, server: ServerFacts, facts: Facts): Explanation | undefined {
  if (!explanation) return undefined;
  const logged = findOutageFault(server)?.kind;
  const all = hasNoProcess(server) ? listObstacles(server) : listContainerObstacles(server);
  const obstacles = all.filter(({ kind }) => !kind || kind !== logged);
  const delay = adviseLaterStart(server, facts);
  const start = delay === undefined ? suggestStartUnlessRecreated(explanation.fixes, server) : [delay];
  return {
    cause: [explanation, ...obstacles].map(({ cause }) => cause).join(', and '),
    fixes: [...explanation.fixes, ...obstacles.map(({ fix }) => fix), ...start],
  };
}

function explainFatalFault(server: ServerFacts, facts: Facts): Explanation | undefined {
  const fault = findOutageFault(server);
  if (fault?.scope !== 'fatal' || fault.kind === 'exception') return undefined;
  // A server with damaged data would only crash again.
  if (fault.remedy?.action === 'rebuild') return explainOutage(server, facts);
  // A start script, which logs no exception, may be denied access to any path.
  const isDataDenied = fault.kind === 'permissions' && fault.entry.exceptions.length > 0;
  const ownership = isDataDenied ? suggestOwnership(server) : undefined;
  if (ownership) return withStart({ cause: fault.cause, fixes: ownership }, server, facts);
  const fix = suggestMoreResources(server, fault.kind);
  return withStart(
    fix === undefined ? explainOutage(server, facts) : { cause: fault.cause, fixes: [fix] },
    server,
    facts,
  );
}

function reportIsolation(server: ServerFacts, { servers }: Facts): Finding | undefined {
  const id = findActualId(server);
  const peers = servers
    .filter((other) => other !== server && other.isVoter && isResponding(other))
    .map(({ name }) => name);
  if (!server.isLooking || !server.log || id === undefined || peers.length === 0) return undefined;
  if (findOutageFault(server) || !receivesNoVotes(server.log, id)) return undefined;
  const cause = 'it receives no votes from the members that are running, so the network between them drops packets';
  return ranked(fail(cause, CHECK_NETWORK), {
    rank: 'log',
    kind: 'no-response',
    peers,
    explains: [...STALL_SYMPTOMS, 'peer-unreachable'],
  });
}

function describeSymptom(server: ServerFacts, facts: Facts): Finding {
  const { cause, fixes } = explainClosedPort(server) ??
    explainFailedLogin(server) ?? {
      cause: describeFailure(server, facts),
      fixes: suggestInspection(server, facts),
    };
  const finding = fail(cause, ...fixes);
  if (isResponding(server)) {
    // Without a quorum, an intact server waits for the others.
    const peers = hasQuorum(facts) ? [] : facts.servers.map(({ name }) => name);
    return ranked(finding, { rank: 'symptom', kind: 'no-response', peers });
  }
  const isDiagnosed =
    server.causeKind !== undefined || (facts.statusFixes.length > 0 && !server.hasTimedOut && !server.runtime);
  return ranked(
    finding,
    isDiagnosed ? FACT : { rank: 'symptom', kind: 'no-response', explains: ['quorum', 'peer-unreachable'] },
  );
}

function describeFailure(server: ServerFacts, facts: Facts): string {
  const { runtime, cause = 'no write succeeds' } = server;
  const hasExited = runtime?.state === 'stopped' && runtime.exitCode !== undefined;
  const crash = keepsCrashing(server, facts) ? 'it keeps crashing' : undefined;
  const exit = hasExited ? `it exited with code ${runtime.exitCode}` : crash;
  const fault = findOutageFault(server);
  if (fault) return `${exit ?? cause}, and ${fault.cause}`;
  return exit === undefined ? cause : withLastLines(exit, server);
}

function suggestStart(facts: Facts): string {
  const start = 'start the server if it was stopped or removed';
  if (facts.voters <= 1) return `Check the address, and ${start}`;
  if (hasQuorum(facts)) return `Check the address. ${warnAboutReturn(facts)}. Otherwise, ${start}`;
  return 'Check the address, and start the server if it still has its data. Empty servers can elect each other, and discard all data';
}

function suggestInspection(server: ServerFacts, facts: Facts): Suggestion[] {
  if (server.runtime) return [server.runtime.logCommand];
  const isRunning = isResponding(server) || server.processFacts?.process !== undefined;
  const steps = isRunning ? suggestProtectingSurvivor(server, facts) : [suggestStart(facts)];
  return server.log ? steps : [...steps, SAVE_LOGS];
}
