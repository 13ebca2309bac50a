/** Finds the containers that a user misses in the registry. */
import { networkName } from '../../../cluster/index.js';
import { isUp, type ContainerDetails, type ContainerSummary, type Engine } from '../../../engine/index.js';
import { compare } from '../../../runtime/compare.js';
import { STOP_CODES } from '../../../runtime/stop-codes.js';
import type { Advice } from '../../../runtime/text/suggestion.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { findFilterMismatch } from '../records/container-filter.js';
import { inspectWithOwners } from '../ownership/complete-owner.js';
import { compareOwners, findOtherRoot, readOwner } from '../ownership/owner.js';
import { findEnsembleOfOnlyNetwork, findExclusion, type SelectedRegistry } from '../records/exclusion.js';
import { findStateProblem } from '../records/container-state.js';
import { isSkip } from '../records/desired-records.js';
import { MIN_ID_LENGTH, type EngineView, type Registration } from '../records/join-containers.js';
import { explainNoService, labelledService } from '../records/labels.js';
import type { RegistryQuery } from '../records/list-registrations.js';
import { describeLostNetwork } from '../records/lost-network.js';
import { RUN_LABEL } from '../ownership/run-label.js';
import { DEFAULT_ROOT } from '../ownership/default-root.js';
import { startAgentCommand, type MissingAgent } from './agent-advice.js';
import { explainMissing, readAgentView, type AgentView, type MissingRecord } from './explain-missing.js';
import { findAgent, type AgentPresence } from './running-agent.js';

export interface Unregistered {
  readonly container: string;
  /** Null if the container has no service. */
  readonly service: string | null;
  readonly cause: string;
  /** Present if the agent's filter excludes the container, or if the named container belongs to another ZooKeeper. */
  readonly skipped?: boolean;
}

export function toUnregistered({ name }: ContainerSummary, { kind, service, cause }: MissingRecord): Unregistered {
  return { container: name, service, cause, ...(isSkip(kind) && { skipped: true }) };
}

export interface UnregisteredQuery extends RegistryQuery, SelectedRegistry {
  /** The name or id of a container, a service, or the name of an instance. */
  readonly name?: string;
  /** Whether to inspect the stopped containers without a label too, which may name their service in a variable. */
  readonly isThorough?: boolean;
}

/** What a command has already read. */
export interface Listing {
  readonly view: EngineView;
  readonly registrations: readonly Registration[];
}

export interface Explanation {
  readonly unregistered: readonly Unregistered[];
  readonly agent: AgentPresence['state'];
  /** The command that starts an agent. It is present only if none is running. */
  readonly startAgent?: Advice;
}

export const NO_EXPLANATION: Explanation = { unregistered: [], agent: 'unknown' };

interface Finding {
  readonly container: ContainerDetails;
  readonly entry: Unregistered;
}

interface Inspection {
  /** Sorted by the name of the container. */
  readonly findings: readonly Finding[];
  readonly agentView: AgentView;
  readonly chroot: string | null;
}

const byContainer = (a: Unregistered, b: Unregistered): number => compare(a.container, b.container);

const ensembleOf = (container: ContainerSummary): string | undefined => readOwner(container).servers.cluster;

/** Returns whether a container may be intended for this ensemble and root. */
export const mayBelongTo = (container: ContainerSummary, query: UnregisteredQuery): boolean =>
  compareOwners(readOwner(container), query) !== 'other';

/** Whether a thorough listing has to explain a replica, because `containers run` was not given the selected root. */
const isMissingSelectedRoot = (container: ContainerSummary, query: UnregisteredQuery): boolean =>
  query.isThorough === true && findOtherRoot(readOwner(container), query) === DEFAULT_ROOT;

/** Returns whether a container was created for a managed ensemble, while the selected ZooKeeper is not known as one. */
const isForUnselectedEnsemble = (container: ContainerSummary, query: UnregisteredQuery): boolean =>
  query.cluster === undefined && ensembleOf(container) !== undefined;

/**
 * Returns the selected containers that have no record, each with the cause. This inspects the containers. One that is
 * known to belong to another ZooKeeper is left out, unless the query names it.
 */
export async function explainUnregistered(
  session: ZooKeeperSession,
  engine: Engine,
  listing: Listing,
  query: UnregisteredQuery,
): Promise<Explanation> {
  return toExplanation(await inspectUnregistered(session, engine, listing, query));
}

export function toExplanation({ findings, agentView: { agent, rules, facts }, chroot }: Inspection): Explanation {
  const unregistered = findings.map(({ entry }) => entry);
  const { root, cluster } = rules;
  return buildExplanation(unregistered, agent, { root, chroot, cluster, containers: facts.list() });
}

function buildExplanation(
  unregistered: readonly Unregistered[],
  agent: AgentPresence,
  missing: MissingAgent,
): Explanation {
  if (agent.state !== 'absent') return { unregistered, agent: agent.state };
  const names = new Set(unregistered.filter(({ skipped }) => !skipped).map(({ container }) => container));
  const waiting = missing.containers.filter(({ name }) => names.has(name));
  const startAgent = startAgentCommand(agent, { ...missing, unregistered: waiting });
  return { unregistered, agent: agent.state, startAgent };
}

/** Works like {@link explainUnregistered}, but also returns what it has read. */
export async function inspectUnregistered(
  session: ZooKeeperSession,
  engine: Engine,
  { view, registrations }: Listing,
  query: UnregisteredQuery,
): Promise<Inspection> {
  const { name = '', service: selectedService } = query;
  const named = view.containers.find(
    (container) => container.name === name || (name.length >= MIN_ID_LENGTH && container.id.startsWith(name)),
  );
  const candidates = named ? [named] : view.containers.filter((container) => isCandidate(container, query));
  const [agentView, containers] = await Promise.all([
    readAgentView(session, view, query),
    inspectWithOwners(engine, candidates, view.containers),
  ]);
  const isSelected = ({ service, id }: MissingRecord): boolean =>
    named !== undefined ||
    (service === (selectedService ?? service) && ['', service, id, `${service}/${id}`].includes(name));
  const explain = (container: ContainerDetails): Unregistered[] => {
    const missing = explainMissing(container, registrations, agentView).filter(isSelected);
    if (!named || missing.length > 0) return missing.map((record) => toUnregistered(container, record));
    return [
      { container: container.name, service: null, cause: findStateProblem(container) ?? explainNoService(container) },
    ];
  };
  const isOwn = (container: ContainerDetails): boolean =>
    isMissingSelectedRoot(container, query) || !findExclusion(container, agentView.rules, () => view.containers);
  const own = named ? containers : containers.filter(isOwn);
  const findings = own.flatMap((container) => explain(container).map((entry) => ({ container, entry })));
  return { findings: findings.sort((a, b) => byContainer(a.entry, b.entry)), agentView, chroot: session.chroot };
}

/** Returns whether a container is worth an inspection. One without a label may name its service in a variable. */
function isCandidate(container: ContainerSummary, query: UnregisteredQuery): boolean {
  const service = labelledService(container.labels);
  if (service === undefined) return isUp(container) || query.isThorough === true;
  if (isForUnselectedEnsemble(container, query)) return false;
  if (query.service === undefined && isMissingSelectedRoot(container, query)) return true;
  return query.service === undefined ? mayBelongTo(container, query) : query.service.startsWith(service);
}

/** Whether a container of `containers run` has failed. */
const hasCrashed = ({ labels, exitCode }: ContainerSummary): boolean =>
  RUN_LABEL in labels && exitCode !== null && !STOP_CODES.report.includes(exitCode);

/** The cause for a container that nothing else keeps out of the registry. */
const NO_AGENT = 'no agent is running';

/**
 * Returns the active or crashed containers without a record whose cause is evident: the listing shows it, or no agent
 * is running. Only if such a container lacks a record, it looks for the agent.
 */
export async function listEvidentlyUnregistered(
  session: ZooKeeperSession,
  { view, registrations }: Listing,
  query: UnregisteredQuery,
): Promise<Explanation> {
  const registeredIds = new Set(registrations.map(({ container }) => container?.id));
  const listedServices = new Set(registrations.map(({ service }) => service));
  // The records show which managed ensemble an address belongs to, without another request.
  const listedOwners = new Set(
    view.containers.filter(({ id }) => registeredIds.has(id)).map((container) => ensembleOf(container)),
  );
  const isInListedRoot = (container: ContainerSummary): boolean =>
    query.service === undefined && query.root === (readOwner(container).root ?? DEFAULT_ROOT);
  const isKnownOwn = (container: ContainerSummary): boolean =>
    ensembleOf(container) !== undefined ||
    (query.cluster !== undefined && container.networkMode === networkName(query.cluster));
  const unregistered = view.containers.flatMap((container): Unregistered[] => {
    const service = labelledService(container.labels);
    if (service === undefined || !(isInListedRoot(container) || listedServices.has(service))) return [];
    if (!isUp(container) && !hasCrashed(container)) return [];
    if (registeredIds.has(container.id) || !mayBelongTo(container, query)) return [];
    if (isForUnselectedEnsemble(container, query) && !listedOwners.has(ensembleOf(container))) return [];
    if (findEnsembleOfOnlyNetwork(container, query, () => view.containers) !== undefined) return [];
    const cause = describeLostNetwork(container) ?? findStateProblem(container);
    if (cause === undefined && !isKnownOwn(container)) return [];
    return [{ container: container.name, service, cause: cause ?? NO_AGENT }];
  });
  if (unregistered.length === 0) return NO_EXPLANATION;
  const agent = await findAgent(session, view.engine.id, query.root);
  const matching = view.containers.filter((container) => findFilterMismatch(container, agent.filter) === undefined);
  const isReported = ({ container, cause }: Unregistered): boolean =>
    matching.some(({ name }) => name === container) && (cause !== NO_AGENT || agent.state === 'absent');
  const missing = { root: query.root, chroot: session.chroot, cluster: query.cluster, containers: view.containers };
  return buildExplanation(unregistered.filter(isReported).sort(byContainer), agent, missing);
}
