/** Finds the running instances of a service. Each one needs the service's files, even if it has never received them. */
import { isUp, type ContainerState, type ContainerSummary, type Engine } from '../../../engine/index.js';
import {
  belongsElsewhere,
  findAgent,
  findExclusion,
  findFilterMismatch,
  labelledService,
  agentLeasePath,
  listRegistrations,
  OWNER_LABEL,
  ownerOf,
  ownershipOf,
  readStoredRules,
  withNeighbours,
  type EngineView,
  type Registration,
  type RegistryIdentity,
  type SelectedRegistry,
} from '../../registry/index.js';
import { compare } from '../../../runtime/compare.js';
import { inspectAll } from '../../../servers/access/index.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { TargetRecord } from './delivery-records.js';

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
  const known: SelectedRegistry = identity ?? { cluster: (await readStoredRules(session, path)).cluster };
  const selected = await withNeighbours(known, engine, inspected);
  const agent = await findAgent(session, view.engine.id, root);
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
    if (hasHadAgent) return true;
    return ownershipOf(ownerOf(container, selected), selected) === 'own' && container.labels[OWNER_LABEL.root] === root;
  };
  return { candidates: labelled.filter(isCandidate), skipped };
}

interface InstanceChanges {
  /** The records of instances that no longer run, or that deliveries now skip. */
  readonly departed: readonly TargetRecord[];
  /** Placeholder records for running instances that have never received the file. */
  readonly unrecorded: readonly TargetRecord[];
}

interface RunningInstance {
  readonly id: string;
  readonly name: string;
  readonly host: string;
}

/** Identifies a file that is delivered to all instances of a service. */
const serviceFileOf = ({ registry, service, path }: TargetRecord): string => JSON.stringify([registry, service, path]);

const belongsTo = (record: TargetRecord, { name, host }: RunningInstance): boolean =>
  record.container === name && record.engine.name === host;

/** Compares the records of all files that are delivered to services with the instances that run now. */
export async function compareWithRunningInstances(
  session: ZooKeeperSession,
  records: readonly TargetRecord[],
  local: LocalEngine | undefined,
): Promise<InstanceChanges> {
  const byAge = records.toSorted((a, b) => compare(a.applied?.at ?? '', b.applied?.at ?? ''));
  const latestByFile = new Map(byAge.map((record) => [serviceFileOf(record), record]));
  const changes = await Promise.all(
    Array.from(latestByFile.values(), (latest) => compareServiceFile(session, latest, records, local)),
  );
  return {
    departed: changes.flatMap(({ departed }) => departed),
    unrecorded: changes.flatMap(({ unrecorded }) => unrecorded),
  };
}

/**
 * Compares one file's records with the running instances. `latest` is the record of the file's most recent delivery.
 */
async function compareServiceFile(
  session: ZooKeeperSession,
  latest: TargetRecord,
  records: readonly TargetRecord[],
  local: LocalEngine | undefined,
): Promise<InstanceChanges> {
  const { registry, service, path } = latest;
  if (service === null) return { departed: [], unrecorded: [] };
  const { instances, skipped, isComplete } = await findAllInstances(session, registry, service, local);
  const view = local?.view;
  const isRunning = (record: TargetRecord): boolean => {
    if (record.engine.id === view?.engine.id)
      return view.containers.some(
        (container) => container.name === record.container && isUp(container) && !skipped.has(container.id),
      );
    return !isComplete || instances.some((instance) => belongsTo(record, instance));
  };
  const hasRecord = (instance: RunningInstance): boolean =>
    records.some((record) => record.path === path && belongsTo(record, instance));
  const departed = records.filter((record) => serviceFileOf(record) === serviceFileOf(latest) && !isRunning(record));
  const unrecorded = instances
    .filter((instance) => !hasRecord(instance))
    .map(({ name, host }) => ({ ...latest, container: name, engine: { id: '', name: host }, applied: null }));
  return { departed, unrecorded };
}

interface AllInstances extends Pick<Candidates, 'skipped'> {
  readonly instances: readonly RunningInstance[];
  readonly isComplete: boolean;
}

/** Finds a service's instances on all engines. The list is incomplete if a part of the registry cannot be read. */
async function findAllInstances(
  session: ZooKeeperSession,
  root: string,
  service: string,
  local: LocalEngine | undefined,
): Promise<AllInstances> {
  const { registrations, denied } = await listRegistrations(session, { root, service }, Promise.resolve(local?.view));
  const byId = new Map<string, RunningInstance>();
  const found = local && (await findCandidates(session, { root, service, registrations }, local));
  if (local && found) {
    for (const { id, name } of found.candidates) byId.set(id, { id, name, host: local.view.engine.name });
  }
  for (const { container, stale } of registrations) {
    if (container && !stale && !found?.skipped.has(container.id)) byId.set(container.id, container);
  }
  return { instances: [...byId.values()], skipped: found?.skipped ?? new Map(), isComplete: denied.length === 0 };
}
