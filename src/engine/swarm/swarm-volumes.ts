/**
 * Tracks the volumes of containers on a swarm. A manager cannot list, inspect or remove volumes on other hosts. So zkd
 * records each volume in an entry: a swarm config with the volume's name, labels and location, which all managers can
 * read.
 */
import { randomBytes } from 'node:crypto';
import { hasReason } from '../../errors.js';
import { toUtc } from '../docker/containers.js';
import { formatFilters } from '../docker/resources.js';
import type { LabelFilter, Labels, VolumeSummary } from '../engine.js';
import type { SwarmContainerSpec } from './service-body.js';
import type { SwarmApi } from './swarm-api.js';
import type { SwarmConfig } from './swarm-json.js';

/** The label that marks a config as a volume entry. It is not reported as one of the volume's labels. */
const VOLUME_LABEL = 'zkd.swarm.volume';

/** Where the data of a volume is. */
export interface VolumeLocation {
  readonly host: string;
  /** The volume's name on the host. A random suffix prevents reusing the data of an earlier volume of the same name. */
  readonly source: string;
  /** An image that the host has. `folders` are the paths for which that image would create anonymous volumes. */
  readonly image: string;
  readonly folders: readonly string[];
}

interface VolumeEntry extends VolumeSummary {
  readonly id: string;
  readonly data: VolumeLocation | null;
}

export class SwarmVolumes {
  readonly #api: SwarmApi;

  constructor(api: SwarmApi) {
    this.#api = api;
  }

  async list(labels: LabelFilter = {}): Promise<VolumeEntry[]> {
    const query = { filters: formatFilters({ ...labels, [VOLUME_LABEL]: true }) };
    const found = await this.#api.request('list volumes', (docker) => docker.listConfigs(query));
    return (found as SwarmConfig[]).map(toVolumeEntry);
  }

  /** Creates the entry for a volume. Succeeds if one with this name already exists. */
  async create(name: string, labels: Labels, data: VolumeLocation | null): Promise<void> {
    const body = {
      Name: name,
      Labels: { ...labels, [VOLUME_LABEL]: 'true' },
      Data: Buffer.from(JSON.stringify(data)).toString('base64'),
    };
    try {
      await this.#api.request(`create volume "${name}"`, (docker) => docker.createConfig(body));
    } catch (error) {
      if (!hasReason(error, 'name-taken')) throw error;
    }
  }

  /** Returns the name on the host for each volume of a container. A volume that has no entry yet gets a new name. */
  async sourcesFor({ mounts = [] }: SwarmContainerSpec): Promise<ReadonlyMap<string, string>> {
    const known = new Map((await this.list()).map(({ name, data }) => [name, data?.source]));
    return new Map(
      mounts.map(({ volume = '' }) => [volume, known.get(volume) ?? `${volume}.${randomBytes(4).toString('hex')}`]),
    );
  }

  /** Records where the data of a container's volumes is stored. */
  async register(
    { mounts = [], tmpfs = {}, placement, image }: SwarmContainerSpec,
    sources: ReadonlyMap<string, string>,
  ): Promise<void> {
    const folders = [...mounts.map(({ target }) => target), ...Object.keys(tmpfs)];
    await Promise.all(
      mounts.map(({ volume = '', labels = {} }) =>
        this.create(volume, labels, { host: placement.host, source: sources.get(volume) ?? '', image, folders }),
      ),
    );
  }

  async rename(name: string, to: string, labels: Labels): Promise<void> {
    const found = (await this.list()).find((volume) => volume.name === name);
    if (!found) return;
    await this.create(to, labels, found.data);
    await this.unregister(found);
  }

  async unregister({ id, name }: VolumeEntry): Promise<void> {
    await this.#api.remove(`remove volume "${name}"`, 'Config', id);
  }
}

function toVolumeEntry({ ID, CreatedAt, Spec }: SwarmConfig): VolumeEntry {
  const { [VOLUME_LABEL]: _, ...labels } = Spec.Labels ?? {};
  const json = Buffer.from(Spec.Data ?? '', 'base64').toString('utf8');
  const data = JSON.parse(json || 'null') as VolumeLocation | null;
  return { id: ID, name: Spec.Name, labels, createdAt: toUtc(CreatedAt), data };
}
