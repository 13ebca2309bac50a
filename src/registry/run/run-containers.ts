/**
 * `containers run`: runs app containers on an ensemble's network, with its connection string and labels for the
 * registry.
 */
import type { PullPolicy } from '../../cluster/index.js';
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import type { ContainerSummary, Engine } from '../../engine/index.js';
import { retryUntil } from '../../runtime/async/retry-until.js';
import type { StepObserver } from '../../runtime/step-observer.js';
import {
  actionOn,
  appContainer,
  conflictOf,
  nameConflict,
  planRun,
  type RunAction,
  type RunPlan,
  type RunRequest,
  type RunStep,
} from './run-plan.js';

interface FailedContainer {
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

export interface RunContext {
  readonly engine: Engine;
  readonly pull: PullPolicy;
  readonly signal: AbortSignal;
  readonly observer: StepObserver;
}

/** How long to wait until the engine lists a container whose name is taken. */
const SHOWN_WITHIN_MS = 5000;

type Done = Omit<RunContainer, 'address'>;
interface Failed {
  readonly name: string;
  readonly error: unknown;
}

/**
 * Creates missing containers and starts those that do not run; safe to repeat. Running containers are left alone, and
 * none is ever replaced: if another container has one of the names, this rejects with `conflict` before any change. A
 * new container that cannot be started is removed again. If a container fails, rejects with the cause if none runs, and
 * with `partial` (9) if some do. Rejects with `engine-unavailable` if the image is missing, and with `not-found` if the
 * network is.
 */
export async function runContainers(request: RunRequest, context: RunContext): Promise<RunResult> {
  const { engine, signal } = context;
  const plan = planRun(request, await engine.listContainers({}));
  if (plan.surplus.length > 0)
    context.observer.caution(
      `more containers exist than asked for (${request.replicas}); not changed: ${plan.surplus.join(', ')}`,
    );
  if (plan.outdated.length > 0) {
    context.observer.caution(
      `old connection string in ${plan.outdated.join(', ')}; the ensemble is at ${request.connect} now`,
    );
  }
  await prepareRun(request, plan, context);
  const outcomes = await Promise.all(
    plan.steps.map((step) =>
      perform(step, request, context).catch((error: unknown): Failed => ({ name: step.name, error })),
    ),
  );
  signal.throwIfAborted();
  const done = outcomes.filter((outcome): outcome is Done => 'id' in outcome);
  const failed = outcomes.filter((outcome): outcome is Failed => 'error' in outcome);
  if (failed.length > 0) throw notAll(request, done, failed);
  return {
    service: request.service,
    containers: await withAddresses(engine, done, request.network),
    changed: done.some(({ action }) => action !== 'kept'),
  };
}

/**
 * Checks the network and the image before anything is created: the engine reports a missing network only when a
 * container starts.
 */
async function prepareRun({ container, network }: RunRequest, { steps }: RunPlan, context: RunContext): Promise<void> {
  if (steps.every(({ action }) => action === 'kept')) return;
  if ((await context.engine.listNetworks({ name: network })).length === 0) {
    throw new ZkdError('not-found', `There is no network "${network}"`, {
      suggestions: ['zkd cluster ls', `docker network create ${network}`],
      details: { reason: 'no-such-network', network },
    });
  }
  if (steps.some(({ action }) => action === 'created')) {
    const { image } = container;
    const suggestions = ['docker image ls', `docker pull ${image}`];
    // Imported only when needed, because it loads the whole cluster module.
    const { chooseImage } = await import('../../cluster/index.js');
    await chooseImage(context.engine, { ...context, given: image, suggestions });
  }
}

async function perform({ name, id, action }: RunStep, request: RunRequest, context: RunContext): Promise<Done> {
  const { engine, signal } = context;
  signal.throwIfAborted();
  if (id === undefined) return create(name, request, context);
  if (request.files) await engine.writeFiles(id, request.files);
  if (action === 'started') await start(engine, id, request.network);
  return { id, name, action };
}

async function create(name: string, request: RunRequest, { engine, signal }: RunContext): Promise<Done> {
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
    throw await removeAfterFailure(id, name, error, engine);
  }
  return { id, name, action: 'created' };
}

interface Taken {
  readonly engine: Engine;
  readonly signal: AbortSignal;
  readonly error: unknown;
}

/**
 * The name was free a moment ago: another zkd may be running the same command. Uses its container if the settings
 * match.
 */
async function adoptContainer(name: string, request: RunRequest, { engine, signal, error }: Taken): Promise<Done> {
  // The engine reserves the name before it lists the container (seen with 20.10).
  const other = await retryUntil(() => engine.findContainer(name), {
    timeoutMs: SHOWN_WITHIN_MS,
    intervalMs: 50,
    signal,
  });
  if (!other) throw error;
  const conflicts = conflictOf(request, other);
  if (conflicts.length > 0) throw nameConflict(conflicts);
  if (request.files) await engine.writeFiles(other.id, request.files);
  if (actionOn(other) === 'started') await engine.startContainer(other.id);
  return { id: other.id, name, action: actionOn(other) };
}

/**
 * Removes a container that cannot be started, and returns the error to throw. If the removal fails too, the error says
 * so.
 */
async function removeAfterFailure(id: string, name: string, error: unknown, engine: Engine): Promise<unknown> {
  try {
    await engine.removeContainer(id, { force: true, anonymousVolumes: true });
    return error;
  } catch (failure) {
    const { code, suggestions, details } =
      error instanceof ZkdError ? error : new ZkdError('failure', messageOf(error));
    const left = `container ${name} (${messageOf(failure)})`;
    return new ZkdError(code, `${messageOf(error)}\nLeft behind: ${left}`, {
      cause: error,
      suggestions,
      details: { ...details, left: [left] },
    });
  }
}

async function start(engine: Engine, id: string, network: string): Promise<void> {
  try {
    await engine.startContainer(id);
  } catch (error) {
    if (!hasReason(error, 'no-such-network')) throw error;
    // The network was removed while the container was stopped, and a new one has the same name.
    await engine.connectNetwork(network, id);
    await engine.startContainer(id);
  }
}

function notAll({ service, replicas }: RunRequest, done: readonly Done[], failed: readonly Failed[]): ZkdError {
  const [first] = failed;
  const cause =
    first?.error instanceof ZkdError
      ? first.error
      : new ZkdError('failure', messageOf(first?.error), { cause: first?.error });
  const { suggestions } = cause;
  const errors = failed.map(({ name, error }): FailedContainer => ({ name, error: messageOf(error) }));
  const details = { ...cause.details, service, containers: done, failed: errors };
  if (done.length === 0) return new ZkdError(cause.code, cause.message, { cause: cause.cause, suggestions, details });
  const words = errors.map(({ name, error }) => `  ${name}: ${error}`);
  const names = done.map(({ name }) => name).join(', ');
  return new ZkdError(
    'partial',
    [`Only some of the ${replicas} containers of service "${service}" run: ${names}`, ...words].join('\n'),
    {
      cause: first?.error,
      suggestions,
      details,
    },
  );
}

async function withAddresses(engine: Engine, done: readonly Done[], network: string): Promise<RunContainer[]> {
  const seen = await engine.listContainers({});
  const addressOf = (container: ContainerSummary | undefined): string | null =>
    container?.networks.find(({ name }) => name === network)?.address || null;
  return done.map((one) => ({ ...one, address: addressOf(seen.find(({ id }) => id === one.id)) }));
}
