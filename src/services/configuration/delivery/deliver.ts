/**
 * Rolls a file out to containers, a limited number at a time. Each container must become healthy before the next one is
 * updated, and the rollout stops after a failure.
 */
import type { Engine, EngineIdentity } from '../../../engine/index.js';
import { hasReason, messageOf, ZkdError } from '../../../errors.js';
import type { DeclaredOwner } from '../../../servers/sessions/index.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { notificationIdOf } from './after-delivery.js';
import type { RenderedContent, SourceRoots, DeliverySource } from './delivery-source.js';
import { readRecord, recordPath, writeRecord, type TargetRecord } from './delivery-records.js';
import type { Target } from './delivery-targets.js';
import { deliverIntoContainer, isDelivered, type ContainerDelivery, type ContainerOutcome } from './into-container.js';
import { deliverIntoStoppedContainer } from './into-stopped-container.js';
import type { RestartDrain, RestartDrainRequest } from './restart-drain.js';
import { resolveMaxUnavailable, nextTargets, type MaxUnavailable, type RolloutTarget } from './rolling.js';

/** Delivery settings that do not depend on the content. */
export interface DeliveryRules extends Pick<ContainerDelivery, 'owner' | 'after' | 'timeoutMs'> {
  readonly maxUnavailable: MaxUnavailable;
  readonly by: DeclaredOwner | null;
  /**
   * Creates the object that drains an instance while it restarts. Present if the targets are instances of a service.
   */
  readonly createDrain?: (request: RestartDrainRequest) => RestartDrain;
}

export interface DeliveryRequest extends DeliveryRules {
  readonly engine: EngineIdentity;
  readonly targets: readonly Target[];
  readonly roots: SourceRoots;
  readonly source: DeliverySource;
  readonly content: RenderedContent;
  readonly isSecret: boolean;
  /**
   * The version that each container has received, by container id, even if it could not be recorded in ZooKeeper. The
   * delivery updates this map.
   */
  readonly appliedVersions?: Map<string, string>;
  readonly signal: AbortSignal;
  /** Called for each container when it is done. */
  readonly onContainer?: (outcome: DeliveryOutcome) => void;
}

export interface DeliveryOutcome {
  readonly container: string;
  readonly paths: readonly string[];
  /**
   * `unchanged`: the container already had these files. `waiting`: not attempted, because another container failed
   * first.
   */
  readonly outcome: 'delivered' | 'unchanged' | 'failed' | 'waiting';
  readonly error: ZkdError | null;
  /** A warning for the user. */
  readonly warning: string | null;
}

interface ContainerRollout extends RolloutTarget {
  progress: RolloutTarget['progress'];
  readonly container: string;
  readonly records: readonly TargetRecord[];
  /** The records that differ from the stored ones. */
  readonly unsaved: readonly TargetRecord[];
  readonly isOutOfService: boolean;
  readonly isStopped: boolean;
  outcome: DeliveryOutcome;
}

/**
 * Delivers the file and records what each container has received. Resolves when all work has finished, with the
 * outcomes (including failures) in the order of the targets. It is safe to repeat after any failure, and continues
 * where it stopped. Rejects if the records of the targets cannot be written to ZooKeeper before the delivery, or if the
 * signal aborts.
 */
export async function deliver(
  session: ZooKeeperSession,
  engine: Engine,
  request: DeliveryRequest,
): Promise<DeliveryOutcome[]> {
  const { maxUnavailable, signal, onContainer } = request;
  const rollouts = await readRollouts(session, request);
  // The targets are recorded before the delivery, so that `config status` shows the desired state at once.
  const unsaved = rollouts.flatMap((rollout) => rollout.unsaved);
  await Promise.all(unsaved.map((record) => writeRecord(session, record, { isNew: true })));
  const running = rollouts.filter(({ isStopped }) => !isStopped);
  const inService = running.filter(({ isOutOfService }) => !isOutOfService);
  const limit = resolveMaxUnavailable(maxUnavailable, inService.length);
  const inFlight = new Set<Promise<void>>();
  const start = (rollout: ContainerRollout): void => {
    rollout.progress = 'in-flight';
    const work = deliverToContainer(session, engine, request, rollout, deliverIntoContainer).then((outcome) => {
      rollout.outcome = outcome;
      rollout.progress = outcome.outcome === 'failed' && !hasDeparted(rollout) ? 'failed' : 'done';
      inFlight.delete(work);
      if (!signal.aborted && !hasDeparted(rollout)) onContainer?.(outcome);
    });
    inFlight.add(work);
  };
  for (const rollout of running) if (rollout.isOutOfService && !signal.aborted) start(rollout);
  for (;;) {
    if (!signal.aborted) for (const rollout of nextTargets(inService, limit)) start(rollout);
    if (inFlight.size === 0) break;
    await Promise.race(inFlight);
  }
  signal.throwIfAborted();
  // A stopped container cannot show that the file is bad, so it gets only a file that no running one has rejected.
  if (running.every(({ progress }) => progress === 'done')) await deliverToStopped(session, engine, request, rollouts);
  return selectOutcomes(rollouts);
}

/** Delivers to the containers that were not running at the start, and to the instances that have crashed since. */
async function deliverToStopped(
  session: ZooKeeperSession,
  engine: Engine,
  request: DeliveryRequest,
  rollouts: readonly ContainerRollout[],
): Promise<void> {
  for (const rollout of rollouts.filter((candidate) => candidate.isStopped || hasDeparted(candidate))) {
    const outcome = await deliverToContainer(session, engine, request, rollout, (_, delivery) =>
      deliverIntoStoppedContainer(engine, delivery, rollout.isStopped),
    );
    rollout.outcome = outcome;
    request.signal.throwIfAborted();
    if (hasDeparted(rollout)) continue;
    const warning = isSkipped(rollout, rollouts)
      ? `it is not running, and was skipped: ${outcome.error?.message}`
      : null;
    request.onContainer?.({ ...outcome, warning: warning ?? outcome.warning });
  }
}

/** Whether a stopped instance did not get the file. That is not a failure as long as the service has running ones. */
function isSkipped({ isStopped, records, outcome }: ContainerRollout, all: readonly ContainerRollout[]): boolean {
  const hasFile = outcome.outcome === 'delivered' || outcome.outcome === 'unchanged';
  return isStopped && isServiceInstance(records) && !hasFile && all.some((other) => !other.isStopped);
}

const selectOutcomes = (rollouts: readonly ContainerRollout[]): DeliveryOutcome[] =>
  rollouts.filter((rollout) => !hasDeparted(rollout) && !isSkipped(rollout, rollouts)).map(({ outcome }) => outcome);

/** Returns the outcomes that {@link deliver} would have if no container failed. Changes nothing. */
export async function previewDelivery(
  session: ZooKeeperSession,
  engine: Engine,
  request: DeliveryRequest,
): Promise<DeliveryOutcome[]> {
  const preview = async (rollout: ContainerRollout): Promise<DeliveryOutcome> => {
    try {
      const isCurrent = await isDelivered(engine, deliveryOf(request, rollout));
      return { ...rollout.outcome, outcome: isCurrent ? 'unchanged' : 'delivered' };
    } catch (error) {
      return { ...rollout.outcome, outcome: 'failed', error: asZkdError(error) };
    }
  };
  const rollouts = await readRollouts(session, request);
  return selectOutcomes(
    await Promise.all(rollouts.map(async (rollout) => ({ ...rollout, outcome: await preview(rollout) }))),
  );
}

const isServiceInstance = (records: readonly TargetRecord[]): boolean =>
  records.some(({ service }) => service !== null);

/** Whether the container is an instance of a service that went away during the delivery, which is not a failure. */
const hasDeparted = ({ records, outcome }: ContainerRollout): boolean =>
  isServiceInstance(records) && hasReason(outcome.error, 'gone');

/** Groups the targets by container: several files of one container are a single delivery. */
function groupByContainer(targets: readonly Target[]): (readonly [Target, ...Target[]])[] {
  const groups = new Map<string, [Target, ...Target[]]>();
  for (const target of targets) {
    const group = groups.get(target.container);
    if (group) group.push(target);
    else groups.set(target.container, [target]);
  }
  return [...groups.values()];
}

const readRollouts = (session: ZooKeeperSession, request: DeliveryRequest): Promise<ContainerRollout[]> =>
  Promise.all(groupByContainer(request.targets).map((group) => readRollout(session, request, group)));

async function readRollout(
  session: ZooKeeperSession,
  { engine, roots, source, isSecret }: DeliveryRequest,
  group: readonly [Target, ...Target[]],
): Promise<ContainerRollout> {
  const [{ container, isHealthy, isOutOfService = false, isStopped = false }] = group;
  const unsaved: TargetRecord[] = [];
  const records = await Promise.all(
    group.map(async ({ path, service }) => {
      const desired = { engine, container, path, service, isSecret, ...roots, source };
      const stored = await readRecord(session, recordPath(desired));
      const record: TargetRecord = { ...stored, ...desired, applied: stored?.applied ?? null };
      if (JSON.stringify(record) !== JSON.stringify(stored)) unsaved.push(record);
      return record;
    }),
  );
  const paths = group.map(({ path }) => path);
  return {
    container,
    isHealthy,
    isOutOfService,
    isStopped,
    records,
    unsaved,
    progress: 'waiting',
    outcome: { container, paths, outcome: 'waiting', error: null, warning: null },
  };
}

/** Whether the records say that the container with this id has this version. */
const isRecorded = (records: readonly TargetRecord[], containerId: string, version: string): boolean =>
  records.every(({ applied }) => applied?.containerId === containerId && applied.version === version);

function deliveryOf(
  request: DeliveryRequest,
  { container, records, outcome, isOutOfService }: ContainerRollout,
): ContainerDelivery {
  const { content, appliedVersions, owner, after, timeoutMs, isSecret, signal } = request;
  const notificationId = notificationIdOf(after);
  // The program must be notified again if the last delivery used another kind of notification, or none.
  const isNotified = notificationId === null || records.every(({ applied }) => applied?.told === notificationId);
  const hasApplied = (containerId: string): boolean =>
    appliedVersions?.get(containerId) === content.version ||
    (isRecorded(records, containerId, content.version) && isNotified);
  return {
    container,
    paths: outcome.paths,
    content: content.bytes,
    owner,
    after,
    timeoutMs,
    isServiceInstance: isServiceInstance(records),
    isOutOfService,
    isSecret,
    hasApplied,
    signal,
  };
}

async function deliverToContainer(
  session: ZooKeeperSession,
  engine: Engine,
  request: DeliveryRequest,
  rollout: ContainerRollout,
  write: (engine: Engine, delivery: ContainerDelivery) => Promise<ContainerOutcome>,
): Promise<DeliveryOutcome> {
  const { content, after, by, appliedVersions, roots, timeoutMs, signal } = request;
  const { records, outcome } = rollout;
  const context = { session, engine, engineId: request.engine.id, root: roots.registry, timeoutMs, signal };
  const drainOf = (containerId: string): RestartDrain | undefined =>
    request.createDrain?.({ ...context, containerId, paths: outcome.paths });
  try {
    const delivery = { ...deliveryOf(request, rollout), drainOf };
    const { containerId, isChanged, warning = null } = await write(engine, delivery);
    appliedVersions?.set(containerId, content.version);
    if (isRecorded(records, containerId, content.version) && !isChanged) return { ...outcome, outcome: 'unchanged' };
    const applied = {
      version: content.version,
      at: new Date().toISOString(),
      containerId,
      told: notificationIdOf(after),
      by,
    };
    await Promise.all(records.map((record) => writeRecord(session, { ...record, applied }, { isNew: false })));
    return { ...outcome, outcome: 'delivered', warning };
  } catch (error) {
    return { ...outcome, outcome: 'failed', error: asZkdError(error) };
  }
}

const asZkdError = (error: unknown): ZkdError =>
  error instanceof ZkdError ? error : new ZkdError('failure', messageOf(error), { cause: error });
