/** Finds and stops the detached agents of an ensemble that a command removes. */
import type { Engine } from '../../engine/index.js';
import {
  identifyEngine,
  isOnEngine,
  type AgentProcesses,
  type AgentStore,
  type DetachedAgent,
} from '../../services/registry/detached/index.js';

export async function findEnsembleAgents(name: string, engine: Engine, store: AgentStore): Promise<DetachedAgent[]> {
  const agents = (await store.listRunning()).filter(({ scope }) => scope.cluster === name);
  if (agents.length === 0) return [];
  const engineKey = await identifyEngine(engine);
  return agents.filter(({ scope }) => isOnEngine(scope, engineKey));
}

/** Stops the agent of a removed ensemble, and returns the message. It would exit by itself, but after the command. */
export async function stopOrphanedAgent(agent: DetachedAgent, processes: AgentProcesses): Promise<string> {
  await processes.stop(agent);
  return `The detached agent (process ${agent.pid}) has exited, because its ensemble was removed`;
}
