/** Helpers for tests of registered containers: servers in containers, running agents, and the registry's content. */
import { createInterface } from 'node:readline';
import { ZkdError } from '../../../src/errors.js';
import { listRegistrations, viewEngine, type Registration } from '../../../src/services/registry/index.js';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { removeContainers } from '../app-containers.js';
import { httpServerImage } from '../http-server.js';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { docker, type Cluster, type Ensembles } from '../scenario.js';
import { resultOf, startZkd, type ZkdResult } from '../zkd.js';

/** A line of an agent's log. */
export interface AgentLine {
  readonly time: string;
  readonly level: string;
  readonly event: string;
  readonly message: string;
  readonly service?: string;
  readonly container?: string;
}

export interface RunningAgent {
  readonly lines: readonly AgentLine[];
  /** Resolves with the first line of this event. */
  waitForEvent(event: string): Promise<AgentLine>;
  signal(name: NodeJS.Signals): void;
  end(): Promise<ZkdResult>;
}

/** A scenario with its own registry. Other containers of the engine may be registered too, but are not listed. */
export interface RegistryScenario {
  readonly root: string;
  /** Starts an HTTP server, and returns the container's name. */
  readonly serve: (suffix: string, ...flags: string[]) => Promise<string>;
  readonly agent: (...flags: string[]) => Promise<RunningAgent>;
  /** Lists the registrations of this scenario's containers, and those without a container. */
  readonly list: () => Promise<readonly Registration[]>;
  /** Waits until exactly these containers are registered and usable, and returns how many milliseconds that took. */
  readonly waitForRegistered: (...containers: string[]) => Promise<number>;
}

const TIMEOUT_MS = 60_000;

export interface RegistryScenarioOptions {
  readonly ensembles: Ensembles;
  readonly cluster: Cluster;
  /** The session for polling. Starting a process for each poll would take most of a test's time. */
  readonly session: () => ZooKeeperSession;
  /** A word for the containers' names and the registry's root. */
  readonly topic: string;
}

/** Creates a scenario whose containers run on the ensemble's network, and are registered in that ensemble. */
export function registryScenario({
  ensembles,
  cluster: { name: cluster, connect },
  session,
  topic,
}: RegistryScenarioOptions): RegistryScenario {
  const only = { env: { ZKD_CONNECT: connect } };
  ensembles.defer(() => removeContainers(`${prefix}-`));
  const root = `/${topic}`;
  const prefix = `${cluster}-${topic}`;
  const list = async (): Promise<readonly Registration[]> => {
    const { registrations } = await listRegistrations(session(), { root }, viewEngine(ensembles.engine));
    return registrations.filter(({ container }) => container === null || container.name.startsWith(prefix));
  };
  return {
    root,
    list,
    async serve(suffix, ...flags) {
      const container = `${prefix}-${suffix}`;
      const network = flags.includes('--network') ? [] : ['--network', `zkd-${cluster}`];
      // Each health check starts a process in the container, so only the tests that need one get it.
      const image = await httpServerImage(flags.some((flag) => flag.startsWith('--health')) ? 'checked' : 'plain');
      await docker('run', '--detach', '--name', container, ...network, ...flags, image);
      return container;
    },
    async agent(...flags) {
      const child = startZkd(['containers', 'agent', '--json', '--explicit', '--root', root, ...flags], only);
      const lines: AgentLine[] = [];
      createInterface({ input: child.stdout }).on('line', (line) => lines.push(JSON.parse(line) as AgentLine));
      ensembles.defer(async () => child.kill('SIGKILL'));
      return {
        lines,
        async waitForEvent(event) {
          const findLine = async (): Promise<AgentLine | undefined> => lines.find((line) => line.event === event);
          const found = await retryUntil(findLine, { timeoutMs: TIMEOUT_MS, intervalMs: 10 });
          if (!found) throw new Error(`The agent did not log "${event}":\n${JSON.stringify(lines, null, 1)}`);
          return found;
        },
        signal: (signal) => void child.kill(signal),
        end: async () => resultOf(await child),
      };
    },
    async waitForRegistered(...containers) {
      const startedAt = performance.now();
      let seen: unknown;
      const expected = JSON.stringify(containers.toSorted());
      const matches = async (): Promise<true | undefined> => {
        // The polling session may also need a moment to reconnect.
        const registrations = await list().catch((error: unknown) => {
          if (error instanceof ZkdError && error.code === 'zookeeper-unavailable') return undefined;
          throw error;
        });
        if (!registrations) return undefined;
        seen = registrations;
        const names = registrations.filter(({ usable }) => usable).map(({ container }) => container?.name ?? '');
        return JSON.stringify(names.sort()) === expected && registrations.length === containers.length
          ? true
          : undefined;
      };
      if (await retryUntil(matches, { timeoutMs: TIMEOUT_MS, intervalMs: 100 })) return performance.now() - startedAt;
      throw new Error(`Expected the registrations ${expected}, but found:\n${JSON.stringify(seen, null, 1)}`);
    },
  };
}
