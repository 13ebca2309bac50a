/** Waits until containers are registered and usable. If that fails, reports the cause for each container. */
import { ZkdError } from '../../../errors.js';
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { retryUntil } from '../../../runtime/async/retry-until.js';
import { cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { Registration } from '../records/join-containers.js';
import { listRegistrations, viewEngine } from '../records/list-registrations.js';
import { effectiveHealth, SERVICE_LABEL } from '../records/labels.js';
import { describeLostNetwork } from '../records/lost-network.js';
import { awaitsConfiguration, readMarks } from '../records/marks.js';
import { encodeName, servicePath } from '../records/registry-paths.js';
import { logIgnoredError } from '../../../runtime/ignore-error.js';
import { isRestartedOnPurpose } from '../records/announced-restarts.js';

const POLL_INTERVAL_MS = 200;
const LOG_TAIL_LINES = 8;

export interface AwaitRequest {
  readonly root: string;
  readonly service: string;
  /** Ids of the containers. */
  readonly containers: readonly string[];
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Whether to give up as soon as a container exits, even if the engine restarts it. */
  readonly isRestartFatal?: boolean;
  /** What to suggest if the cause may lie in the containers. */
  readonly remedies?: readonly Suggestion[];
  /** Called at each check with the number of containers that are not registered yet. */
  readonly onWait?: (missing: number) => void;
}

/** Why a container is not registered. */
interface Cause {
  readonly kind: 'container' | 'configuration' | 'no-record' | 'record';
  readonly text: string;
}

const WAITING_FOR_FILE: Cause = { kind: 'configuration', text: 'it is waiting for its file from "zkd config sync"' };
const RESTARTED: Cause = { kind: 'container', text: 'it has exited, and the engine has restarted it' };

interface UnregisteredContainer {
  readonly container: string;
  readonly cause: string;
  readonly log: readonly string[];
}

/**
 * Resolves when each of the containers has a usable record of the service. Rejects with `timeout` if that takes too
 * long, or immediately if a container has exited and will not be restarted.
 */
export async function awaitRegistered(session: ZooKeeperSession, engine: Engine, request: AwaitRequest): Promise<void> {
  const { containers, timeoutMs, signal } = request;
  let found: readonly Registration[] = [];
  const poll = async (): Promise<'registered' | 'exited' | undefined> => {
    const view = await viewEngine(engine);
    const { registrations } = await listRegistrations(session, request, Promise.resolve(view));
    found = registrations;
    const missing = containers.filter((id) => !isRegistered(id, registrations));
    if (missing.length === 0) return 'registered';
    request.onWait?.(missing.length);
    for (const id of missing) {
      const state = view.containers.find((container) => container.id === id)?.state;
      if (state === undefined || state === 'dead') return 'exited';
      const hasExited = state === 'exited' || (state === 'restarting' && request.isRestartFatal === true);
      if (hasExited && !(await isRestartedOnPurpose(session, engine, id))) return 'exited';
    }
    return undefined;
  };
  const outcome = await retryUntil(poll, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal });
  if (outcome !== 'registered') throw await notRegisteredError(session, engine, request, found, outcome === 'exited');
}

const belongsTo = ({ container }: Registration, id: string): boolean => container?.id === id;

/** Returns whether the container has a usable record. A weight of 0 also counts, because it is deliberate. */
function isRegistered(id: string, registrations: readonly Registration[]): boolean {
  const ownRecords = registrations.filter((registration) => belongsTo(registration, id));
  return ownRecords.some(({ usable, weight }) => usable || weight === 0);
}

async function notRegisteredError(
  session: ZooKeeperSession,
  engine: Engine,
  { root, service, containers, timeoutMs, remedies = [] }: AwaitRequest,
  found: readonly Registration[],
  hasExited: boolean,
): Promise<ZkdError> {
  const isMissing = (id: string): boolean => !isRegistered(id, found);
  const marks = await readMarks(session, (await engine.identify()).id);
  const takenIds = new Set(found.map((registration) => registration.id));
  const explained = await Promise.all(
    containers.filter(isMissing).map(async (id) => {
      const container = await engine.findContainer(id);
      const record = found.find((registration) => belongsTo(registration, id));
      const hasEnded = container !== undefined && container.state !== 'running' && container.state !== 'paused';
      const isWaiting = container?.state === 'running' && awaitsConfiguration(marks, root, service, id);
      // In a crash loop, the container may be running again by now.
      const hasRestarted = hasExited && container?.state === 'running' && container.restarts > 0;
      const ownCause = isWaiting ? WAITING_FOR_FILE : causeOf(container, record, servicePath(root, service), takenIds);
      const cause = hasRestarted ? RESTARTED : ownCause;
      return {
        container: container?.name ?? id.slice(0, 12),
        cause,
        log: hasEnded || hasRestarted ? await readLogTail(engine, id) : [],
      };
    }),
  );
  const hasNoRecord = explained.some(({ cause }) => cause.kind === 'no-record');
  const unregistered = explained.map((entry): UnregisteredContainer => ({ ...entry, cause: entry.cause.text }));
  const lines = unregistered.map(({ container, cause, log }) =>
    [`  ${container}: ${cause}`, ...log.map((line) => `    | ${line}`)].join('\n'),
  );
  const reason = hasExited
    ? 'cannot all be registered'
    : `were not all registered within ${formatDurationMs(timeoutMs)}`;
  return new ZkdError('timeout', [`The containers of service "${service}" ${reason}`, ...lines].join('\n'), {
    suggestions: [...(hasNoRecord ? [cmd`zkd containers agent`] : remedies), cmd`zkd containers ls ${service}`],
    details: { service, lacking: unregistered },
  });
}

function causeOf(
  container: ContainerDetails | undefined,
  record: Registration | undefined,
  path: string,
  takenIds: ReadonlySet<string>,
): Cause {
  if (!container) return { kind: 'container', text: 'it has been removed' };
  const problem = describeLostNetwork(container) ?? findContainerProblem(container);
  if (problem !== undefined) return { kind: 'container', text: problem };
  const id = container.labels[SERVICE_LABEL.id];
  if (!record && id !== undefined && takenIds.has(id))
    return { kind: 'record', text: `another instance is registered as ${path}/${encodeName(id)}` };
  if (!record) return { kind: 'no-record', text: `it has no record below ${path}: is an agent running?` };
  if (record.drained) return { kind: 'record', text: 'it is drained' };
  const reason = record.problem ?? 'it is marked as out of service, or another container has its address';
  return { kind: 'record', text: `its record ${record.path} cannot be used: ${reason}` };
}

function findContainerProblem(container: ContainerDetails): string | undefined {
  const { state, exitCode, lastHealthCheck, outOfMemory } = container;
  const health = effectiveHealth(container);
  if (state !== 'running') {
    if (exitCode === null) return `it is not running (${state})`;
    return `it is not running (${state}, exit code ${exitCode}${outOfMemory ? ', out of memory' : ''})`;
  }
  // Podman never runs a health check without systemd.
  if (health === 'starting') return `its health check has not ${lastHealthCheck === null ? 'run' : 'succeeded'} yet`;
  return health === 'unhealthy' ? 'it is unhealthy' : undefined;
}

export async function readLogTail(engine: Engine, id: string): Promise<string[]> {
  const lines: string[] = [];
  try {
    for await (const { line } of engine.logs(id, { tail: LOG_TAIL_LINES })) lines.push(line);
  } catch (error) {
    logIgnoredError('The container may be gone, or its log driver may not allow reading', error);
  }
  return lines;
}
