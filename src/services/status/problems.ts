/** Lists what makes the status of a registry fail, each with the command that repairs it. Pure. */
import { advice, cmd, type Advice, type Suggestion } from '../../runtime/text/suggestion.js';
import type { TargetStatus } from '../configuration/index.js';
import { findAgentFault } from './agent-problems.js';
import { checkBalancer } from './balancer-problems.js';
import { formatNames, registryFlags, type Fault, type Findings, type ServiceFacts } from './findings.js';
import { checkReadiness, checkReplica } from './replica-problems.js';
import type { ServiceProblem, ServicesStatus } from './status.js';

const LOG_IN = 'Set ZKD_AUTH or ZKD_AUTH_FILE to a user who may read it';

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

function checkAgent(findings: Findings): ServiceProblem[] {
  const { needed, state } = findings.agent;
  if (needed && state === 'unknown') return [unknown('The agent could not be checked: an ACL denies access', LOG_IN)];
  const fault = findAgentFault(findings);
  return fault ? [{ kind: 'agent', service: null, ...fault }] : [];
}

function checkService(service: ServiceFacts, findings: Findings): ServiceProblem[] {
  const toProblem =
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
    ...checkFiles(service, findings).map(toProblem('config')),
    ...ofReplicas.map(toProblem('replica')),
    ...ofService.map(toProblem('service')),
    ...ofBalancers.map(toProblem('balancer')),
    ...unread.map(toProblem('unknown')),
  ];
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
  const { deployment } = findings;
  // A deployment may have held the keys back, such as after a failed migration.
  const sync = deployment?.delivers(service, path)
    ? deployment.command
    : cmd`zkd config sync --service ${service} ${registryFlags(findings, '--registry')}`;
  return wanted === null || rejected ? advice`Correct the keys, and then run: ${sync}` : sync;
}
