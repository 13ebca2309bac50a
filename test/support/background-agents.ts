/** Stops the agents that commands of the tests have started in the background. */
import { stopWithoutRelease } from '../../src/cli/target/ensemble-agents.js';
import { AgentStore, loadAgentProcesses, type AgentScope } from '../../src/services/registry/detached/index.js';

/** Returns the ensemble, or the compose project that has its own ZooKeeper. */
const nameOf = ({ cluster, docker = '' }: AgentScope): string => cluster ?? docker.replace(/\/$/, '');

/** An agent would otherwise write into the tree of the next test file, or wait for a private engine that is gone. */
export async function stopBackgroundAgents(clusters: readonly string[]): Promise<void> {
  const store = new AgentStore(process.env, await loadAgentProcesses());
  const agents = (await store.listRunning()).filter(({ scope }) => clusters.includes(nameOf(scope)));
  await Promise.all(agents.map((agent) => stopWithoutRelease(agent, store.processes)));
}
