/** Finds the containers of a service that belong to the selected registry, whether or not they are registered. */
import type { ContainerDetails, ContainerState, ContainerSummary, Engine } from '../../../engine/index.js';
import { inspectAll } from '../../../servers/access/index.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { agentLeasePath } from '../agent/leader-lease.js';
import { findAgent } from '../agent/running-agent.js';
import { readStoredRules } from '../agent/stored-rules.js';
import { findFilterMismatch } from '../records/container-filter.js';
import {
  belongsElsewhere,
  findExclusion,
  ownerOf,
  withNeighbours,
  type SelectedRegistry,
} from '../records/container-owner.js';
import type { EngineView, Registration } from '../records/join-containers.js';
import { labelledService } from '../records/labels.js';
import { hasKnownServers, OWNER_LABEL, ownershipOf, type RegistryIdentity } from '../records/ownership.js';

/** Why a container is no candidate, although no rule of the agent excludes it. */
export const UNKNOWN_OWNER =
  'no agent of this engine has used the registry, so the container may belong to another ZooKeeper';

/** The engine that zkd is connected to, with its containers. */
export interface LocalEngine {
  readonly engine: Engine;
  readonly view: EngineView;
  /** The selected ZooKeeper. Without it, zkd assumes the ensemble that the engine's last agent has named. */
  readonly identity?: RegistryIdentity;
}

export const listInstances = (
  service: string,
  { containers }: EngineView,
  states: readonly ContainerState[] = ['running'],
): ContainerSummary[] =>
  containers.filter(({ labels, state }) => states.includes(state) && labelledService(labels) === service);

export interface Candidates {
  readonly candidates: readonly ContainerSummary[];
  /** The cause for each container that is left to another ZooKeeper or that the filter excludes, by its id. */
  readonly skipped: ReadonlyMap<string, string>;
}

interface CandidateQuery {
  readonly root: string;
  readonly service: string;
  readonly registrations: readonly Registration[];
  readonly states?: readonly ContainerState[];
}

/**
 * Finds the service's containers in these states that the agent will register once they are ready. If no agent of this
 * engine has used the registry, as after a restore, only the containers that are known to belong to it count.
 */
export async function findCandidates(
  session: ZooKeeperSession,
  { root, service, registrations, states }: CandidateQuery,
  { engine, view, identity }: LocalEngine,
): Promise<Candidates> {
  const labelled = listInstances(service, view, states);
  const registered = view.containers.filter(({ id }) => registrations.some(({ container }) => container?.id === id));
  const inspected = await inspectAll(engine, [...new Set([...labelled, ...registered])]);
  const skipped = new Map<string, string>();
  if (inspected.length === 0) return { candidates: [], skipped };
  const path = agentLeasePath(view.engine.id, root);
  const hasHadAgent = (await session.exists(path)) !== null;
  const agent = await findAgent(session, view.engine.id, root);
  const known: SelectedRegistry = identity ?? { cluster: (await readStoredRules(session, path)).cluster };
  // A tunnel or a proxy hides the servers, but the running agent of this engine has identified them.
  const identified = hasKnownServers(known) ? known : { ...known, cluster: agent.rules?.cluster };
  const selected = await withNeighbours(identified, engine, inspected);
  const rules = { ...selected, advertise: agent.rules?.advertise, network: agent.rules?.network };
  for (const container of inspected) {
    // A record outweighs the filter and the container's network, but not its owner, because a restore can copy records.
    if (registered.some(({ id }) => id === container.id) && !belongsElsewhere(container, selected)) continue;
    const cause = findExclusion(container, rules)?.cause ?? findFilterMismatch(container, agent.filter);
    if (cause !== undefined) skipped.set(container.id, cause);
  }
  const isCandidate = (summary: ContainerSummary): boolean => {
    const container = inspected.find(({ id }) => id === summary.id);
    if (!container || skipped.has(container.id)) return false;
    return hasHadAgent || isCreatedFor(container, selected, root);
  };
  return { candidates: labelled.filter(isCandidate), skipped };
}

/** Whether the labels of `containers run` name this registry. */
export const isCreatedFor = (container: ContainerDetails, selected: SelectedRegistry, root: string): boolean =>
  ownershipOf(ownerOf(container, selected), selected) === 'own' && container.labels[OWNER_LABEL.root] === root;
