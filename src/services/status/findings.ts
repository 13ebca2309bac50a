/** What the checks for problems know about a registry, and the parts that their messages share. Pure. */
import { isUp } from '../../engine/index.js';
import type { Advice } from '../../runtime/text/suggestion.js';
import { rootFlags, startAgentCommand, type MissingAgent } from '../registry/index.js';
import type { BalancerFacts } from './balancers.js';
import type { FileFacts } from './files.js';
import type { RegistryFacts } from './read-registry.js';
import type { DescribedReplica } from './replicas.js';
import type { AgentStatus, ServiceProblem } from './status.js';

export interface ServiceFacts {
  readonly name: string;
  readonly replicas: readonly DescribedReplica[];
  readonly files: FileFacts;
  readonly balancers: readonly BalancerFacts[];
}

export interface Findings extends RegistryFacts {
  readonly services: readonly ServiceFacts[];
  readonly agent: AgentStatus;
  /** A message for each record of a delivery that a newer zkd has written. */
  readonly newerDeliveries: readonly string[];
}

export type Fault = Pick<ServiceProblem, 'message' | 'fix'>;

const MAX_NAMES = 3;

export function formatNames(names: readonly string[]): string {
  const named = names.slice(0, MAX_NAMES).join(', ');
  return names.length > MAX_NAMES ? `${named} and ${names.length - MAX_NAMES} more` : named;
}

/** Returns the flags that select the registry, apart from its ensemble. */
export function registryFlags({ root, connect }: RegistryFacts, rootFlag = '--root'): string[] {
  return [...rootFlags(root, rootFlag), ...(connect === undefined ? [] : ['--connect', connect])];
}

export const suggestAgent = (facts: RegistryFacts): Advice =>
  startAgentCommand(facts.agentView.agent, describeMissingAgent(facts));

export function describeMissingAgent({
  view,
  identity,
  session,
  replicas,
  root,
  connect,
}: RegistryFacts): MissingAgent {
  const waiting = replicas.filter(({ container, missing }) => isUp(container) && missing.length > 0);
  return {
    root,
    chroot: session.chroot,
    cluster: identity.cluster,
    containers: view.containers,
    unregistered: waiting.map(({ container }) => container),
    targetFlags: connect === undefined ? [] : ['--connect', connect],
  };
}
