/** Starts a detached agent, unless the same one is already running. */
import { readInternalAccess } from '../../../cluster/index.js';
import type { Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { systemClock } from '../../../runtime/async/retry-until.js';
import { unlessAborted } from '../../../runtime/process/interruption.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import type { ServerAddress } from '../../../zookeeper/index.js';
import type { SpawnedAgent, StartReport } from './agent-processes.js';
import type { AgentStore, DetachedAgent } from './agent-store.js';
import { hasLostEnsemble } from './ensemble-removal.js';
import { isSelected } from './scope.js';

const POLL_INTERVAL_MS = 100;

interface DetachRequest extends Pick<DetachedAgent, 'scope' | 'flags' | 'isAutomatic'> {
  /** The flags and the environment of the agent. */
  readonly argv: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

interface DetachContext {
  readonly store: AgentStore;
  readonly engine: Engine;
  readonly signal: AbortSignal;
  readonly findServers: () => Promise<readonly ServerAddress[]>;
  readonly warn: (text: string) => void;
}

export interface DetachResult {
  readonly status: 'leading' | 'standing-by';
  /** False if the agent was already running. */
  readonly changed: boolean;
  readonly pid: number;
  readonly logFile: string;
}

/**
 * Resolves once the agent has made its first pass or stands by. Rejects with the agent's error if it cannot start, and
 * with `conflict` if it is running with other flags.
 */
export async function startDetachedAgent(request: DetachRequest, context: DetachContext): Promise<DetachResult> {
  for (;;) {
    const running = await findRunning(request, context.store);
    const result = running ? await reuse(running, request, context) : await launch(request, context);
    if (result) return result;
    await systemClock.sleep(POLL_INTERVAL_MS, context.signal);
  }
}

async function findRunning(
  { scope, isAutomatic }: DetachRequest,
  store: AgentStore,
): Promise<DetachedAgent | undefined> {
  const agents = await store.listRunning();
  return agents.find((agent) => isSelected(agent.scope, scope) && agent.isAutomatic === isAutomatic);
}

/** Returns the result for a running agent, or undefined if it is still starting or had to be stopped. */
async function reuse(
  agent: DetachedAgent,
  { flags }: DetachRequest,
  { store, engine, warn }: DetachContext,
): Promise<DetachResult | undefined> {
  const { status, pid, logFile } = agent;
  if (await hasLostEnsemble(engine, agent)) {
    await store.processes.stop(agent);
    warn(`Stopped the agent of an earlier ensemble with the same name (process ${pid})`);
    return undefined;
  }
  const names = Object.keys({ ...agent.flags, ...flags });
  const different = names.filter((name) => agent.flags[name] !== flags[name]).map((name) => `--${name}`);
  if (different.length === 0) return status === 'starting' ? undefined : { status, changed: false, pid, logFile };
  const message = `The agent is already running (process ${pid}), but these flags differ: ${different.join(', ')}`;
  throw new ZkdError('conflict', message, {
    suggestions: [advice`Stop it, and then run this command again: ${cmd`zkd containers agent --stop`}`],
    details: { pid, logFile, flags: different },
  });
}

/** Starts the agent. Returns undefined if another command has started it first. */
async function launch(request: DetachRequest, context: DetachContext): Promise<DetachResult | undefined> {
  const { store, signal, warn } = context;
  const spawned = await spawnOnce(request, context);
  if (!spawned) return undefined;
  const { stateFile, logFile } = store.filesFor(request);
  try {
    const report = await unlessAborted(spawned.start({ argv: request.argv, stateFile, logFile }), signal);
    if (!report || report.status === 'failed') throw startError(report, logFile);
    for (const warning of report.warnings) warn(warning);
    return { status: report.status, changed: true, pid: spawned.pid, logFile };
  } catch (error) {
    await store.processes.stop(spawned);
    throw error;
  }
}

/** Creates the process and its state file. The agent starts only afterwards, so none can run without such a file. */
async function spawnOnce(
  request: DetachRequest,
  { store, engine, findServers }: DetachContext,
): Promise<SpawnedAgent | undefined> {
  const { scope, flags, env, isAutomatic } = request;
  const ensemble = scope.cluster === undefined ? undefined : await readInternalAccess(engine, scope.cluster);
  const servers = scope.servers ?? (ensemble ? await findServers() : []);
  const target = { scope, servers, ensembleId: ensemble?.id };
  const state = { ...store.filesFor(request), ...store.processes.space, ...target, flags, isAutomatic };
  return store.withLock(async () => {
    if (await findRunning(request, store)) return undefined;
    await store.removeLeftovers();
    const spawned = await store.processes.spawn(env);
    await store.write({ ...state, pid: spawned.pid, startedAt: spawned.startedAt, status: 'starting' });
    return spawned;
  });
}

function startError(report: Extract<StartReport, { status: 'failed' }> | undefined, logFile: string): ZkdError {
  if (report) return new ZkdError(report.failure.code, report.failure.message, report.failure);
  return new ZkdError('failure', 'The agent has exited before its first registration pass', {
    suggestions: [cmd`tail ${logFile}`],
    details: { logFile },
  });
}
