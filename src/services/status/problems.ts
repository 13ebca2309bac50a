/** Lists what makes the status of a registry fail, each with the command that repairs it. Pure. */
import { describeState, hasLostNetwork, isUp } from '../../engine/index.js';
import { advice, cmd, type Advice, type Suggestion } from '../../runtime/text/suggestion.js';
import { removalCommand } from '../balancer/index.js';
import type { TargetStatus } from '../configuration/index.js';
import { DEFAULT_ROOT, describeLostNetwork, startAgentCommand } from '../registry/index.js';
import { isBeingReplaced } from '../serving/index.js';
import type { BalancerFacts } from './balancers.js';
import type { FileFacts } from './files.js';
import { hasUserRules, type RegistryFacts } from './read-registry.js';
import type { DescribedReplica } from './replicas.js';
import type { AgentStatus, ServiceProblem, ServicesStatus } from './status.js';

export interface ServiceFacts {
  readonly name: string;
  readonly replicas: readonly DescribedReplica[];
  readonly files: FileFacts;
  readonly balancers: readonly BalancerFacts[];
}

interface Findings extends RegistryFacts {
  readonly services: readonly ServiceFacts[];
  readonly agent: AgentStatus;
  /** A message for each record of a delivery that a newer zkd has written. */
  readonly newerDeliveries: readonly string[];
}

type Fault = Pick<ServiceProblem, 'message' | 'fix'>;

const LOG_IN = 'Set ZKD_AUTH or ZKD_AUTH_FILE to a user who may read it';
const MAX_NAMES = 3;

/** Returns the status for services that could not be checked at all. */
export function unknownStatus(cause: string, fix: Suggestion | null = null): ServicesStatus {
  return { services: null, agents: null, problems: [unknown(`The services could not be checked: ${cause}`, fix)] };
}

export function listProblems(findings: Findings): ServiceProblem[] {
  const { denied, newerDeliveries, services } = findings;
  const problems = [
    ...denied.map((path) => unknown(`"${path}" could not be checked: its ACL denies access`, LOG_IN)),
    ...(services.length > 0 ? newerDeliveries : []).map((message) => unknown(message, 'Upgrade zkd')),
    ...checkAgent(findings),
    ...services.flatMap((service) => checkService(service, findings)),
  ];
  // A container with several ports belongs to several services.
  const distinct = Map.groupBy(problems, ({ message }) => message);
  return Array.from(distinct.values(), ([first]) => first).filter((problem) => problem !== undefined);
}

const unknown = (message: string, fix: Suggestion | null): ServiceProblem => ({
  kind: 'unknown',
  service: null,
  message,
  fix,
});

function formatNames(names: readonly string[]): string {
  const named = names.slice(0, MAX_NAMES).join(', ');
  return names.length > MAX_NAMES ? `${named} and ${names.length - MAX_NAMES} more` : named;
}

/** Returns the flags that select the registry, apart from its ensemble. */
function registryFlags({ root, connect }: RegistryFacts, rootFlag = '--root'): string[] {
  return [...(root === DEFAULT_ROOT ? [] : [rootFlag, root]), ...(connect === undefined ? [] : ['--connect', connect])];
}

function suggestAgent({ agentView, view, identity, session, replicas, root, connect }: RegistryFacts): Advice {
  const waiting = replicas.filter(({ container, missing }) => isUp(container) && missing.length > 0);
  return startAgentCommand(agentView.agent, {
    root,
    chroot: session.chroot,
    cluster: identity.cluster,
    containers: view.containers,
    unregistered: waiting.map(({ container }) => container),
    targetFlags: connect === undefined ? [] : ['--connect', connect],
  });
}

function checkAgent(findings: Findings): ServiceProblem[] {
  const { agent, services } = findings;
  if (!agent.needed || agent.state === 'running') return [];
  if (agent.state === 'unknown') return [unknown('The agent could not be checked: an ACL denies access', LOG_IN)];
  const message = `No agent is running for ${formatNames(services.map(({ name }) => name))}`;
  return [{ kind: 'agent', service: null, message, fix: suggestAgent(findings) }];
}

function checkService(service: ServiceFacts, findings: Findings): ServiceProblem[] {
  const as =
    (kind: ServiceProblem['kind']) =>
    (fault: Fault): ServiceProblem => ({ kind, service: service.name, ...fault });
  const ofReplicas = service.replicas.flatMap((replica) => checkReplica(replica, service, findings) ?? []);
  // The repair of a replica also gives the service a ready one.
  const ofService = ofReplicas.length > 0 ? [] : checkReadiness(service, findings);
  const ofBalancers = service.balancers.flatMap((balancer) => checkBalancer(balancer, service, findings));
  const unread = service.files.denied.map((file) => ({
    message: `${file} could not be checked: the ACL of its record denies access`,
    fix: LOG_IN,
  }));
  return [
    ...checkFiles(service, findings).map(as('config')),
    ...ofReplicas.map(as('replica')),
    ...ofService.map(as('service')),
    ...ofBalancers.map(as('balancer')),
    ...unread.map(as('unknown')),
  ];
}

function checkReplica(replica: DescribedReplica, service: ServiceFacts, findings: Findings): Fault | undefined {
  const { status, local } = replica;
  if (!local) return undefined;
  const { name, state, cause } = status;
  const message = `${name}: ${cause}`;
  const flags = registryFlags(findings);
  switch (state) {
    case 'crashed':
      return { message, fix: cmd`zkd containers start ${name} ${flags}` };
    case 'crashing':
    case 'unhealthy': {
      const verb = describeLostNetwork(local.container) === undefined ? 'restart' : 'start';
      return { message, fix: cmd`zkd containers ${verb} ${name} ${flags}` };
    }
    case 'starting':
      return { message, fix: suggestWait(service, findings) };
    case 'ready':
      return checkRecord(replica, service, findings);
    case 'stopped':
    case 'drained':
    case 'restarting':
    case 'disabled':
      return undefined;
  }
}

function suggestWait({ name, replicas }: ServiceFacts, findings: Findings): Advice {
  const expected = replicas.filter(({ status }) => ['ready', 'starting', 'restarting'].includes(status.state));
  return cmd`zkd containers wait ${name} --min-instances ${expected.length} ${registryFlags(findings)}`;
}

function checkRecord(
  { status: { name }, missing }: DescribedReplica,
  service: ServiceFacts,
  findings: Findings,
): Fault | undefined {
  // The container may have a record that cannot be read.
  if (!missing || findings.denied.length > 0) return undefined;
  const message = `${name} is not registered: ${missing.cause}`;
  const flags = registryFlags(findings);
  switch (missing.kind) {
    case 'unwritten':
      if (findings.agent.state !== 'running') return undefined;
      return { message, fix: cmd`zkd containers restart ${name} ${flags}` };
    case 'configuration':
      return { message, fix: suggestWait(service, findings) };
    case 'filtered':
      if (hasUserRules(findings.agentView)) return { message, fix: 'Run an agent whose filter includes it' };
      // The line for a missing agent has the same command.
      return findings.agent.state === 'running' ? { message, fix: suggestAgent(findings) } : undefined;
    case 'elsewhere':
    case 'state':
    case 'address':
    case 'taken':
      return { message, fix: 'Correct its settings, and create it again' };
  }
}

function checkReadiness(service: ServiceFacts, findings: Findings): Fault[] {
  const { name, replicas } = service;
  if (replicas.length === 0 || replicas.some(({ status }) => status.state === 'ready')) return [];
  return [{ message: `${name}: no replica is ready`, fix: suggestReturn(service, findings) }];
}

/** Returns how to get a service back whose replicas are all out of service on purpose. */
function suggestReturn(service: ServiceFacts, findings: Findings): Suggestion {
  const { marks = new Set<string>() } = findings.agentView.facts;
  const flags = registryFlags(findings);
  const local = service.replicas.flatMap(({ status, local }) => (local ? { ...status, ...local } : []));
  if (local.some(({ state }) => state === 'restarting')) return suggestWait(service, findings);
  if (local.some(({ container }) => isBeingReplaced(marks, container.id)))
    return cmd`zkd containers rollout ${service.name} ${flags}`;
  const stopped = local.filter(({ state }) => state === 'stopped');
  const drained = local.filter(({ state }) => state === 'drained');
  const start = cmd`zkd containers start ${service.name} ${flags}`;
  const undrain = cmd`zkd containers undrain ${service.name} ${flags}`;
  const running = drained.filter(({ container }) => container.state === 'running');
  if (stopped.length > 0) return start;
  if (drained.length === 0) return advice`Find out why: ${cmd`zkd containers ls ${service.name} ${flags}`}`;
  return running.length === drained.length ? undrain : advice`${start} && ${undrain}`;
}

/** Returns one fault for all replicas in which a file is outdated for the same reason. */
function checkFiles({ name, files }: ServiceFacts, findings: Findings): Fault[] {
  const groups = Map.groupBy(files.outdated, ({ path, problem, service }) => JSON.stringify([path, problem, service]));
  return [...groups.values()].flatMap(([first, ...others]) => {
    if (!first) return [];
    const containers = formatNames([first, ...others].map(({ container }) => container));
    const cause = first.problem === null ? '' : ` (${first.problem})`;
    const message = `${name}: ${first.path} is outdated in ${containers}${cause}`;
    return { message, fix: suggestDelivery(first, findings) };
  });
}

function suggestDelivery({ service, container, path, wanted, rejected }: TargetStatus, findings: Findings): Advice {
  if (service === null) return advice`Repeat the "zkd config sync" that has ${cmd`--target ${container}:${path}`}`;
  const sync = cmd`zkd config sync --service ${service} ${registryFlags(findings, '--registry')}`;
  return wanted === null || rejected ? advice`Correct the keys, and then run: ${sync}` : sync;
}

function checkBalancer(facts: BalancerFacts, service: ServiceFacts, findings: Findings): Fault[] {
  const { balancer, summary, lacking, error, networksToJoin } = facts;
  const { name, container, creation } = balancer;
  const flags = registryFlags(findings);
  const up = [service.name, '--name', name, ...flags];
  const fault = (cause: string, fix: Suggestion): Fault[] => [{ message: `${name}: ${cause}`, fix }];
  if (service.replicas.length === 0 && findings.denied.length === 0) {
    const fix = advice`Start the service, or remove the balancer: ${removalCommand(balancer)}`;
    return fault(`service "${service.name}" has no replicas`, fix);
  }
  if (container.state !== 'running') return fault(`it ${describeState(container.state)}`, cmd`zkd lb up ${up}`);
  if (hasLostNetwork(container, creation.network))
    return fault(`it is not connected to network "${creation.network}"`, cmd`zkd lb up ${up}`);
  if (summary.problem !== null) return fault(summary.problem, cmd`docker restart ${name}`);
  // These servers are added as soon as the agent is back.
  if (findings.agent.state === 'absent' || findings.denied.length > 0) return [];
  const sync = cmd`zkd lb sync ${name} ${flags}`;
  if (error !== null) return fault(error, sync);
  if (lacking.length > 0) return fault(`it does not have the servers ${formatNames(lacking)}`, sync);
  const [network] = networksToJoin;
  if (network !== undefined)
    return fault(`its servers are on network "${network}"`, cmd`zkd lb up ${up} --network ${network}`);
  return checkServers(facts, service, findings);
}

function checkServers({ summary, failing }: BalancerFacts, service: ServiceFacts, findings: Findings): Fault[] {
  const fails = ({ status, records }: DescribedReplica): boolean =>
    status.state === 'ready' && records.some(({ path }) => failing.includes(path));
  const [check] = summary.failedChecks;
  const code = check?.code ? `, status ${check.code}` : '';
  const detail = check ? ` (${check.reason}${code})` : '';
  return service.replicas.filter(fails).map(({ status: { name }, local }) => ({
    message: `${name}: it fails the health check of balancer "${summary.name}"${detail}`,
    fix: local ? cmd`zkd containers restart ${name} ${registryFlags(findings)}` : 'Restart it on its own host',
  }));
}
