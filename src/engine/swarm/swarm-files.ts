/**
 * Manages the files of containers on a swarm, which are stored as configs and secrets. These are immutable, so new
 * content gets a new name.
 */
import { createHash } from 'node:crypto';
import { hasReason } from '../../errors.js';
import type { SwarmFile } from './placement.js';
import type { SwarmContainerSpec, ObjectReference, ServiceReferences } from './service-body.js';
import type { SwarmApi } from './swarm-api.js';
import type { ServiceSpec } from './swarm-json.js';
import { ignoreError } from '../../runtime/ignore-error.js';

type Kind = 'Config' | 'Secret';

const hashOf = ({ content }: SwarmFile): string => createHash('sha256').update(content).digest('hex').slice(0, 10);

export class SwarmFiles {
  readonly #api: SwarmApi;

  constructor(api: SwarmApi) {
    this.#api = api;
  }

  /** Creates the configs and secrets of a container that do not exist yet, and returns references to all of them. */
  async create({ placement }: SwarmContainerSpec): Promise<Pick<ServiceReferences, 'configs' | 'secret'>> {
    const createFile = async (file: SwarmFile): Promise<[SwarmFile, ObjectReference]> => {
      const kind = file.isSecret ? 'Secret' : 'Config';
      return [file, await this.#ensureExists(kind, `${file.name}-${hashOf(file)}`, file)];
    };
    const [configs, secret] = await Promise.all([
      Promise.all(placement.files.map(createFile)),
      this.#ensureExists('Secret', placement.secret.name, placement.secret),
    ]);
    return { configs: new Map(configs), secret };
  }

  /** Removes the files of a service, unless another service uses them. */
  async remove({ TaskTemplate }: ServiceSpec): Promise<void> {
    const { Configs, Secrets } = TaskTemplate.ContainerSpec;
    // The swarm does not remove files that are in use.
    const remove = (kind: Kind, id: string): Promise<void> =>
      this.#api
        .remove('remove a file', kind, id)
        .catch(ignoreError('A file that remains is reused by the next service'));
    await Promise.all([
      ...(Configs ?? []).map(({ ConfigID }) => remove('Config', ConfigID)),
      ...(Secrets ?? []).map(({ SecretID }) => remove('Secret', SecretID)),
    ]);
  }

  async #ensureExists(kind: Kind, name: string, { content }: SwarmFile): Promise<ObjectReference> {
    const body = { Name: name, Labels: {}, Data: Buffer.from(content).toString('base64') };
    const action = `store file "${name}" in the swarm`;
    try {
      const { id } = await this.#api.request<{ id: string }>(action, (docker) => docker[`create${kind}`](body));
      return { id, name };
    } catch (error) {
      if (!hasReason(error, 'name-taken')) throw error;
      const { ID } = await this.#api.request<{ ID: string }>(action, (docker) => docker[`get${kind}`](name).inspect());
      return { id: ID, name };
    }
  }
}
