/**
 * `containers run`: runs app containers on an ensemble's network, with its connection string and labels for the
 * registry.
 */
import { describeLeftBehind, hasOwnLabel, isLeftBehind, removeLeftBehind } from '../../../cluster/index.js';
import { hasReason, messageOf, ZkdError } from '../../../errors.js';
import { startOnNetwork, type ContainerSummary, type Engine } from '../../../engine/index.js';
import { chooseImage, previewImage, type ImageRequest, type PullPolicy } from '../../../engine/images/index.js';
import { retryUntil } from '../../../runtime/async/retry-until.js';
import type { ChangePlan } from '../../../runtime/change.js';
import { describeFailedRollback, failedRollbacksOf, rollBack } from '../../../runtime/rollback.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import { describeOtherOwner } from '../records/container-owner.js';
import { RUN_LABEL } from '../records/ownership.js';
import { findDefaultPort } from './default-port.js';
import { describeOverrides } from './reserved-settings.js';
import { adviseOnConflicts } from './rollout-advice.js';
import { appContainer, containerNames, type AppWithoutPort, type RunRequest } from './run-plan.js';
import {
  actionFor,
  conflictOf,
  type Conflict,
  nameConflictError,
  planRun,
  type RunAction,
  type RunPlan,
  type RunStep,
} from './run-steps.js';
import { checkNoneReplaced } from './stop-first.js';
import type { ActionContext } from '../../../action-context.js';

export interface FailedContainer {
  readonly name: string;
  readonly error: string;
}

export interface RunContainer {
  readonly id: string;
  readonly name: string;
  readonly action: RunAction;
  /** The address on the requested network; null if it has none, for example because the container ended at once. */
  readonly address: string | null;
}

export interface RunResult {
  readonly service: string;
  readonly containers: readonly RunContainer[];
  readonly changed: boolean;
}

export interface RunPreview {
  readonly service: string;
  readonly changed: boolean;
  /** The steps that would be performed. */
  readonly plan: readonly string[];
}

export interface RunContext extends Pick<ActionContext, 'engine' | 'signal' | 'observer'> {
  readonly pull: PullPolicy;
  /** Whether the plan will only be shown, so that the planning must not pull the image. */
  readonly isDryRun?: boolean;
}

/** A request that may leave the port to {@link findDefaultPort}. */
type OpenRunRequest = Omit<RunRequest, 'port'> & Partial<Pick<RunRequest, 'port'>>;

/** How long to wait for a container to appear in the engine after the engine has reported that its name is taken. */
const LISTING_TIMEOUT_MS = 5000;

type CompletedStep = Omit<RunContainer, 'address'>;
interface FailedStep {
  readonly name: string;
  readonly error: unknown;
}

/**
 * Plans to create missing containers and to start stopped ones. Safe to repeat. If a container with other settings has
 * one of the names, this rejects with `conflict`, unless a temporary ensemble has left that container behind. Rejects
 * with `engine-unavailable` if the image is missing, and with `not-found` if the network is missing.
 */
export async function planContainers(
  request: OpenRunRequest,
  context: RunContext,
): Promise<ChangePlan<RunResult | RunPreview>> {
  if (request.port !== undefined) return planWithPort({ ...request, port: request.port }, context);
  const { engine, isDryRun = false } = context;
  const portContext = { engine, isDryRun, imageRequest: imageRequest(request, context) };
  const { port, hasChosenImage } = await findDefaultPort(request, portContext);
  return planWithPort({ ...request, port }, hasChosenImage ? { ...context, pull: 'never' } : context);
}

async function planWithPort(request: RunRequest, context: RunContext): Promise<ChangePlan<RunResult | RunPreview>> {
  const { engine } = context;
  const all = await engine.listContainers({});
  const { conflicts, leftBehind } = await findConflicts(request, all, engine);
  const existing = all.filter(({ id }) => !leftBehind.some((container) => container.id === id));
  if (conflicts.length > 0) {
    const suggestions = await adviseOnConflicts(request, conflicts, existing, engine);
    const otherOwners = new Map(existing.map((found) => [found.name, describeOtherOwner(found, request.owner ?? {})]));
    throw nameConflictError(conflicts, suggestions, otherOwners);
  }
  const plan = planRun(request, existing);
  checkNoneReplaced(plan, existing);
  if (plan.surplus.length > 0)
    context.observer.warn(
      `The service has more containers than the requested ${request.replicas}. The extra ones are left unchanged: ${plan.surplus.join(', ')}`,
    );
  if (plan.outdated.length > 0) {
    context.observer.warn(
      advice`The connection string in ${plan.outdated.join(', ')} is out of date; the ensemble is now at ${request.connect}. To update it: ${cmd`zkd containers rollout ${request.service}`}`,
    );
  }
  const overrides = request.hasUser === true ? describeOverrides(request.container.env, request.connect) : [];
  for (const warning of overrides) context.observer.warn(warning);
  if (plan.steps.some(({ action }) => action !== 'kept')) await checkNetwork(request.network, engine);
  const pulls = createsContainer(plan) ? await planPull(request, context) : [];
  const steps = [
    ...pulls,
    ...leftBehind.map(describeLeftBehind),
    ...plan.steps.flatMap((step) => describeStep(step, request)),
  ];
  const changed = plan.steps.some(({ action }) => action !== 'kept');
  return {
    steps,
    preview: () => ({ service: request.service, changed, plan: steps }),
    apply: () => applyRun(request, plan, leftBehind, context),
  };
}

interface NameConflicts {
  readonly conflicts: readonly Conflict[];
  /** The containers that are replaced instead of being reported. */
  readonly leftBehind: readonly ContainerSummary[];
}

/** Returns the existing containers that have one of the desired names, but other settings. */
async function findConflicts(
  request: RunRequest,
  existing: readonly ContainerSummary[],
  engine: Engine,
): Promise<NameConflicts> {
  const named = containerNames(request).flatMap((name) => existing.filter((container) => container.name === name));
  const inspected = await Promise.all(named.map(({ id }) => engine.findContainer(id)));
  const conflicts: Conflict[] = [];
  const leftBehind: ContainerSummary[] = [];
  for (const container of inspected.filter((found) => found !== undefined)) {
    const [conflict] = conflictOf(request, container);
    if (!conflict) continue;
    if (await isLeftBehind(engine, container, request.owner?.dependentLabels)) leftBehind.push(container);
    else if (await hasOwnLabel(engine, container, RUN_LABEL)) conflicts.push(conflict);
    else conflicts.push({ ...conflict, differs: null });
  }
  return { conflicts, leftBehind };
}

const createsContainer = ({ steps }: RunPlan): boolean => steps.some(({ action }) => action === 'created');

function describeStep({ name, action }: RunStep, { files, network }: RunRequest): string[] {
  if (action === 'created') return [`create container ${name}`];
  const writes = files ? [`overwrite the user files in container ${name}`] : [];
  if (action === 'reconnected') return [...writes, `connect container ${name} to network ${network}`];
  return action === 'started' ? [...writes, `start container ${name}`] : writes;
}

/**
 * Applies the plan. A new container that cannot be started is removed again. If all containers fail, rejects with the
 * cause. If only some fail, rejects with `partial`.
 */
async function applyRun(
  request: RunRequest,
  plan: RunPlan,
  leftBehind: readonly ContainerSummary[],
  context: RunContext,
): Promise<RunResult> {
  const { engine, signal } = context;
  if (createsContainer(plan)) {
    await chooseImage(engine, imageRequest(request, context));
  }
  await Promise.all(leftBehind.map((container) => removeLeftBehind(container, context)));
  const outcomes = await Promise.all(
    plan.steps.map((step) =>
      runStep(step, request, context).catch((error: unknown): FailedStep => ({ name: step.name, error })),
    ),
  );
  signal.throwIfAborted();
  const done = outcomes.filter((outcome): outcome is CompletedStep => 'id' in outcome);
  const failed = outcomes.filter((outcome): outcome is FailedStep => 'error' in outcome);
  if (failed.length > 0) throw incompleteRunError(request, done, failed);
  return {
    service: request.service,
    containers: await withAddresses(engine, done, request.network),
    changed: done.some(({ action }) => action !== 'kept'),
  };
}

/** Checks the network before anything is created: the engine reports a missing one only when a container starts. */
export async function checkNetwork(network: string, engine: Engine): Promise<void> {
  if ((await engine.listNetworks({ name: network })).length > 0) return;
  throw new ZkdError('not-found', `Network "${network}" does not exist`, {
    suggestions: [cmd`zkd cluster ls`, cmd`docker network create ${network}`],
    details: { reason: 'no-such-network', network },
  });
}

export function imageRequest(
  { container: { image } }: Pick<AppWithoutPort, 'container'>,
  { pull, signal, observer }: RunContext,
): ImageRequest {
  return {
    explicitImage: image,
    pull,
    signal,
    observer,
    suggestions: [cmd`docker image ls`, cmd`docker pull ${image}`],
  };
}

async function planPull(request: RunRequest, context: RunContext): Promise<readonly string[]> {
  const { steps } = await previewImage(context.engine, request.container.image, imageRequest(request, context));
  return steps;
}

async function runStep(
  { name, id, action }: RunStep,
  request: RunRequest,
  context: RunContext,
): Promise<CompletedStep> {
  const { engine, signal } = context;
  signal.throwIfAborted();
  if (id === undefined) return create(name, request, context);
  if (request.files) await engine.writeFiles(id, request.files);
  if (action === 'started') await startOnNetwork(engine, id, request.network);
  if (action === 'reconnected') await engine.connectNetwork(request.network, id);
  return { id, name, action };
}

async function create(name: string, request: RunRequest, { engine, signal }: RunContext): Promise<CompletedStep> {
  let id: string;
  try {
    id = await engine.createContainer(appContainer(request, name));
  } catch (error) {
    if (!hasReason(error, 'name-taken')) throw error;
    return adoptContainer(name, request, { engine, signal, error });
  }
  try {
    if (request.files) await engine.writeFiles(id, request.files);
    await engine.startContainer(id);
  } catch (error) {
    throw await rollBack(error, [
      {
        description: `remove container ${name}`,
        run: () => engine.removeContainer(id, { force: true, anonymousVolumes: true }),
      },
    ]);
  }
  return { id, name, action: 'created' };
}

interface NameTakenContext {
  readonly engine: Engine;
  readonly signal: AbortSignal;
  readonly error: unknown;
}

/**
 * Uses a container with this name that another process has just created, if its settings match. That happens if two zkd
 * processes run the same command.
 */
async function adoptContainer(
  name: string,
  request: RunRequest,
  { engine, signal, error }: NameTakenContext,
): Promise<CompletedStep> {
  // The engine reserves the name before it lists the container (seen with 20.10).
  const other = await retryUntil(() => engine.findContainer(name), {
    timeoutMs: LISTING_TIMEOUT_MS,
    intervalMs: 50,
    signal,
  });
  if (!other) throw error;
  const conflicts = conflictOf(request, other);
  if (conflicts.length > 0) throw nameConflictError(conflicts);
  if (request.files) await engine.writeFiles(other.id, request.files);
  if (actionFor(other) === 'started') await engine.startContainer(other.id);
  return { id: other.id, name, action: actionFor(other) };
}

function incompleteRunError(
  { service, replicas }: RunRequest,
  done: readonly CompletedStep[],
  failed: readonly FailedStep[],
): ZkdError {
  const [first] = failed;
  const cause =
    first?.error instanceof ZkdError
      ? first.error
      : new ZkdError('failure', messageOf(first?.error), { cause: first?.error });
  const { suggestions } = cause;
  const errors = failed.map(({ name, error }): FailedContainer => ({ name, error: messageOf(error) }));
  const failedRollbacks = failed.flatMap(({ error }) => failedRollbacksOf(error));
  const left = failed.flatMap(({ name, error }) =>
    failedRollbacksOf(error).map((rollback) => `container ${name} (${rollback.error})`),
  );
  const details = {
    ...cause.details,
    service,
    containers: done,
    failed: errors,
    ...(left.length > 0 && { left, failedRollbacks }),
  };
  if (done.length === 0) {
    const others = failed.slice(1).flatMap(({ error }) => failedRollbacksOf(error));
    const message = [cause.message, ...others.map(describeFailedRollback)].join('\n');
    return cause.with({ message, details });
  }
  const lines = errors.map(({ name, error }) => `  ${name}: ${error}`);
  const names = done.map(({ name }) => name).join(', ');
  return new ZkdError(
    'partial',
    [`Only some of the ${replicas} containers of service "${service}" are running: ${names}`, ...lines].join('\n'),
    {
      cause: first?.error,
      suggestions,
      details,
    },
  );
}

async function withAddresses(engine: Engine, done: readonly CompletedStep[], network: string): Promise<RunContainer[]> {
  const containers = await engine.listContainers({});
  const addressOf = (container: ContainerSummary | undefined): string | null =>
    container?.networks.find(({ name }) => name === network)?.address || null;
  return done.map((completed) => ({
    ...completed,
    address: addressOf(containers.find(({ id }) => id === completed.id)),
  }));
}
