/** Delivers configuration to the containers of a test, by calling the functions that the commands use. */
import { expect } from 'vitest';
import {
  changeKeys,
  parseTarget,
  planSingleDelivery,
  readDeliveryStatus,
  type TargetStatus,
  type DeliverySpec,
} from '../../../src/services/configuration/index.js';
import { viewEngine } from '../../../src/services/registry/index.js';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import type { useBalancedServices } from './balanced-services.js';
import { docker } from '../scenario.js';

/** A command to run after a delivery. It creates a file when it starts, and blocks until `unblockCommand` is called. */
export const BLOCKING_COMMAND = {
  kind: 'command',
  line: 'touch /tmp/begun; until [ -e /tmp/go ]; do sleep 0.1; done',
} as const;
export const unblockCommand = (name: string): Promise<string> => docker('exec', name, 'touch', '/tmp/go');

/** `services` has the ensemble and its engine. */
export function createDeliveryHelpers(services: ReturnType<typeof useBalancedServices>) {
  let count = 0;
  /** Returns a new name for a container that is removed after the test. */
  const containerName = (): string => `${services.cluster.name}-conf-${(count += 1)}`;
  /**
   * Delivers, and returns the outcome for each container: `delivered`, `unchanged`, `waiting`, or `failed: ...`.
   * It runs in this process, because starting zkd for each delivery would take most of the time.
   */
  const deliverIn = async (
    session: ZooKeeperSession,
    overrides: Partial<DeliverySpec>,
    targets: readonly string[],
  ): Promise<string[]> => {
    const delivery = await planSingleDelivery(
      { session, engine: services.ensembles.engine },
      {
        selector: { kind: 'named', targets: targets.map(parseTarget) },
        roots: { root: '/config', registry: '/docker' },
        source: { kind: 'keys', prefix: 'trouble', format: 'dotenv' },
        after: { kind: 'nothing' },
        owner: {},
        timeoutMs: 20_000,
        maxUnavailable: { count: 1 },
        by: null,
        identify: async () => ({}),
        ...overrides,
      },
      {
        signal: new AbortController().signal,
        onContainer: () => undefined,
        onWarning: () => undefined,
        onWait: () => undefined,
        onStart: () => undefined,
        allowsMissing: false,
        outageTimeoutMs: 10_000,
      },
    );
    const { outcomes } = await delivery.apply();
    return outcomes.map(({ outcome, error }) => (error ? `${outcome}: ${error.message}` : outcome));
  };
  const deliver = (overrides: Partial<DeliverySpec>, ...targets: string[]): Promise<string[]> =>
    deliverIn(services.session, overrides, targets);
  const startShell = async (name = containerName(), ...options: string[]): Promise<string> => {
    await docker('run', '--detach', '--name', name, ...options, 'zkd/haproxy:2.6', 'sleep', 'infinity');
    return name;
  };
  /** Waits until a file exists. It does not read the file, which is expensive for the engine. */
  const waitForFile = async (name: string, path: string): Promise<void> => {
    const exists = async () => ((await services.ensembles.engine.findFile(name, path)) ? true : undefined);
    expect(await retryUntil(exists, { timeoutMs: 60_000, intervalMs: 50 }), `${name} has no ${path}`).toBe(true);
  };
  const set = (key: string, value: string) =>
    changeKeys(services.session, { root: '/config', by: 'a test', changes: [{ key, value: Buffer.from(value) }] });
  const fileIn = async (name: string, path: string) =>
    (await services.ensembles.engine.readFile(name, path))?.toString();
  const statusOf = async (container: string): Promise<TargetStatus | undefined> => {
    const { engine } = services.ensembles;
    const { targets } = await readDeliveryStatus(services.session, { engine, view: await viewEngine(engine) });
    return targets.find((target) => target.container === container);
  };
  return { awaitFile: waitForFile, containerName, deliver, deliverIn, fileIn, set, startShell, statusOf };
}
