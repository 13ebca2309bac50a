/** Finds the problems of a service's balancer. Pure. */
import { describeState, hasLostNetwork } from '../../engine/index.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { removalCommand } from '../balancer/index.js';
import { describeOutdatedAgent } from '../registry/index.js';
import type { BalancerFacts } from './balancers.js';
import { formatNames, registryFlags, type Fault, type Findings, type ServiceFacts } from './findings.js';
import type { DescribedReplica } from './replicas.js';

export function checkBalancer(facts: BalancerFacts, service: ServiceFacts, findings: Findings): Fault[] {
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
  // An outdated agent would undo the repair, and has a line of its own.
  const isRepairable = describeOutdatedAgent(findings.agentView.agent) === undefined;
  if (summary.lookupProblem !== null && isRepairable) return fault(summary.lookupProblem, sync);
  const [network] = networksToJoin;
  if (network !== undefined)
    return fault(`its servers are on network "${network}"`, cmd`zkd lb up ${up} --network ${network}`);
  const hasInstance = service.replicas.some(({ records }) => records.some(({ usable }) => usable));
  if (summary.total === 0 && hasInstance) {
    const fix = advice`Give the service a port, or remove the balancer: ${removalCommand(balancer)}`;
    return fault('no instance has an address that it can use', fix);
  }
  return checkServers(facts, service, findings);
}

function checkServers({ summary, failing }: BalancerFacts, service: ServiceFacts, findings: Findings): Fault[] {
  const fails = ({ status, records }: DescribedReplica): boolean =>
    status.condition === 'ready' && records.some(({ path }) => failing.includes(path));
  const [check] = summary.failedChecks;
  const code = check?.code ? `, status ${check.code}` : '';
  const detail = check ? ` (${check.reason}${code})` : '';
  return service.replicas.filter(fails).map(({ status: { name }, local }) => ({
    message: `${name}: it fails the health check of balancer "${summary.name}"${detail}`,
    fix: local ? cmd`zkd containers restart ${name} ${registryFlags(findings)}` : 'Restart it on its own host',
  }));
}
