/**
 * Removes the data of volumes on the hosts of a swarm: a container on each host empties them. A manager cannot remove
 * the volumes themselves. Volumes that are removed at the same time share the containers.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { hasReason, ZkdError } from '../../errors.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import type { VolumeLocation } from './swarm-volumes.js';
import type { Services } from './services.js';

type VolumeToEmpty = VolumeLocation & { readonly name: string };

interface Batch {
  readonly volumes: VolumeToEmpty[];
  /** By host. */
  readonly done: Promise<ReadonlyMap<string, Promise<void>>>;
}

/** Millions of files take a while. */
const REMOVAL_TIMEOUT_MS = 600_000;
/** How long the first one waits for others. */
const BATCH_DELAY_MS = 20;

export class VolumeEmptier {
  readonly #services: Services;
  #nextBatch: Batch | undefined;

  constructor(services: Services) {
    this.#services = services;
  }

  async empty(volume: VolumeToEmpty): Promise<void> {
    const next = (this.#nextBatch ??= this.#startBatch());
    next.volumes.push(volume);
    await (await next.done).get(volume.host);
  }

  #startBatch(): Batch {
    const volumes: VolumeToEmpty[] = [];
    const begin = async (): Promise<ReadonlyMap<string, Promise<void>>> => {
      await sleep(BATCH_DELAY_MS);
      this.#nextBatch = undefined;
      const hosts = await this.#services.hosts();
      const jobs = [...new Set(volumes.map(({ host }) => host))].map((id): readonly [string, Promise<void>] => {
        const host = hosts.find((other) => other.id === id);
        // With a host that is no longer in the swarm, its data is gone.
        if (!host) return [id, Promise.resolve()];
        if (host.unavailableReason !== null)
          return [id, Promise.reject(hostUnavailableError(host.name, host.unavailableReason))];
        return [
          id,
          this.#emptyOn(
            id,
            volumes.filter((volume) => volume.host === id),
          ),
        ];
      });
      for (const [, job] of jobs) job.catch(() => undefined);
      return new Map(jobs);
    };
    return { volumes, done: begin() };
  }

  async #emptyOn(host: string, volumes: readonly VolumeToEmpty[]): Promise<void> {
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
      Placement: { Constraints: [`node.id==${host}`] },
    };
    const job = { name: 'zkd-remove-data', template, timeoutMs: REMOVAL_TIMEOUT_MS };
    const work = this.#services.jobs.run(job, { onlyErrors: true });
    const ended = await work.catch((error: unknown) => {
      // No container has ever run there, unless its image was removed since.
      if (hasReason(error, 'no-such-image')) return undefined;
      throw error;
    });
    if (!ended) return;
    const { exitCode, stderr } = ended;
    if (exitCode !== 0) throw new ZkdError('failure', `The data cannot be removed: ${stderr.toString('utf8').trim()}`);
  }
}

const hostUnavailableError = (name: string, obstacle: string): ZkdError =>
  new ZkdError('failure', `its data is on host ${name}, which is ${obstacle}`, {
    suggestions: [advice`If the host is gone for good: ${cmd`docker node rm --force ${name}`}`],
  });
