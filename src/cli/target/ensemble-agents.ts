/** Finds and stops the detached agents of an ensemble that a command removes. */
import type { Engine } from '../../engine/index.js';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import {
  identifyEngine,
  isOnEngine,
  type AgentProcesses,
  type AgentStore,
  type DetachedAgent,
} from '../../services/registry/detached/index.js';

const CLEAN_EXIT_TIMEOUT_MS = 200;

export async function findEnsembleAgents(name: string, engine: Engine, store: AgentStore): Promise<DetachedAgent[]> {
  const agents = (await store.listRunning()).filter(({ scope }) => scope.cluster === name);
  if (agents.length === 0) return [];
  const engineKey = await identifyEngine(engine);
  return agents.filter(({ scope }) => isOnEngine(scope, engineKey));
}

/** Stops the agent of a removed ensemble, and returns the message. It would exit by itself, but after the command. */
export async function stopOrphanedAgent(agent: DetachedAgent, processes: AgentProcesses): Promise<string> {
  await stopWithoutRelease(agent, processes);
  return `The detached agent (process ${agent.pid}) has exited, because its ensemble was removed`;
}

/** Stops an agent that may have lost its servers. */
export async function stopWithoutRelease(agent: DetachedAgent, processes: AgentProcesses): Promise<void> {
  await waitAtMost(CLEAN_EXIT_TIMEOUT_MS, processes.stop(agent));
  // A second signal ends the agent's attempts to release its records on servers that no longer exist.
  if (processes.isRunning(agent)) await processes.stop(agent);
}
