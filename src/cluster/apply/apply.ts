/**
 * Runs a plan's operations, in parallel unless one depends on another. Records what this run creates, so that it can be
 * removed after a failure.
 */
import { hasReason, ZkdError } from '../../errors.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { Lazy } from '../../runtime/async/lazy.js';
import { step, warnOnce } from '../../runtime/step-observer.js';
import { failedRollbacksOf } from '../../runtime/rollback.js';
import { placementOf } from '../placement/placement-of.js';
import { nothingCreated, type ApplyContext, type ApplyRequest, type SharedState } from './apply-context.js';
import { concurrentChangeError, isTakenOver } from './name-reservation.js';
import { checkImageConf } from './check-image-conf.js';
import { createNetwork } from './create-network.js';
import { discardPrivateValues } from './discard-private-values.js';
import { runOperation } from './run-operation.js';
import { formatOperation, type Operation } from '../plan/operations.js';
import { ReadAhead } from './read-ahead.js';
import { refuseOutdated } from './save-record.js';
import { summarizeOperation } from './summarize-operation.js';

/** The operations that give a new container its files. */
const CONFIGURING_OPERATIONS: readonly Operation['kind'][] = ['configure-member', 'roll-member'];

/**
 * Runs the plan. After the first failure, no more operations start, the running ones are awaited, and the first error
 * is thrown. An abort of `signal` counts as a failure with its reason.
 */
export async function applyPlan(request: ApplyRequest): Promise<void> {
  const placement = placementOf(request.engine, request.plan.record.settings);
  const observer = warnOnce(request.observer);
  const context = { ...request, placement, observer, created: request.created ?? nothingCreated() };
  const shared = createSharedState(context);
  const failure = await new PlanRun(context, shared).runAll();
  if (shared.secrets.hasNewKeys?.()) warnAboutLostKeys(context);
  if (failure) throw await explainMissingContainer(failure.error, context);
  await discardPrivateValues(context, shared);
}

function createSharedState(context: ApplyContext): SharedState {
  const { plan, observed, placement } = context;
  const toReplace = new Set(
    plan.operations.flatMap((operation) => (operation.kind === 'replace-member' ? [operation.member.id] : [])),
  );
  const keptMembers = [...observed.members].filter(([id]) => !toReplace.has(id));
  const containers = new Map(keptMembers.map(([id, { container }]) => [id, container.id]));
  const listContainerIds = (): string[] => [...containers].sort(([a], [b]) => a - b).map(([, id]) => id);
  const secrets = placement.secrets(plan.record, listContainerIds);
  let networkCreation: Promise<void> | undefined;
  return {
    containers,
    secrets,
    readAhead: new ReadAhead(placement, plan, secrets),
    network() {
      networkCreation ??= createNetwork(plan.network, context);
      return networkCreation;
    },
  };
}

interface Failure {
  readonly error: unknown;
}

/** Schedules the operations of one plan, and remembers the first failure. */
class PlanRun {
  readonly #context: ApplyContext;
  readonly #shared: SharedState;
  /** The promise of each operation, by its key. It also resolves if the operation fails or is skipped. */
  readonly #completions = new Map<string, Promise<void>>();
  readonly #imageCheck = new Lazy<void>();
  #dataWrite: Promise<void> | undefined;
  #failure: Failure | undefined;

  constructor(context: ApplyContext, shared: SharedState) {
    this.#context = context;
    this.#shared = shared;
  }

  /** Runs all operations, and returns the first failure if there is one. */
  async runAll(): Promise<Failure | undefined> {
    // No operation starts until all are in the map, because one may be listed before another that it depends on.
    const allScheduled = Promise.resolve();
    for (const operation of this.#context.plan.operations) {
      const completion = allScheduled.then(() => this.#runWhenReady(operation));
      this.#completions.set(operation.key, completion);
    }
    await Promise.all(this.#completions.values());
    return this.#failure;
  }

  async #runWhenReady(operation: Operation): Promise<void> {
    const context = this.#context;
    await this.#awaitOperations(operation.after);
    try {
      if (operation.kind === 'start-member') {
        this.#dataWrite ??= this.#writeData();
        await this.#dataWrite;
      }
      if (this.#failure) return;
      context.signal.throwIfAborted();
      // This wait reports its own step, which also shows what it is waiting for.
      if (operation.kind === 'await-quorum') {
        await this.#run(operation);
        return;
      }
      const stepName = formatOperation(operation, context.plan.record.settings.bind);
      await step(context, stepName, () => this.#run(operation), summarizeOperation(operation, context));
    } catch (error) {
      this.#failure ??= { error };
    }
  }

  async #run(operation: Operation): Promise<void> {
    const context = this.#context;
    const { engine, plan, resizeWaits } = context;
    if (resizeWaits && operation.kind !== 'record-change') await refuseOutdated(engine, plan.record);
    if (CONFIGURING_OPERATIONS.includes(operation.kind)) await this.#imageCheck.get(() => checkImageConf(context));
    context.created.started.add(operation.kind);
    await runOperation(operation, context, this.#shared);
  }

  /** Writes the initial data into all members. No member starts before this has finished. */
  async #writeData(): Promise<void> {
    const { data, plan } = this.#context;
    if (!data) return;
    const configurations = plan.operations.filter(({ kind }) => kind === 'configure-member');
    await this.#awaitOperations(configurations.map(({ key }) => key));
    if (this.#failure) throw this.#failure.error;
    await data.write([...this.#shared.containers.values()]);
  }

  #awaitOperations(keys: readonly string[]): Promise<unknown> {
    return Promise.all(keys.flatMap((key) => this.#completions.get(key) ?? []));
  }
}

/** Warns that the users' files no longer work, because they trust the CA that was lost. */
function warnAboutLostKeys({ observed, observer }: ApplyContext): void {
  const { name, record } = observed;
  const users = [...new Set(record?.security?.users.map((user) => user.name))];
  if (users.length === 0) return;
  const update = cmd`zkd cluster user add ${users} --out DIR --cluster ${name}`;
  observer.warn(
    advice`No member of ensemble "${name}" still had the keys, so a new CA was created. Its users cannot connect until they get new files: ${update}`,
  );
}

/** Explains why a container disappeared: another zkd process took over the ensemble, or someone is removing it. */
async function explainMissingContainer(
  error: unknown,
  { engine, plan, observed, created }: ApplyContext,
): Promise<unknown> {
  if (!hasReason(error, 'no-such-container') || failedRollbacksOf(error).length > 0) return error;
  return (await isTakenOver(engine, plan.record, { observed, created: created.containers }))
    ? concurrentChangeError(plan.record.cluster, error)
    : concurrentRemovalError(plan.record.cluster, error);
}

/** Creates the error (exit code 4) for an ensemble that someone is removing while it is being set up. */
export function concurrentRemovalError(name: string, cause?: unknown): ZkdError {
  return new ZkdError('conflict', `Another process is removing containers of ensemble "${name}"`, {
    cause,
    suggestions: [cmd`zkd cluster ps ${name}`, 'Run the same command again when the removal has finished'],
    details: { cluster: name },
  });
}
