/**
 * Rolls a file out to containers, a limited number at a time. Each container must become healthy before the next one is
 * updated. After a failure the delivery stops, and a bad file is rolled back in all containers. Containers that are
 * starting or crashing are not checked, so they get the file only after another container has been healthy with it. If
 * necessary, one of them tries it as a canary.
 */
import type { Engine } from '../../../engine/index.js';
import { hasReason, ZkdError } from '../../../errors.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import {
  findBalancerFailures,
  releaseAbandonedDrains,
  UpdatedReplicas,
  type ServingContext,
} from '../../serving/index.js';
import { signalOf } from './after-delivery.js';
import { mayFinish } from './check-container.js';
import { createRejection, examine, isBroken, isDown, isWorking, rejectionOf } from './canary.js';
import {
  asZkdError,
  deliverToContainer,
  isServiceInstance,
  toContainerDelivery,
  hasDeparted,
  hasFile,
  readUpdates,
  type DeliveryOutcome,
  type DeliveryRequest,
} from './container-update.js';
import { writeRecord } from './delivery-records.js';
import type { ContainerDelivery, ContainerOutcome } from './container-delivery.js';
import { deliverIntoContainer } from './into-container.js';
import { deliverIntoStoppedContainer } from './into-stopped-container.js';
import { describeRejection, type Rejection } from './rejections.js';
import { failedRollbackOf } from './rollback.js';
import { resolveMaxUnavailable, nextTargets } from './rolling.js';
import { selectOutcomes } from './select-outcomes.js';
import { toServingContext } from './serving-context.js';
import { DeliveryUndo, type Replica } from './undo-delivery.js';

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
  const serving = await toServingContext({ session, engine }, request);
  const services = [...new Set(request.targets.flatMap(({ service }) => service ?? []))];
  if (services.length > 0) await releaseAbandonedDrains(services, serving);
  const updates = await readUpdates(session, request);
  // The targets are recorded before the delivery, so that `config status` shows the desired state at once.
  const unsaved = updates.flatMap((update) => update.unsaved);
  await Promise.all(unsaved.map((record) => writeRecord(session, record, { isNew: true })));
  const examined = await Promise.all(
    updates.map(async (update) => {
      const examination = await examine(engine, toContainerDelivery(request, update), request.lastRejection);
      return { ...update, ...examination };
    }),
  );
  await new RollingDelivery(serving, request, examined).run();
  return selectOutcomes(examined, request);
}

class RollingDelivery {
  readonly #serving: ServingContext;
  readonly #engine: Engine;
  readonly #request: DeliveryRequest;
  readonly #replicas: readonly Replica[];
  readonly #inService: readonly Replica[];
  readonly #limit: number;
  readonly #updated: UpdatedReplicas;
  /** The ids of the instances that failed the check of a balancer before the delivery. */
  #failingIds: ReadonlySet<string> = new Set();
  /** Whether a container has been healthy with the content, or no container could show that. */
  #isVerified: boolean;
  #isRejected = false;
  /** Whether a container has crashed or failed a health check with the content. */
  #isHarmful = false;
  /** Whether this run has given the content to a container in service. */
  #hasProgressed = false;

  constructor(serving: ServingContext, request: DeliveryRequest, replicas: readonly Replica[]) {
    this.#serving = serving;
    this.#engine = serving.engine;
    this.#request = request;
    this.#replicas = replicas;
    this.#updated = new UpdatedReplicas(serving, { allowsReload: true, ownSignal: signalOf(request.after) });
    this.#inService = replicas.filter(({ isStopped, isOutOfService }) => !isStopped && !isOutOfService);
    this.#limit = resolveMaxUnavailable(request.maxUnavailable, this.#inService.length);
    const isInUse = this.#inService.some(({ hasContent, condition }) => hasContent && condition === 'ready');
    const canVerify = replicas.some((replica) => !this.#isUnchecked(replica));
    this.#isVerified = isInUse || request.isKnownGood === true || !canVerify;
  }

  /** Without a notification, a container that is already failing may not read the file for a long time. */
  #isUnchecked(replica: Replica): boolean {
    return (
      this.#request.after.kind === 'nothing' && !isWorking(replica.condition) && !this.#hasFailedWithContent(replica)
    );
  }

  /** Whether this very content has made a container unhealthy, and the container is unhealthy now. */
  #hasFailedWithContent({ container, condition }: Replica): boolean {
    const { lastRejection, content } = this.#request;
    const hasRejected = lastRejection?.container === container && lastRejection.version === content.version;
    return hasRejected && lastRejection.kind === 'unhealthy' && condition === 'unhealthy';
  }

  async run(): Promise<void> {
    this.#failingIds = await this.#findFailingInstances();
    await this.#updateAll();
    if (!this.#isHarmful || this.#request.isKnownGood) return;
    await new DeliveryUndo(this.#request, this.#serving, (replica) => this.#report(replica)).run(this.#replicas);
  }

  /** An instance that is restarted has to pass these checks in its turn anyway. */
  async #findFailingInstances(): Promise<Set<string>> {
    if (this.#request.after.kind === 'restart') return new Set();
    const instances = this.#replicas.flatMap(({ working, records }) => (isServiceInstance(records) && working) || []);
    const failures = await findBalancerFailures(instances, this.#serving);
    return new Set(failures.keys());
  }

  async #updateAll(): Promise<void> {
    if (!(await this.#tryCanaries(this.#selectFirstCanaries()))) return;
    await this.#updateRunning();
    if (this.#inService.some(({ progress }) => progress !== 'done')) return;
    if (!(await this.#tryCanaries(this.#selectLastCanaries()))) return;
    await this.#updateRunning();
    // A stopped container cannot show that the file is bad, so it gets only a file that no running one has rejected.
    if (this.#replicas.every(({ isStopped, progress }) => isStopped || progress === 'done'))
      await this.#updateStopped();
  }

  /**
   * Selects the canaries that come before the containers in service. A container that an earlier delivery has affected
   * may not have recovered yet, and the last containers in service are spared if another one is starting.
   */
  #selectFirstCanaries(): Replica[] {
    const candidates = this.#replicas.filter(({ hasContent }) => !hasContent);
    const working = candidates.filter(({ condition }) => isWorking(condition));
    const unfinished = candidates.filter(({ isUnfinished }) => isUnfinished);
    const rolledBack = working.filter(({ container }) => container === this.#request.lastRejection?.container);
    const hasReserve = this.#inService.length > this.#limit;
    const starting = hasReserve ? [] : working.filter(({ condition, isHeld }) => condition === 'starting' && !isHeld);
    const stillFailing = candidates.filter((replica) => this.#hasFailedWithContent(replica));
    return [...new Set([...stillFailing, ...unfinished, ...rolledBack, ...starting])];
  }

  /** Selects the canaries for the case that no container is in service. Broken ones come last. */
  #selectLastCanaries(): Replica[] {
    const remaining = this.#replicas.filter((replica) => replica.progress === 'waiting' || hasDeparted(replica));
    // A container that has stopped since it was listed takes its turn too, so that it does not keep waiting.
    const canTry = ({ condition, isStopped }: Replica): boolean => !isDown(condition) || !isStopped;
    const candidates = remaining.filter((replica) => !replica.hasContent && canTry(replica));
    return candidates.toSorted((a, b) => Number(isBroken(a.condition)) - Number(isBroken(b.condition)));
  }

  /**
   * Tries the content on one canary at a time until it is verified, and returns whether the delivery may continue. A
   * container that was already broken says nothing about the file, so the next one is tried after its rollback.
   */
  async #tryCanaries(canaries: readonly Replica[]): Promise<boolean> {
    const failed: Replica[] = [];
    for (const canary of canaries.filter((replica) => !this.#isUnchecked(replica))) {
      if (this.#isVerified) break;
      this.#request.signal.throwIfAborted();
      await this.#update(canary, true);
      if (canary.progress !== 'failed') continue;
      failed.push(canary);
      const mayBlameFile = !isBroken(canary.condition) || this.#hasFailedWithContent(canary);
      if (this.#isRejected || mayBlameFile || failedRollbackOf(canary.outcome.error)) break;
    }
    this.#request.signal.throwIfAborted();
    if (!this.#isVerified) return failed.length === 0;
    for (const canary of failed) canary.progress = 'waiting';
    return true;
  }

  async #updateRunning(): Promise<void> {
    const { signal } = this.#request;
    const inFlight = new Set<Promise<Replica>>();
    const needsNoCheck = ({ progress, isStopped, isOutOfService, hasContent }: Replica): boolean =>
      progress === 'waiting' && isOutOfService && !isStopped && (hasContent || (this.#isVerified && !this.#isRejected));
    for (;;) {
      // Each run updates at least one container, so that a stream of new ones cannot keep the others out of date.
      const shouldYield = this.#hasProgressed && this.#request.hasNewTarget?.() === true;
      const checked = shouldYield ? [] : nextTargets(this.#inService, this.#limit);
      const next = [...this.#replicas.filter(needsNoCheck), ...checked];
      for (const replica of signal.aborted ? [] : next) {
        const work: Promise<Replica> = this.#update(replica, false).then(() => {
          inFlight.delete(work);
          return replica;
        });
        inFlight.add(work);
      }
      if (inFlight.size === 0) break;
      const latest = await Promise.race(inFlight);
      await this.#failSetbacks().catch((error: unknown) => this.#failUnchecked(latest, error));
    }
    signal.throwIfAborted();
  }

  /** Stops the delivery if a container has failed since its turn. One that somebody has stopped does not count. */
  async #failSetbacks(): Promise<void> {
    const { content, signal, onRejected } = this.#request;
    if (signal.aborted) return;
    for (const setback of await this.#updated.findSetbacks()) {
      const { id, kind } = setback;
      const replica = this.#replicas.find(({ received }) => received?.containerId === id);
      if (kind === 'stopped' || !replica?.received?.checked) continue;
      const cause = `${setback.cause} after it had received the file`;
      const error = new ZkdError('failure', cause, { details: { reason: 'failed-with-file' } });
      this.#updated.delete(id);
      replica.setback = setback;
      replica.progress = 'failed';
      replica.outcome = { ...replica.outcome, outcome: 'failed', error, warning: null };
      this.#isRejected = true;
      this.#isHarmful = true;
      await onRejected?.(createRejection(content.version, replica.received.checked, { kind: 'unhealthy', cause }));
    }
  }

  /** Stops the delivery at the latest container if zkd cannot find out whether the updated ones still work. */
  #failUnchecked(latest: Replica, error: unknown): void {
    if (this.#request.signal.aborted || this.#replicas.some(({ progress }) => progress === 'failed')) return;
    const cause = asZkdError(error);
    const message = `zkd could not check the updated containers: ${cause.message}`;
    latest.progress = 'failed';
    latest.outcome = { ...latest.outcome, outcome: 'failed', error: cause.with({ message }), warning: null };
    this.#report(latest);
  }

  async #update(replica: Replica, isCanary: boolean): Promise<void> {
    const { onRejected } = this.#request;
    const isUnchecked = this.#isUnchecked(replica);
    const isChecked = !isUnchecked && (isCanary || !replica.isOutOfService);
    // A canary that was starting may get requests by now, so it is drained like a container in service.
    const mayServe = isCanary && replica.condition === 'starting' && !replica.isHeld;
    let rejection: Rejection | undefined;
    let failedId: string | undefined;
    const startedAt = performance.now();
    replica.progress = 'in-flight';
    replica.outcome = await this.#deliver(replica, async (delivery) => {
      replica.received = await deliverIntoContainer(this.#engine, {
        ...delivery,
        isCanary,
        isUnchecked,
        isStranded: replica.isStranded,
        isUnverified: !this.#isVerified,
        isOutOfService: replica.isOutOfService && !mayServe,
        onFailure(failure) {
          failedId = failure.container.id;
          if (isChecked) rejection = rejectionOf(failure, delivery);
        },
      });
      return replica.received;
    });
    const hasFailed = replica.outcome.outcome === 'failed' && !hasDeparted(replica);
    replica.progress = hasFailed ? 'failed' : 'done';
    if (isChecked && !replica.hasContent && hasFile(replica.outcome)) this.#isVerified = true;
    if (!replica.isOutOfService && replica.outcome.outcome === 'delivered') this.#hasProgressed = true;
    if (replica.outcome.outcome === 'delivered') this.#watch(replica, startedAt);
    // A process that has lost its lease may have seen the effects of another delivery, or a timeout of its own pause.
    if (hasFailed && rejection && !hasReason(replica.outcome.error, 'lease-lost')) {
      this.#isRejected = true;
      this.#isHarmful ||= rejection.kind === 'unhealthy';
      if (!failedRollbackOf(replica.outcome.error)) replica.restoredId = failedId;
      await onRejected?.(rejection);
    }
    this.#report(replica);
  }

  #watch(replica: Replica, since: number): void {
    const { received, working, records } = replica;
    if (!received?.checked || !working || this.#request.isKnownGood) return;
    const isInstance = isServiceInstance(records);
    this.#updated.add(received.checked, {
      since,
      isBalanced: isInstance && !this.#failingIds.has(received.containerId),
      mayFinish: mayFinish(working, toContainerDelivery(this.#request, replica), received.earlier?.found ?? []),
    });
  }

  #report(replica: Replica): void {
    const { signal, onContainer, onInterrupted } = this.#request;
    if (hasDeparted(replica)) return;
    if (signal.aborted) onInterrupted?.(replica.outcome);
    else onContainer?.(replica.outcome);
  }

  /** Delivers to the containers that were not running at the start, and to the instances that have stopped since. */
  async #updateStopped(): Promise<void> {
    const hasLostCanaries = !this.#isVerified && this.#replicas.some(hasDeparted);
    for (const replica of this.#replicas.filter((one) => one.progress === 'waiting' || hasDeparted(one))) {
      const isUnchecked = hasLostCanaries && replica.progress === 'waiting' && !replica.hasContent;
      replica.outcome = await this.#deliver(replica, async (delivery) => {
        this.#checkNotRejected();
        if (isUnchecked) throw uncheckedError('it is not running, and the running containers stopped');
        const isTarget = replica.isStopped || (await this.#keepAsTarget(replica));
        return deliverIntoStoppedContainer(this.#engine, delivery, isTarget);
      });
      this.#report(replica);
      this.#request.signal.throwIfAborted();
    }
  }

  /**
   * Returns whether an instance that has missed its turn still gets the file. Rejects if it has exited and the file is
   * not verified, because the file may be the reason why someone has stopped it.
   */
  async #keepAsTarget(replica: Replica): Promise<boolean> {
    if (!this.#request.includesExited) return false;
    const container = await this.#engine.findContainer(replica.container);
    if (container?.state === 'running' || container?.state === 'restarting') return true;
    if (container?.state === 'paused' && !this.#isVerified) throw uncheckedError('it was paused');
    if (container?.state !== 'exited') return false;
    if (!this.#isVerified) throw uncheckedError('it stopped');
    replica.isStopped = true;
    return true;
  }

  #checkNotRejected(): void {
    const { lastRejection, content } = this.#request;
    if (this.#isVerified || lastRejection?.version !== content.version) return;
    throw new ZkdError(
      'refused',
      `no container is running to try the file, which was ${describeRejection(lastRejection)}`,
      {
        suggestions: ['To deliver it without a check, run the same command without --restart, --signal and --exec'],
      },
    );
  }

  #deliver(
    replica: Replica,
    write: (delivery: ContainerDelivery) => Promise<ContainerOutcome>,
  ): Promise<DeliveryOutcome> {
    return deliverToContainer(this.#serving, this.#request, replica, write);
  }
}

const uncheckedError = (event: string): ZkdError =>
  new ZkdError('failure', `${event} before any container was healthy with the new file`, {
    suggestions: ['If no container runs, the same command now delivers the file without a check'],
  });
