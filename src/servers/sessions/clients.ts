/** Reads the containers or pods that may be clients of ZooKeeper, with their addresses and start times. */
import type { Connection, InspectorOptions } from '../connection/index.js';
import { COMPOSE_LABEL, type ContainerSummary, type Engine } from '../../engine/index.js';
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import { Unavailable, type ClientPods } from '../access/index.js';
import type { OwnerContainer } from './owner.js';

export interface ClientContainer extends OwnerContainer {
  readonly addresses: readonly string[];
  /** The host name that its processes see; null if that was not requested. */
  readonly hostname: string | null;
  /** When the container started, in milliseconds since 1970; null if that was not requested. */
  readonly startedAtMs: number | null;
  /** When the container stopped running; null while it runs. */
  readonly finishedAtMs: number | null;
  /** The container whose network this one shares. */
  readonly networkOf: string | null;
}

export interface Clients {
  readonly containers: readonly ClientContainer[];
  /** Addresses of the engine's host on its networks. */
  readonly gateways: readonly string[];
  /** Present if the clients were searched on Kubernetes, instead of on an engine. */
  readonly kubernetes?: ClientPods;
}

/** A higher limit is not needed: few containers are of interest, and each takes one request. */
const MAX_CONCURRENT_INSPECTIONS = 16;
const SERVICE_LABELS = ['zkd.service', COMPOSE_LABEL.service, 'com.docker.swarm.service.name'] as const;

export interface ClientSearch extends Pick<InspectorOptions, 'queryEngine' | 'warn'> {
  readonly connection: Pick<Connection, 'platform'>;
}

/**
 * Searches the place where the servers run for clients with these IP addresses, and for the containers with these ids.
 * Returns undefined if that place is unavailable. The engine lists its containers without waiting for the addresses.
 */
export async function findClients(
  { connection, queryEngine, warn }: ClientSearch,
  addresses: ReadonlySet<string> | Promise<ReadonlySet<string>>,
  ids: ReadonlySet<string | null | undefined> = new Set(),
): Promise<Clients | undefined> {
  const kubernetes = await connection.platform?.findClientPods?.([...(await addresses)]);
  if (kubernetes) return toPodClients(kubernetes, warn);
  return queryEngine(async (engine) => {
    const [summaries, ips] = await Promise.all([engine.listContainers({}), addresses]);
    const isClient = (container: ClientContainer): boolean =>
      ids.has(container.id) || container.addresses.some((address) => ips.has(address));
    return readClients(engine, summaries, isClient);
  });
}

function toPodClients(kubernetes: ClientPods | Unavailable, warn: ClientSearch['warn']): Clients | undefined {
  if (!(kubernetes instanceof Unavailable)) return { containers: [], gateways: [], kubernetes };
  warn(`Cannot identify the clients' pods: ${kubernetes.reason}`);
  return undefined;
}

/**
 * Describes the listed containers. The host name and the times are read only for containers that `isOfInterest`
 * selects, because that takes another request for each.
 */
async function readClients(
  engine: Engine,
  summaries: readonly ContainerSummary[],
  isOfInterest: (container: ClientContainer) => boolean,
): Promise<Clients> {
  const containers = new Map(summaries.map((summary) => [summary.id, toClient(summary)]));
  await forEachConcurrently(
    [...containers.values()].filter(isOfInterest).map(({ id }) => id),
    MAX_CONCURRENT_INSPECTIONS,
    async (id) => {
      const details = await engine.findContainer(id);
      const client = containers.get(id);
      if (!details || !client) return;
      containers.set(id, {
        ...client,
        hostname: details.hostname,
        startedAtMs: parseTime(details.startedAt),
        finishedAtMs: details.state === 'running' ? null : parseTime(details.finishedAt),
      });
    },
  );
  const gateways = summaries.flatMap(({ networks }) => networks.flatMap(({ gateway }) => gateway || []));
  return { containers: [...containers.values()], gateways: [...new Set(gateways)] };
}

const parseTime = (text: string | null): number | null => (text === null ? null : Date.parse(text));

function toClient({ id, name, image, state, labels, networks, networkMode }: ContainerSummary): ClientContainer {
  return {
    id,
    name,
    image,
    state,
    service: SERVICE_LABELS.map((label) => labels[label]).find((value) => value !== undefined && value !== '') ?? null,
    addresses: networks.flatMap(({ address }) => address || []),
    hostname: null,
    startedAtMs: null,
    finishedAtMs: null,
    networkOf: /^container:(.+)$/.exec(networkMode)?.[1] ?? null,
  };
}
