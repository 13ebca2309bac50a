/** Helpers for tests with real containers behind real balancers: servers, their records, and HAProxy's state. */
import { beforeAll } from 'vitest';
import type { UpResult } from '../../../src/services/balancer/index.js';
import { readHaproxyState } from '../../../src/services/balancer/haproxy/inside.js';
import { slotsInUse } from '../../../src/services/balancer/haproxy/running.js';
import { serverKey } from '../../../src/services/balancer/servers/servers.js';
import { formatRecord } from '../../../src/services/registry/records/records.js';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { removeContainers } from '../app-containers.js';
import { openCountingEngine } from '../machines/counting-engine.js';
import { httpServerImage } from '../http-server.js';
import { docker, succeed, useEnsembles, type Cluster } from '../scenario.js';
import { resultOf, startZkd, type ZkdOptions } from '../zkd.js';

/** The image of all balancers. test/soak/latest-haproxy.test.ts repeats the tests with another one. */
export const HAPROXY = process.env['ZKD_TEST_HAPROXY'] ?? 'zkd/haproxy:2.6';

export interface StartedServer {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  /** `address:port` */
  readonly key: string;
}

export type UpDocument = Omit<UpResult, 'servers'>;

/** A counter that keeps names unique across the test files of a process. */
let count = 0;

/** Provides a test file with an ensemble of one member, and with helpers for its services and balancers. */
export function useBalancedServices() {
  const ensembles = useEnsembles();
  let cluster: Cluster;
  let session: ZooKeeperSession;
  let image: string;
  beforeAll(async () => {
    [{ cluster }, image] = await Promise.all([ensembles.share(), httpServerImage()]);
    session = await openSession({ servers: parseConnectString(cluster.connect).servers });
    ensembles.defer(() => session.close());
    ensembles.defer(() => removeContainers(`${cluster.name}-`));
  });
  const here = {
    ensembles,
    get cluster(): Cluster {
      return cluster;
    },
    get session(): ZooKeeperSession {
      return session;
    },
    /** The options that select this ensemble, for every zkd command of a test. */
    get only(): ZkdOptions {
      return { env: { ZKD_CLUSTER: cluster.name } };
    },
    /** Returns a unique name for a service or a balancer. A container with this name is removed at the end. */
    balancerName: (): string => `${cluster.name}-lb-${(count += 1)}`,
    /** Starts HTTP servers, and registers each. */
    async serve(service: string, serverCount: number): Promise<StartedServer[]> {
      const started = await Promise.all(Array.from({ length: serverCount }, () => here.start(service)));
      for (const served of started) await here.register(service, served);
      return started;
    },
    async start(service: string): Promise<StartedServer> {
      const name = `${cluster.name}-${service}-${(count += 1)}`;
      const network = `zkd-${cluster.name}`;
      const id = await docker('run', '--detach', '--name', name, '--network', network, '--env', `NAME=${name}`, image);
      const address = await docker(
        'inspect',
        '--format',
        `{{(index .NetworkSettings.Networks "${network}").IPAddress}}`,
        name,
      );
      return { id, name, address, key: `${address}:80` };
    },
    /** Writes a persistent record, which survives an outage of the ensemble. */
    async register(
      service: string,
      { id, name, address }: Pick<StartedServer, 'id' | 'name' | 'address'>,
      weight = 1,
      port = 80,
    ): Promise<void> {
      for (const parent of ['/docker', `/docker/${service}`])
        await session.create(parent, Buffer.alloc(0)).catch(() => undefined);
      const data = formatRecord({
        service,
        id: name,
        address,
        port,
        registeredAtMs: Date.now(),
        payload: 'none',
        tags: [],
        metadata: {},
        weight,
        container: { id, name, image },
        engine: await ensembles.engine.identify(),
      });
      await session.create(`/docker/${service}/${name}`, Buffer.from(data));
    },
    forget: (service: string, { name }: Pick<StartedServer, 'name'>): Promise<void> =>
      session.delete(`/docker/${service}/${name}`),
    /** Starts no agent, because the tests write the records and synchronize the balancers themselves. */
    up: (service: string, name: string, ...args: string[]): Promise<UpDocument> =>
      succeed<UpDocument>(['lb', 'up', service, '--name', name, '--image', HAPROXY, '--no-agent', ...args], here.only),
    /** Starts `lb sync --watch`, and resolves once it is watching. `stop` sends Ctrl-C, and returns the exit code. */
    async watch(name: string, ...args: string[]) {
      const child = startZkd(['lb', 'sync', name, '--watch', ...args], here.only);
      ensembles.defer(async () => child.kill('SIGKILL'));
      await new Promise<void>((resolve, reject) => {
        child.stderr.on('data', (chunk: Buffer) => {
          if (chunk.toString().includes('Watching')) resolve();
        });
        void child.then((end) => reject(new Error(`lb sync --watch exited: ${end.stderr}`)));
      });
      return {
        stop: async (): Promise<number> => {
          child.kill('SIGINT');
          return resultOf(await child).exitCode;
        },
      };
    },
    /**
     * Runs zkd, and sends it a signal after the engine has executed `call` but before zkd gets the response. Returns
     * the exit code.
     */
    async endAt(call: RegExp, args: readonly string[], signal: NodeJS.Signals): Promise<number> {
      const engine = await openCountingEngine();
      try {
        // The next run has to wait until this run's session expires.
        const env = { ...here.only.env, DOCKER_HOST: engine.url, ZKD_SESSION_TIMEOUT: '4s' };
        const child = startZkd([...args, '--json'], { env });
        let isHit = false;
        engine.onResponse = async ({ what, status }) => {
          if (isHit || status >= 300 || !call.test(what)) return;
          isHit = true;
          child.kill(signal);
          if (signal === 'SIGKILL') await child;
        };
        return resultOf(await child).exitCode;
      } finally {
        await engine.close();
      }
    },
    /** Returns HAProxy's servers and its current worker. */
    async haproxy(name: string) {
      const { running } = await readHaproxyState(ensembles.engine, name);
      return {
        servers: slotsInUse(running?.slots ?? [])
          .map(serverKey)
          .sort(),
        worker: running?.master.worker ?? null,
        slots: running?.slots ?? [],
      };
    },
    /** Waits until HAProxy has exactly these servers. */
    async awaitServers(name: string, expected: readonly StartedServer[]): Promise<void> {
      const keys = expected.map(({ key }) => key).sort();
      const has = async (): Promise<true | undefined> => {
        // HAProxy cannot be queried while its container restarts.
        const servers = await here.haproxy(name).then(
          (found) => found.servers,
          () => [],
        );
        return JSON.stringify(servers) === JSON.stringify(keys) ? true : undefined;
      };
      // Each poll starts a process in the container.
      if (await retryUntil(has, { timeoutMs: 60_000, intervalMs: 200 })) return;
      throw new Error(`${name} has ${(await here.haproxy(name)).servers.join(', ')} and not ${keys.join(', ')}`);
    },
  };
  return here;
}

/** Returns the item at this index, and throws if there is none. */
export function at<T>(list: readonly T[], index: number): T {
  const found = list[index];
  if (found === undefined) throw new Error(`The list has no item at index ${index}`);
  return found;
}
