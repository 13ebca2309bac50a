/** Finds the problems of a service's replicas. Pure. */
import { advice, cmd, type Advice, type Suggestion } from '../../runtime/text/suggestion.js';
import { describeLostNetwork } from '../registry/index.js';
import { isBeingReplaced } from '../serving/index.js';
import { registryFlags, suggestAgent, type Fault, type Findings, type ServiceFacts } from './findings.js';
import { hasUserRules } from './read-registry.js';
import type { DescribedReplica } from './replicas.js';

export function checkReplica(replica: DescribedReplica, service: ServiceFacts, findings: Findings): Fault | undefined {
  const { status, local } = replica;
  if (!local) return undefined;
  const { name, condition, cause } = status;
  const message = `${name}: ${cause}`;
  const flags = registryFlags(findings);
  switch (condition) {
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
    case 'paused':
    case 'drained':
    case 'restarting':
    case 'disabled':
      return undefined;
  }
}

function suggestWait({ name, replicas }: ServiceFacts, findings: Findings): Advice {
  const expected = replicas.filter(({ status }) => ['ready', 'starting', 'restarting'].includes(status.condition));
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
      // The line for the agent covers the user's filter, and a missing agent.
      if (hasUserRules(findings.agentView)) return undefined;
      return findings.agent.state === 'running' ? { message, fix: suggestAgent(findings) } : undefined;
    case 'elsewhere':
    case 'state':
    case 'address':
    case 'taken':
      return { message, fix: 'Correct its settings, and create it again' };
  }
}

export function checkReadiness(service: ServiceFacts, findings: Findings): Fault[] {
  const { name, replicas } = service;
  if (replicas.length === 0 || replicas.some(({ status }) => status.condition === 'ready')) return [];
  return [{ message: `${name}: no replica is ready`, fix: suggestReturn(service, findings) }];
}

/** Returns how to get a service back whose replicas are all out of service on purpose. */
function suggestReturn(service: ServiceFacts, findings: Findings): Suggestion {
  const { marks = new Set<string>() } = findings.agentView.facts;
  const flags = registryFlags(findings);
  const local = service.replicas.flatMap(({ status, local }) => (local ? { ...status, ...local } : []));
  if (local.some(({ condition }) => condition === 'restarting')) return suggestWait(service, findings);
  if (local.some(({ container }) => isBeingReplaced(marks, container.id)))
    return cmd`zkd containers rollout ${service.name} ${flags}`;
  const stopped = local.filter(({ condition }) => condition === 'stopped' || condition === 'paused');
  const drained = local.filter(({ condition }) => condition === 'drained');
  const start = cmd`zkd containers start ${service.name} ${flags}`;
  const undrain = cmd`zkd containers undrain ${service.name} ${flags}`;
  const running = drained.filter(({ container }) => container.state === 'running');
  // A container of `docker run` may be a job, which would only run again.
  const finished = stopped.filter(({ isCreated, exitCode }) => !isCreated && exitCode === 0);
  if (finished.length > 0 && finished.length === service.replicas.length) {
    const remove = cmd`docker rm ${finished.map(({ name }) => name)}`;
    return advice`Start it with "${start}", or remove it if its work is done: ${remove}`;
  }
  if (stopped.length > 0) return start;
  if (drained.length === 0) return advice`Find out why: ${cmd`zkd containers ls ${service.name} ${flags}`}`;
  return running.length === drained.length ? undrain : advice`${start} && ${undrain}`;
}
