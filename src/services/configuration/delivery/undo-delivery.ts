/** Rolls a bad file back in the containers that one delivery has updated, one at a time. */
import type { ContainerDetails } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { runUnderLease } from '../../registry/index.js';
import { classifyReplica, type ServingContext, type Setback } from '../../serving/index.js';
import { isWorking, type Examination } from './canary.js';
import type { ContainerOutcome } from './container-delivery.js';
import {
  asZkdError,
  isServiceInstance,
  toContainerDelivery,
  type ContainerUpdate,
  type DeliveryOutcome,
  type DeliveryRequest,
} from './container-update.js';
import { writeRecord } from './delivery-records.js';
import { addClause } from './left-state.js';
import { awaitRecovery, undoInContainer, type Undo } from './undo-in-container.js';

export interface Replica extends ContainerUpdate, Examination {
  /** What this delivery has done to the container, if it has completed its turn. */
  received?: ContainerOutcome;
  /** The container's id, if it has failed in its turn and has its old files back. */
  restoredId?: string;
  /** How it has failed since its turn. */
  setback?: Setback;
}

export class DeliveryUndo {
  /** Why the remaining containers keep the new file. */
  #obstacle: string | undefined;

  constructor(
    private readonly request: DeliveryRequest,
    private readonly serving: ServingContext,
    private readonly report: (replica: Replica) => void,
  ) {}

  /**
   * Starts with the containers that have failed. If one does not recover with its old file, the new one may not be the
   * cause, and another notification could take the rest of the service down. The others are then left alone.
   */
  async run(replicas: readonly Replica[]): Promise<void> {
    const updated = replicas.filter(({ received }) => received?.earlier);
    if (updated.length === 0) return;
    for (const replica of replicas) if (replica.restoredId) await this.#awaitRecovery(replica, replica.restoredId);
    for (const replica of updated.toSorted((a, b) => Number(!a.setback) - Number(!b.setback))) {
      this.request.signal.throwIfAborted();
      await runUnderLease(this.serving.engine, () => this.#undo(replica)).catch((error: unknown) => {
        this.request.signal.throwIfAborted();
        this.#fail(replica, asZkdError(error));
      });
    }
  }

  async #undo(replica: Replica): Promise<void> {
    const { engine, session } = this.serving;
    const { received, setback } = replica;
    const container = received && (await engine.findContainer(received.containerId));
    const undo = container && !this.#keepsNewFile(replica, container) && (await this.#restoreFiles(replica, container));
    if (undo) {
      await restoreRecords(session, this.request, replica, undo);
      replica.outcome = outcomeAfter(replica.outcome, undo);
    }
    if (undo || setback) this.report(replica);
    if (!undo || undo.details.failedRollback) return;
    const wasWorking = isWorking(classifyReplica(container).kind);
    if (setback || wasWorking) await this.#awaitRecovery(replica, container.id);
  }

  #keepsNewFile(replica: Replica, container: ContainerDetails): boolean {
    if (replica.setback) return false;
    if (needsNewFile(replica, container)) return true;
    if (this.#obstacle === undefined) return false;
    this.serving.observer.warn(`${replica.container} keeps the new file, because ${this.#obstacle}`);
    return true;
  }

  async #restoreFiles(replica: Replica, container: ContainerDetails): Promise<Undo | undefined> {
    const { serving } = this;
    const earlier = replica.received?.earlier;
    const hasCrashed = replica.setback?.kind === 'crashed';
    const request = { ...toContainerDelivery(this.request, replica), serving, hasCrashed };
    return earlier && undoInContainer(serving.engine, container, earlier, request);
  }

  #fail(replica: Replica, cause: ZkdError): void {
    const { error } = replica.outcome;
    const clause = `the rollback failed: ${cause.message}`;
    const message = error ? addClause(error.message, clause) : clause;
    replica.outcome = { ...replica.outcome, outcome: 'failed', error: cause.with({ message }) };
    this.#obstacle ??= `the rollback of ${replica.container} has failed`;
    this.report(replica);
  }

  async #awaitRecovery({ container: name, records }: Replica, id: string): Promise<void> {
    const { serving } = this;
    const cause = await awaitRecovery(serving.engine, id, { serving, isServiceInstance: isServiceInstance(records) });
    if (cause === undefined) return;
    serving.observer.warn(`${name} does not work with its old file either: ${cause}`);
    this.#obstacle ??= `${name} has not recovered with the old one`;
  }
}

/** Whether a container works now, but is not known to work with what it had before. */
function needsNewFile({ condition, isHeld, received }: Replica, container: ContainerDetails): boolean {
  if (classifyReplica(container).kind !== 'ready') return false;
  if (!isWorking(condition)) return true;
  const hadFile = received?.earlier?.found.some(({ backup }) => backup) === true;
  return !hadFile && (condition === 'starting' || isHeld);
}

/** Comes after the files, so that a killed zkd leaves a record for which the next delivery notifies the program. */
async function restoreRecords(
  session: ZooKeeperSession,
  { appliedVersions }: DeliveryRequest,
  { records, received }: Replica,
  { isNotified }: Undo,
): Promise<void> {
  if (received) appliedVersions?.delete(received.containerId);
  for (const record of records) {
    const applied = record.applied && { ...record.applied, ...(!isNotified && { told: null }) };
    await writeRecord(session, { ...record, applied }, { isNew: false });
  }
}

function outcomeAfter(outcome: DeliveryOutcome, { summary, details }: Undo): DeliveryOutcome {
  const { error } = outcome;
  if (error) return { ...outcome, error: error.with({ message: addClause(error.message, summary), details }) };
  if (!details.failedRollback) return { ...outcome, outcome: 'rolled-back', warning: null };
  return { ...outcome, outcome: 'failed', error: new ZkdError('failure', summary, { details }), warning: null };
}
