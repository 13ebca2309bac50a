/** `containers rm`: plans the removal of services and single containers as a single change. */
import { isUp, type ContainerSummary } from '../../engine/index.js';
import { isInterruption, messageOf, ZkdError } from '../../errors.js';
import type { ChangePlan } from '../../runtime/change.js';
import { compare } from '../../runtime/compare.js';
import type { Question } from '../../runtime/consent.js';
import { capitalize, formatCount, formatList, pluralize } from '../../runtime/text/plural.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { ReplicaSelection, SkippedReplica } from '../registry/replicas/index.js';
import { adviseOnCompose } from './compose-advice.js';
import { leaseService } from './lease.js';
import { explainMissingService, type MissingService } from './missing-service.js';
import { selectLeftovers } from './removal-leftovers.js';
import { resolveRemovalTargets, type RemovalTarget } from './removal-targets.js';
import {
  describeServiceRemoval,
  namesOf,
  removeService,
  type RemovedReplicas,
  type ServiceRemoval,
  type ServiceRemovalContext,
} from './remove.js';
import { selectCreated } from './created-replicas.js';
import { describeExternal, describeOtherReplicas } from './describe-skipped.js';
import { rejectNewerFormat } from './definition/label.js';

interface RemovalRequest {
  /** The names of services and containers, in the order of their removal. */
  readonly names: readonly string[];
  /** Whether to remove running containers without a prompt, including those that appear after the planning. */
  readonly force: boolean;
}

interface RemovalPlan extends ChangePlan<ServiceRemoval[]> {
  /** The services without a container for this ensemble and root. The plan leaves them unchanged. */
  readonly missing: readonly MissingService[];
  /** The named containers that `containers run` has not created for this ensemble and root. */
  readonly skipped: readonly SkippedReplica[];
  /** The names of the containers that the request means, and that remain. Those of other ZooKeepers do not count. */
  readonly leftovers: readonly string[];
  /** How to remove the containers that belong to compose. */
  readonly remedies: readonly Suggestion[];
  readonly hasWork: boolean;
}

interface PlannedService extends RemovalTarget, RemovedReplicas {
  /** While the plan is applied, its clients are bound to the lease of the service. */
  readonly context: ServiceRemovalContext;
}

const hasContainers = ({ containers }: PlannedService): boolean => containers.length > 0;

/** Returns `service "a"`, or `services "a" and "b"`. */
export const nameServices = (services: readonly string[]): string =>
  `${pluralize(services.length, 'service')} ${formatList(services.map((service) => `"${service}"`))}`;

export async function planRemoval(
  { names, force }: RemovalRequest,
  context: ServiceRemovalContext,
): Promise<RemovalPlan> {
  const { engine, observer, removesVolumes } = context;
  const { targets, skipped } = await resolveRemovalTargets(names, context);
  const warnOfSkip = (reason: string): void => observer.warn(`${reason}, so it is not removed`);
  for (const { cause } of skipped) warnOfSkip(cause);
  const planned: PlannedService[] = [];
  const missing: MissingService[] = [];
  const kept: ContainerSummary[] = skipped.map(({ container }) => container);
  for (const target of targets) {
    const { service, only } = target;
    const selection = await selectCreated(service, context);
    const own = listRemovable(selection);
    if (!only) {
      const external = selection.others.flatMap((other) => (other.isCreatedByZkd ? [] : other.container));
      for (const reason of describeOtherReplicas(selection.others, own.length > 0, context)) warnOfSkip(reason);
      for (const container of external) warnOfSkip(describeExternal(container));
      kept.push(...external);
    }
    if (own.length === 0) missing.push(await explainMissingService(service, selection, context));
    planned.push({ ...target, ...divide(own, target), context });
  }
  const running = planned.filter(({ containers }) => containers.some(isUp));
  return {
    missing,
    skipped: skipped.map(({ container, cause }) => ({ container: container.name, cause })),
    leftovers: await selectLeftovers(kept, engine, context),
    remedies: await adviseOnCompose(kept, 'remove', context),
    hasWork: planned.some(hasContainers),
    steps: planned.flatMap(({ containers }) => containers.map((container) => describeStep(container, removesVolumes))),
    questions: running.length > 0 && !force ? [runningQuestion(running, removesVolumes)] : [],
    preview: () => Promise.all(planned.map((entry) => describeServiceRemoval(entry, context))),
    async apply() {
      const leased = await leaseAll(planned);
      const current = await Promise.all(leased.map((entry) => refresh(entry, force)));
      return removeInOrder(current);
    },
  };
}

/**
 * Unlike a rollout, a removal does not accept a record as evidence, because an agent also registers containers whose
 * ensemble it cannot determine. Throws `refused` if a newer zkd has created one of the replicas.
 */
function listRemovable({ replicas }: ReplicaSelection): ContainerSummary[] {
  const containers = replicas.map(({ container }) => container);
  for (const container of containers) rejectNewerFormat(container);
  return containers;
}

function divide(own: readonly ContainerSummary[], { only }: RemovalTarget): Omit<RemovedReplicas, 'service'> {
  const containers = own.filter(({ name }) => only?.includes(name) ?? true);
  return { containers, remaining: own.filter((container) => !containers.includes(container)) };
}

function describeStep(container: ContainerSummary, removesVolumes: boolean): string {
  const removal = `${isUp(container) ? 'stop and remove' : 'remove'} container ${container.name}`;
  return removesVolumes ? `${removal}, with its anonymous volumes` : removal;
}

function runningQuestion(running: readonly PlannedService[], removesVolumes: boolean): Question {
  const services = running.map(({ service }) => service);
  const names = running.flatMap(({ containers }) => namesOf(containers.filter(isUp)));
  const subject = nameServices(services);
  const volumes = removesVolumes
    ? `, and the ${pluralize(services.length, "service's", "services'")} anonymous volumes`
    : '';
  const message = `${capitalize(subject)} ${pluralize(services.length, 'is', 'are')} still running in ${names.join(', ')}`;
  return {
    text: `Stop and remove ${formatCount(names.length, 'running container')} of ${subject}${volumes}?`,
    noTerminalError: new ZkdError('refused', message, {
      suggestions: ['Run the same command with --force'],
      details: { service: services[0], services, containers: names, override: '--force' },
    }),
  };
}

/** Takes the leases in the order of the names, so that two removals cannot wait for each other. */
async function leaseAll(planned: readonly PlannedService[]): Promise<PlannedService[]> {
  const leased = new Map<string, ServiceRemovalContext>();
  const sorted = planned.filter(hasContainers).sort((a, b) => compare(a.service, b.service));
  for (const { service, context } of sorted) {
    const { session } = context;
    const clients = session && (await leaseService(service, 'removal', { ...context, session }));
    leased.set(service, { ...context, ...clients });
  }
  return planned.map((entry) => ({ ...entry, context: leased.get(entry.service) ?? entry.context }));
}

/** Reads the containers again, because the rollout that held the lease may have replaced them. */
async function refresh(planned: PlannedService, force: boolean): Promise<PlannedService> {
  if (!hasContainers(planned)) return planned;
  const { service, containers, context } = planned;
  const own = listRemovable(await selectCreated(service, context));
  const current = divide(own, planned);
  if (!force) rejectUnplanned(service, containers, current.containers);
  return { ...planned, ...current };
}

/** Throws `conflict` if a container was created or started after the planning, because no answer covers it. */
function rejectUnplanned(
  service: string,
  planned: readonly ContainerSummary[],
  current: readonly ContainerSummary[],
): void {
  const isPlanned = (container: ContainerSummary): boolean =>
    planned.some((before) => before.id === container.id && (isUp(before) || !isUp(container)));
  const names = namesOf(current.filter((container) => !isPlanned(container)));
  if (names.length === 0) return;
  const message = `Nothing was removed, because these containers were just created or started: ${names.join(', ')}`;
  throw new ZkdError('conflict', message, {
    suggestions: ['Run the same command again'],
    details: { service, containers: names },
  });
}

/** Removes one service after another, and stops at the first failure. */
async function removeInOrder(planned: readonly PlannedService[]): Promise<ServiceRemoval[]> {
  const results: ServiceRemoval[] = [];
  for (const [index, entry] of planned.entries()) {
    const result = await removeService(entry, entry.context).catch((error: unknown) => {
      const removed = results.filter(({ changed }) => changed);
      const remaining = planned.slice(index).filter(hasContainers);
      throw removed.length === 0 ? error : incompleteRemovalError(error, removed, remaining);
    });
    results.push(result);
  }
  return results;
}

/** Adds the state of all services to an error, which becomes `partial` unless it is an interruption. */
function incompleteRemovalError(
  error: unknown,
  removedServices: readonly ServiceRemoval[],
  remaining: readonly PlannedService[],
): ZkdError {
  const cause = error instanceof ZkdError ? error : new ZkdError('failure', messageOf(error), { cause: error });
  const remainingServices = remaining.map(({ service }) => service);
  const lines = [
    cause.message,
    `Removed: ${removedServices.map(({ service }) => service).join(', ')}`,
    `Still to be removed: ${remainingServices.join(', ')}`,
  ];
  const message = lines.join('\n');
  const suggestions = ['To remove the rest, run the same command with --missing-ok'];
  const details = { removedServices, remainingServices };
  if (isInterruption(cause)) return cause.with({ message, suggestions, details });
  return cause.with({ code: 'partial', message, suggestions, details });
}
