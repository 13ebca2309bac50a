/**
 * Deletes the data in volumes on the hosts of a swarm. A manager cannot remove volumes on other hosts, so a container
 * on each host empties them instead. Volumes that are removed at the same time share one container per host.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { hasReason, ZkdError } from '../../errors.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import type { VolumeLocation } from './swarm-volumes.js';
import type { Services } from './services.js';
import type { SwarmHost } from './placement.js';
import { logIgnoredError, markHandled } from '../../runtime/ignore-error.js';

type VolumeToEmpty = VolumeLocation & { readonly name: string; readonly hasData: boolean };

interface Batch {
  readonly volumes: VolumeToEmpty[];
  /** The job on each host, by host id. */
  readonly done: Promise<ReadonlyMap<string, Promise<void>>>;
}

/** The timeout is long because a volume may contain millions of files. */
const REMOVAL_TIMEOUT_MS = 600_000;
/** How long the first volume of a batch waits for others to join. */
const BATCH_DELAY_MS = 20;

export class VolumeEmptier {
  readonly #services: Services;
  #nextBatch: Batch | undefined;

  constructor(services: Services) {
    this.#services = services;
  }

  async empty(volume: VolumeToEmpty): Promise<void> {
    this.#nextBatch ??= this.#startBatch();
    const batch = this.#nextBatch;
    batch.volumes.push(volume);
    const jobsByHost = await batch.done;
    await jobsByHost.get(volume.host);
  }

  #startBatch(): Batch {
    const volumes: VolumeToEmpty[] = [];
    return { volumes, done: this.#startJobs(volumes) };
  }

  /** Waits for more volumes to join the batch, and then starts one job on each of their hosts. */
  async #startJobs(volumes: readonly VolumeToEmpty[]): Promise<ReadonlyMap<string, Promise<void>>> {
    await sleep(BATCH_DELAY_MS);
    this.#nextBatch = undefined;
    const hosts = await this.#services.hosts();
    const jobs = new Map<string, Promise<void>>();
    for (const hostId of new Set(volumes.map(({ host }) => host))) {
      const host = hosts.find(({ id }) => id === hostId);
      // If a host has left the swarm, its data is gone with it.
      if (!host) continue;
      const hostVolumes = volumes.filter((volume) => volume.host === hostId);
      jobs.set(hostId, markHandled(this.#emptyOn(host, hostVolumes)));
    }
    return jobs;
  }

  async #emptyOn(host: SwarmHost, volumes: readonly VolumeToEmpty[]): Promise<void> {
    if (host.unavailableReason !== null) throw hostUnavailableError(host.name, host.unavailableReason);
    const [first] = volumes;
    const template = {
      ContainerSpec: {
        Image: first?.image ?? '',
        User: '0:0',
        Command: ['find', '/volumes', '-mindepth', '2', '-delete'],
        Mounts: [
          ...volumes.map(({ source }, index) => ({ Type: 'volume', Source: source, Target: `/volumes/${index}` })),
          ...(first?.folders ?? []).map((folder) => ({ Type: 'tmpfs', Target: folder })),
        ],
      },
      Placement: { Constraints: [`node.id==${host.id}`] },
    };
    const job = { name: 'zkd-remove-data', template, timeoutMs: REMOVAL_TIMEOUT_MS };
    const result = await this.#services.jobs.run(job, { onlyErrors: true }).catch((error: unknown) => {
      if (!hasReason(error, 'no-such-image')) throw error;
      if (volumes.some(({ hasData }) => hasData)) throw missingImageError(host.name, template.ContainerSpec.Image);
      logIgnoredError('A host that has never run the container has no data', error);
    });
    if (!result) return;
    const { exitCode, stderr } = result;
    if (exitCode !== 0)
      throw new ZkdError('failure', `Cannot remove the data of the volumes: ${stderr.toString('utf8').trim()}`);
  }
}

const missingImageError = (name: string, image: string): ZkdError =>
  new ZkdError('failure', `Cannot remove the data on host ${name} until that host has the image ${image}`);

const hostUnavailableError = (name: string, reason: string): ZkdError =>
  new ZkdError('failure', `Cannot remove the data on host ${name}, which is ${reason}`, {
    suggestions: [advice`If the host is permanently gone: ${cmd`docker node rm --force ${name}`}`],
  });
