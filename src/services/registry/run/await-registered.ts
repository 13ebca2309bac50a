/** Waits until containers are registered and usable. If that fails, reports the cause for each container. */
import { ZkdError } from '../../../errors.js';
import { readLogTail, type ContainerDetails, type Engine } from '../../../engine/index.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { retryUntil } from '../../../runtime/async/retry-until.js';
import { cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { Registration } from '../records/join-containers.js';
import { listRegistrations, viewEngine } from '../records/list-registrations.js';
import { explainMissing, readAgentView, type MissingRecord } from '../agent/explain-missing.js';
import { START_AGENT } from '../agent/running-agent.js';
import { findStateProblem } from '../records/container-state.js';
import { explainNoService } from '../records/labels.js';
import { describeLostNetwork } from '../records/lost-network.js';
import { isRestartedOnPurpose } from '../records/announced-restarts.js';

const POLL_INTERVAL_MS = 200;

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

const RESTARTED = 'it has exited, and the engine has restarted it';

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
  const agentView = await readAgentView(session, await viewEngine(engine), { root });
  const explained = await Promise.all(
    containers.filter(isMissing).map(async (id) => {
      const container = await engine.findContainer(id);
      const record = found.find((registration) => belongsTo(registration, id));
      const hasEnded = container !== undefined && container.state !== 'running' && container.state !== 'paused';
      const missing =
        container && explainMissing(container, found, agentView).find((entry) => entry.service === service);
      // In a crash loop, the container may be running again by now.
      const hasRestarted = hasExited && container?.state === 'running' && container.restarts > 0;
      return {
        container: container?.name ?? id.slice(0, 12),
        cause: hasRestarted ? RESTARTED : causeOf(container, record, missing),
        isUnwritten: !hasRestarted && missing?.kind === 'unwritten',
        log: hasEnded || hasRestarted ? await readLogTail(engine, id) : [],
      };
    }),
  );
  const needsAgent = agentView.agent.state === 'absent' && explained.some(({ isUnwritten }) => isUnwritten);
  const unregistered = explained.map(({ container, cause, log }): UnregisteredContainer => ({ container, cause, log }));
  const lines = unregistered.map(({ container, cause, log }) =>
    [`  ${container}: ${cause}`, ...log.map((line) => `    | ${line}`)].join('\n'),
  );
  const reason = hasExited
    ? 'cannot all be registered'
    : `were not all registered within ${formatDurationMs(timeoutMs)}`;
  return new ZkdError('timeout', [`The containers of service "${service}" ${reason}`, ...lines].join('\n'), {
    suggestions: [...(needsAgent ? [START_AGENT] : remedies), cmd`zkd containers ls ${service}`],
    details: { service, lacking: unregistered },
  });
}

function causeOf(
  container: ContainerDetails | undefined,
  record: Registration | undefined,
  missing: MissingRecord | undefined,
): string {
  if (!container) return 'it has been removed';
  const problem = describeLostNetwork(container) ?? missing?.cause ?? findStateProblem(container);
  if (problem !== undefined) return problem;
  if (!record) return explainNoService(container);
  if (record.drained) return 'it is drained';
  const reason = record.problem ?? 'it is marked as out of service, or another container has its address';
  return `its record ${record.path} cannot be used: ${reason}`;
}
