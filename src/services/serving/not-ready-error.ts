/** Explains for each container why a wait for its service has failed. */
import {
  findLastExitCode,
  readLogTail,
  restartHistoryOf,
  type ContainerDetails,
  type Engine,
} from '../../engine/index.js';
import { hasCode, ZkdError } from '../../errors.js';
import { CRASH_LOOP_RULES, isInCrashLoop } from '../../runtime/crash-loop.js';
import { listSecrets, redactOutput } from '../../runtime/text/application-secrets.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import {
  addressHolders,
  explainMissing,
  type EngineView,
  readAgentView,
  type MissingRecord,
  startAgentCommand,
  type AgentPresence,
  describeContainerState,
  findStateProblem,
  type Registration,
  effectiveHealth,
  explainNoService,
  viewEngine,
  describeLostNetwork,
} from '../registry/index.js';

export interface AwaitedService {
  readonly root: string;
  readonly service: string;
  readonly signal: AbortSignal;
  /** What to suggest if the cause may lie in the containers. */
  readonly remedies?: readonly Suggestion[];
}

/** The records, and the state of the engine by which they were judged. */
export interface Listing {
  readonly view: EngineView;
  readonly registrations: readonly Registration[];
}

interface FailedWait {
  /** Completes a sentence about the containers of the service. */
  readonly summary: string;
  /** Ids of the containers that are not ready. */
  readonly containers: readonly string[];
  readonly listing: Listing;
}

interface UnregisteredContainer {
  readonly container: string;
  readonly cause: string;
  readonly log: readonly string[];
}

/** Whether a wait for containers has ended with a crash or a failed health check (`negative`), or with its timeout. */
export const isNotReady = (error: unknown): error is ZkdError => hasCode(error, 'negative', 'timeout');

export async function notReadyError(
  session: ZooKeeperSession,
  engine: Engine,
  { root, service, signal, remedies = [] }: AwaitedService,
  { summary, containers, listing }: FailedWait,
): Promise<ZkdError> {
  const { registrations } = listing;
  const view = await viewEngine(engine);
  const agentView = await readAgentView(session, view, { root });
  const startAgent = startAgentCommand(agentView.agent, {
    root,
    chroot: session.chroot,
    containers: view.containers,
    unregistered: view.containers.filter(({ id }) => containers.includes(id)),
  });
  const explained = await Promise.all(
    containers.map(async (id) => {
      const container = await engine.findContainer(id);
      const record = registrations.find((registration) => registration.container?.id === id);
      const hasEnded = container !== undefined && container.state !== 'running' && container.state !== 'paused';
      const missing =
        container && explainMissing(container, registrations, agentView).find((entry) => entry.service === service);
      const restart = container && (await describeRecentRestart(engine, container, signal));
      const checkOutput = container && describeFailedCheck(container);
      const log = hasEnded || restart !== undefined || checkOutput ? await readLogTail(engine, id) : [];
      return {
        container: container?.name ?? id.slice(0, 12),
        cause: restart ?? causeOf(container, record, missing, listing.view),
        kind: missing?.kind,
        hasFailed: !container || hasEnded || restart !== undefined || effectiveHealth(container) === 'unhealthy',
        log: [...log, ...(checkOutput ?? [])],
      };
    }),
  );
  const kinds = explained.map(({ kind }) => kind);
  const unregistered = explained.map(({ container, cause, log }): UnregisteredContainer => ({ container, cause, log }));
  const lines = unregistered.map(({ container, cause, log }) =>
    [`  ${container}: ${cause}`, ...log.map((line) => `    | ${line}`)].join('\n'),
  );
  const code = explained.some(({ hasFailed }) => hasFailed) ? 'negative' : 'timeout';
  return new ZkdError(code, [`The containers of service "${service}" ${summary}`, ...lines].join('\n'), {
    suggestions: [
      ...(chooseRemedies(kinds, agentView.agent, startAgent) ?? remedies),
      cmd`zkd containers ls ${service}`,
    ],
    details: { service, lacking: unregistered },
  });
}

/** Returns the remedies if the cause lies with the agent. */
function chooseRemedies(
  kinds: readonly (MissingRecord['kind'] | undefined)[],
  { state }: AgentPresence,
  startAgent: Suggestion,
): Suggestion[] | undefined {
  if (kinds.includes('filtered'))
    return ['Give the containers what the filter requires, or start the agent with another --filter'];
  return state === 'absent' && kinds.includes('unwritten') ? [startAgent] : undefined;
}

/** Returns the last line of a health check that keeps the container out of service, or undefined if none does. */
function describeFailedCheck(container: ContainerDetails): string[] | undefined {
  const { lastHealthCheck } = container;
  if (effectiveHealth(container) === null || !lastHealthCheck || lastHealthCheck.hasPassed) return undefined;
  const output = redactOutput(lastHealthCheck.output ?? '', listSecrets(container));
  const line = output.trim().split('\n').at(-1);
  return line ? [`health check: ${line}`] : [];
}

/** Describes the last crash of a container that is running again by now. */
async function describeRecentRestart(
  engine: Engine,
  container: ContainerDetails,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (container.state !== 'running' || !isInCrashLoop(restartHistoryOf(container), CRASH_LOOP_RULES.distrust))
    return undefined;
  const exitCode = await findLastExitCode(engine, container, signal);
  const restart = describeContainerState({ kind: 'restarted', exitCode: exitCode ?? null });
  const problem = findStateProblem(container);
  return problem === undefined ? restart : `${restart}; ${problem}`;
}

/** Explains why a container was not ready in a listing. `container` is its present state, and `view` is older. */
export function causeOf(
  container: ContainerDetails | undefined,
  record: Registration | undefined,
  missing: MissingRecord | undefined,
  view: EngineView,
): string {
  if (!container) return describeContainerState({ kind: 'removed' });
  const problem = describeLostNetwork(container) ?? missing?.cause ?? findStateProblem(container);
  if (problem !== undefined) return problem;
  if (!record) return explainNoService(container);
  if (record.drained) return 'it is drained';
  const listed = view.containers.find(({ id }) => id === container.id);
  if (record.usable || record.weight === 0 || listed?.state !== 'running') return 'it has only just started';
  if (findStateProblem(listed) !== undefined) return 'it has only just become healthy';
  return `its record ${record.path} cannot be used: ${explainUnusable(record, container.id, view)}`;
}

/** Explains the record of a container that is running and healthy in `view`. Only these three causes remain then. */
function explainUnusable({ problem, address }: Registration, id: string, { containers }: EngineView): string {
  if (problem !== null) return problem;
  const holders = addressHolders(containers);
  if (address === null || !holders.isHeldByOther(address, id)) return 'it is marked as out of service';
  const holder = containers.find((container) => container.id === holders.find(address));
  return `container ${holder?.name} has its address`;
}
