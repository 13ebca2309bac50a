/** Reads the containers that may be clients of ZooKeeper, with their addresses and start times. */
import type { ContainerSummary, Engine } from '../engine/index.js';
import { forEachConcurrently } from '../runtime/async/work-pool.js';
import type { OwnerContainer } from './owner.js';

export interface ClientContainer extends OwnerContainer {
  readonly addresses: readonly string[];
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
}

/** A higher limit is not needed: few containers are of interest, and each takes one request. */
const MAX_CONCURRENT_INSPECTIONS = 16;
const SERVICE_LABELS = ['zkd.service', 'com.docker.compose.service', 'com.docker.swarm.service.name'] as const;

/**
 * Reads all containers of the engine. The start time is read only for containers that `isOfInterest` selects, because
 * it takes another request for each.
 */
export async function readClients(
  engine: Engine,
  isOfInterest: (container: ClientContainer) => boolean,
): Promise<Clients> {
  const summaries = await engine.listContainers({});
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
    startedAtMs: null,
    finishedAtMs: null,
    networkOf: /^container:(.+)$/.exec(networkMode)?.[1] ?? null,
  };
}
