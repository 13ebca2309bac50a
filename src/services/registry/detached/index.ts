/** Runs an agent as a background process. This folder has its own index, so that `cluster down` loads only this. */
import type { AgentProcesses } from './agent-processes.js';

export type { AgentProcesses, BackgroundLink } from './agent-processes.js';
export { AgentStore, type DetachedAgent } from './agent-store.js';
export { enterBackground } from './background.js';
export { hasLostEnsemble } from './ensemble-removal.js';
export { identifyEngine, isOnEngine, isSelected, type AgentScope } from './scope.js';
export { startDetachedAgent, type DetachResult } from './start.js';

export const loadAgentProcesses = async (): Promise<AgentProcesses> =>
  (await import('./local-processes.js')).openLocalProcesses();
