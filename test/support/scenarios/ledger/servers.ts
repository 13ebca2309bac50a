/** Real servers in containers, which zkd manages or not. After their creation, a test controls them without zkd. */
import { vi } from 'vitest';
import { parseServerStatus, queryServer, quorumOf, type ServerStatus } from '../../../../src/zookeeper/index.js';
import { removeTestEnsemble } from '../../ensembles.js';
import { freePort } from '../../free-port.js';
import { docker, IMAGE, up, type Ensembles } from '../../scenario.js';

export const TICK_TIME_MS = 400;
/** The value that zkd sets for the ensembles that it manages. */
export const SYNC_LIMIT = 5;
/** A server takes a snapshot after at most this many transactions. */
export const SNAP_COUNT = 500;
export const SESSION_TIMEOUT_MS = 30_000;
export const POLLING = { timeout: 90_000, interval: 100 };

const SETTINGS = [
  'initLimit=25',
  'forceSync=no',
  'preAllocSize=64',
  `snapCount=${SNAP_COUNT}`,
  `maxSessionTimeout=${SESSION_TIMEOUT_MS}`,
];
const JAVA_OPTIONS = '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData';
const HEAP_MB = 128;

export interface Shape {
  readonly isManaged: boolean;
  readonly voterCount: number;
  readonly hasObserver: boolean;
  /** Whether the first member starts as a standalone server. Only for servers that zkd does not manage. */
  readonly isGrown: boolean;
}

export interface Server {
  readonly id: number;
  readonly container: string;
  readonly port: number;
  readonly isVoter: boolean;
}

export const idsOf = (servers: readonly Server[]): string => servers.map(({ id }) => id).join(', ');
export const containersOf = (servers: readonly Server[]): string[] => servers.map(({ container }) => container);
export const socketOf = ({ port }: Server): { host: string; port: number } => ({ host: '127.0.0.1', port });

/** Runs a command of docker on the containers of these servers. */
export async function control(command: 'start' | 'kill' | 'pause' | 'unpause', servers: readonly Server[]) {
  await Promise.all(servers.map(({ container }) => docker(command, container)));
}

/** Returns the status of a server that serves clients, and undefined for any other. */
export const readStatus = (server: Server): Promise<ServerStatus | undefined> =>
  queryServer(socketOf(server), 'srvr', { timeoutMs: 2000 })
    .then(parseServerStatus)
    .then((status) => (status.mode ? status : undefined))
    .catch(() => undefined);

/** Waits until all of these servers serve clients, and returns their leader. */
export function waitForLeader(servers: readonly Server[], timeout = POLLING.timeout): Promise<Server> {
  return vi.waitFor(
    async () => {
      const modes = (await Promise.all(servers.map(readStatus))).map((status) => status?.mode);
      const leader = servers[modes.findIndex((mode) => mode === 'leader' || mode === 'standalone')];
      if (leader && !modes.includes(undefined)) return leader;
      throw new Error(`The modes of the servers ${idsOf(servers)} are ${JSON.stringify(modes)}`);
    },
    { ...POLLING, timeout },
  );
}

export class Servers {
  constructor(
    readonly all: readonly Server[],
    /** The name of the ensemble, if zkd manages it. */
    readonly cluster?: string,
  ) {}

  get voters(): Server[] {
    return this.all.filter(({ isVoter }) => isVoter);
  }

  get quorum(): number {
    return quorumOf(this.voters.length);
  }

  /** The flags with which zkd selects these servers. */
  get target(): string[] {
    if (this.cluster !== undefined) return ['--cluster', this.cluster];
    return ['--connect', this.all.map(({ port }) => `127.0.0.1:${port}`).join()];
  }

  except(...excluded: readonly Server[]): Server[] {
    return this.all.filter((server) => !excluded.includes(server));
  }
}

interface ListedMember {
  readonly id: number;
  readonly container: string;
  readonly address: string;
  readonly role: string;
}

export const toServer = ({ id, container, address, role }: ListedMember): Server => ({
  id,
  container,
  port: Number(address.split(':').at(-1)),
  isVoter: role !== 'observer',
});

/** Creates and starts an ensemble that zkd manages. */
export async function startManagedServers(name: string, { voterCount, hasObserver }: Shape): Promise<Servers> {
  const { cluster } = await up(
    name,
    ...['--image', IMAGE, '--client-port', 'auto', '--size', String(voterCount)],
    ...['--observers', hasObserver ? '1' : '0', '--tick-time', `${TICK_TIME_MS}ms`],
    ...['--heap', `${HEAP_MB}m`, `--java-options=${JAVA_OPTIONS}`],
    ...SETTINGS.flatMap((setting) => ['--set', setting]),
  );
  return new Servers(cluster.members.map(toServer), name);
}

/** One folder for snapshots and logs halves the number of containers that a runbook starts. */
const PLAIN_OPTIONS = Object.entries({
  ZOO_DATA_LOG_DIR: '/data',
  ZOO_TICK_TIME: TICK_TIME_MS,
  ZOO_SYNC_LIMIT: SYNC_LIMIT,
  ZOO_ADMINSERVER_ENABLED: false,
  ZOO_4LW_COMMANDS_WHITELIST: '*',
  ZOO_CFG_EXTRA: SETTINGS.join(' '),
  ZK_SERVER_HEAP: HEAP_MB,
  JVMFLAGS: JAVA_OPTIONS,
  JMXDISABLE: true,
}).flatMap(([key, value]) => ['--env', `${key}=${value}`]);

/** Creates a network whose containers can keep their addresses, and returns the first three bytes of these. */
async function createNetwork(name: string): Promise<string> {
  // Docker allows fixed addresses only in an explicit subnet, so the first network only finds a free one.
  await docker('network', 'create', name);
  const subnet = await docker('network', 'inspect', '--format', '{{(index .IPAM.Config 0).Subnet}}', name);
  await docker('network', 'rm', name);
  await docker('network', 'create', '--subnet', subnet, name);
  return subnet.split('.').slice(0, 3).join('.');
}

/** Creates the containers of servers that zkd does not manage, but does not start them. */
export async function createPlainServers(name: string, { voterCount, hasObserver }: Shape): Promise<Servers> {
  const prefix = await createNetwork(`${name}-plain`);
  const ipOf = (id: number): string => `${prefix}.${10 + id}`;
  const servers: Server[] = [];
  for (let id = 1; id <= voterCount + Number(hasObserver); id += 1)
    servers.push({ id, container: `${name}-zk${id}`, port: await freePort(), isVoter: id <= voterCount });
  const lines = servers.map(
    ({ id, isVoter }) => `server.${id}=${ipOf(id)}:2888:3888${isVoter ? '' : ':observer'};2181`,
  );
  for (const { id, container, port } of servers)
    await docker(
      ...['create', '--name', container, '--network', `${name}-plain`, '--ip', ipOf(id)],
      ...['--publish', `127.0.0.1:${port}:2181`, ...PLAIN_OPTIONS],
      ...['--env', `ZOO_MY_ID=${id}`, '--env', `ZOO_SERVERS=${lines.join(' ')}`, IMAGE],
    );
  return new Servers(servers);
}

/** Runs a standalone server with the volumes and the port of a stopped member, for the duration of `work`. */
export async function withStandaloneServer(server: Server, work: () => Promise<void>): Promise<void> {
  const name = `${server.container}-standalone`;
  await docker(
    ...['run', '--detach', '--name', name, '--volumes-from', server.container],
    ...['--publish', `127.0.0.1:${server.port}:2181`, ...PLAIN_OPTIONS, '--env', `ZOO_MY_ID=${server.id}`, IMAGE],
  );
  await waitForLeader([server]);
  await work();
  await docker('rm', '--force', name);
}

/** Removes everything that has this name, including the sidecars of partitions. */
export async function removeServers(name: string, { engine }: Pick<Ensembles, 'engine'>): Promise<void> {
  const containers = (await engine.listContainers({})).filter((container) => container.name.includes(name));
  await Promise.all(containers.map(({ id }) => engine.removeContainer(id, { force: true, anonymousVolumes: true })));
  const networks = (await engine.listNetworks({})).filter((network) => network.name === `${name}-plain`);
  for (const { id } of networks) await engine.removeNetwork(id);
  await removeTestEnsemble(engine, name);
}
