/** Runs `containers` commands on an in-memory registry and engine. */
import { formatRecord, type ZkdRecord } from '../../../src/services/registry/records/records.js';
import type { FakeEngine } from '../../fakes/fake-engine.js';
import { isReadOnlyCall } from '../../fakes/intercepted-engine.js';
import { FakeZooKeeper } from '../../fakes/fake-session.js';
import { createWorld } from './ensemble-world.js';
import { runCommand, runJson, type RunOptions, type RunResult } from '../run-command.js';
import { CONNECT } from './znode-world.js';

export interface RegistryWorld {
  readonly znodes: FakeZooKeeper;
  readonly engine: FakeEngine;
  /** Starts a container on the network `app`, and registers it. */
  serve(service: string, name: string, record?: Partial<ZkdRecord>): Promise<string>;
  /** Registers an existing container, as an agent would. */
  register(service: string, name: string, record?: Partial<ZkdRecord>): Promise<void>;
  /** Runs `zkd containers <id> <argv> --connect ...`. */
  run(id: string, argv: readonly string[], options?: RunOptions): Promise<RunResult>;
  json(
    id: string,
    argv: readonly string[],
    options?: RunOptions,
  ): Promise<RunResult & { readonly document: Record<string, unknown> }>;
}

export async function createRegistryWorld(): Promise<RegistryWorld> {
  const znodes = new FakeZooKeeper();
  const world = { ...createWorld(), znodes };
  const { engine } = world;
  engine.addImage('web:1');
  await engine.createNetwork({ name: 'app' });
  const env = (options: RunOptions): RunOptions => ({ ...options, env: { ZKD_CONNECT: CONNECT, ...options.env } });
  const register: RegistryWorld['register'] = async (service, name, record = {}) => {
    const container = await engine.findContainer(name);
    const address = container?.networks.find((network) => network.name === 'app')?.address ?? '';
    const data = formatRecord({
      service,
      id: name,
      address,
      port: 80,
      registeredAtMs: Date.now() - 90_000,
      payload: 'none',
      tags: [],
      metadata: {},
      weight: 1,
      container: { id: container?.id ?? '', name, image: 'web:1' },
      engine: await engine.identify(),
      ...record,
    });
    znodes.put(`/docker/${service}/${name}`, { data });
  };
  return {
    znodes,
    engine,
    register,
    async serve(service, name, record) {
      const id = await engine.createContainer({ name, image: 'web:1', network: 'app' });
      await engine.startContainer(id);
      await register(service, name, record);
      return id;
    },
    run: (id, argv, options = {}) => runCommand(`containers:${id}`, argv, world, env(options)),
    json: (id, argv, options = {}) => runJson(`containers:${id}`, argv, world, env(options)),
  };
}

/** Returns a function that lists the mutating calls to ZooKeeper and the engine from now on, apart from `exec`. */
export function recordMutations({ engine, znodes }: RegistryWorld): () => string[] {
  const firstCall = engine.calls.length;
  const firstRequest = znodes.requests.length;
  return () => {
    const calls = engine.calls.slice(firstCall).map(({ method }) => method);
    const requests = znodes.requests.slice(firstRequest).map(({ method }) => method);
    return [
      ...calls.filter((method) => !isReadOnlyCall(method) && !['exec', 'close'].includes(method)),
      ...requests.filter((method) => /^(create|set|delete|transact)/.test(method)),
    ];
  };
}
