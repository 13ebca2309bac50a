/** Finds why the agent of a registry does not register its replicas. Pure. */
import { Advice, advice, cmd } from '../../runtime/text/suggestion.js';
import {
  describeFilter,
  describeOutdatedAgent,
  findObstacleToRepeat,
  replaceFilterCommand,
} from '../registry/index.js';
import {
  describeMissingAgent,
  formatNames,
  registryFlags,
  suggestAgent,
  type Fault,
  type Findings,
} from './findings.js';
import { hasUserRules } from './read-registry.js';

export function findAgentFault(findings: Findings): Fault | undefined {
  const { agent, agentView } = findings;
  const outdated = describeOutdatedAgent(agentView.agent);
  if (outdated !== undefined && agent.needed) return { message: outdated, fix: suggestAgent(findings) };
  const excluded = listExcluded(findings);
  const exclusion = `filter (${describeFilter(agentView.agent.filter)}) excludes ${formatNames(excluded)}`;
  if (agent.state === 'running' && excluded.length > 0)
    return { message: `The agent's ${exclusion}`, fix: suggestOtherFilter(excluded, findings) };
  if (agent.state !== 'absent' || !agent.needed) return undefined;
  const absence = describeAbsence(findings);
  if (excluded.length === 0) return { message: absence, fix: afterStop(suggestStart(findings), findings) };
  return {
    message: `${absence}, and the last agent's ${exclusion}`,
    fix: afterStop(suggestOtherFilter(excluded, findings), findings),
  };
}

function suggestStart(findings: Findings): Advice {
  const { deployment, identity } = findings;
  const { stored } = findings.agentView.agent;
  const obstacle = stored && findObstacleToRepeat(stored, identity.cluster);
  return deployment?.startsAgent && obstacle === undefined ? deployment.command : suggestAgent(findings);
}

/** Returns the names of the ready replicas that the user's filter keeps out of the registry. */
function listExcluded({ services, agentView, denied }: Findings): string[] {
  // A container may have a record that cannot be read.
  if (!hasUserRules(agentView) || denied.length > 0) return [];
  const replicas = services.flatMap((service) => service.replicas);
  const excluded = replicas.filter(
    ({ status, missing }) => status.condition === 'ready' && missing?.kind === 'filtered',
  );
  return [...new Set(excluded.map(({ status }) => status.name))];
}

function describeAbsence({ services, detachedPid }: Findings): string {
  const names = formatNames(services.map(({ name }) => name));
  if (detachedPid === undefined) return `No agent is running for ${names}`;
  return `No agent is working for ${names}, although your detached one still exists (process ${detachedPid})`;
}

function suggestOtherFilter(excluded: readonly string[], findings: Findings): Advice {
  const command = replaceFilterCommand(findings.agentView.agent, describeMissingAgent(findings));
  if (command) return advice`To replace the filter, which changes the containers that the agent selects: ${command}`;
  return advice`Start your agent again with a filter that includes ${excluded.length === 1 ? 'it' : 'them'}`;
}

/** No command starts an agent as long as the process of the user's detached one exists. */
function afterStop(start: Advice, findings: Findings): Advice {
  if (findings.detachedPid === undefined) return start;
  const stop = cmd`zkd containers agent --stop ${registryFlags(findings)}`;
  const [command] = start.commands;
  if (!command) return advice`${start}. First stop it: ${stop}`;
  const parts = start.parts.flatMap((part) => (part === command ? [...stop.parts, ' && ', part] : [part]));
  return new Advice(parts);
}
