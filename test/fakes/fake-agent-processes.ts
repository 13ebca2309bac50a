/** The processes of detached agents, which report their start and do nothing else. */
import { randomUUID } from 'node:crypto';
import type { ProcessIdentity } from '../../src/runtime/process/process-info.js';
import type {
  AgentProcesses,
  SpawnedAgent,
  StartReport,
  StartRequest,
} from '../../src/services/registry/detached/agent-processes.js';
import { AgentStore } from '../../src/services/registry/detached/index.js';

export class FakeAgentProcesses implements AgentProcesses {
  readonly space = { host: 'fake-host', boot: randomUUID(), namespace: '' };
  readonly running = new Set<number>();
  /** Returns the report of each new agent. */
  onStart = async (): Promise<StartReport | undefined> => ({ status: 'leading', warnings: [] });
  /** The variables and the flags of each new agent. */
  readonly started: { readonly env: NodeJS.ProcessEnv; readonly argv: readonly string[] }[] = [];
  isMainProcess = (): boolean => false;
  #lastPid = 100;

  async spawn(env: NodeJS.ProcessEnv): Promise<SpawnedAgent> {
    this.#lastPid += 1;
    this.running.add(this.#lastPid);
    const store = new AgentStore(env, this);
    const start = async ({ stateFile, argv }: StartRequest): Promise<StartReport | undefined> => {
      this.started.push({ env, argv });
      const report = await this.onStart();
      const agent = await store.read(stateFile);
      if (agent && report && report.status !== 'failed') await store.write({ ...agent, status: report.status });
      return report;
    };
    return { pid: this.#lastPid, startedAt: '1', start };
  }

  isRunning({ pid }: ProcessIdentity): boolean {
    return this.running.has(pid);
  }

  async stop({ pid }: ProcessIdentity): Promise<void> {
    this.running.delete(pid);
  }
}
