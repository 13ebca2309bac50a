/** Recreates an ensemble on a swarm from its sample, using the Docker API directly. */
import Docker from 'dockerode';
import { openEngine } from '../../src/engine/index.js';
import { imageReplacements, readSample, withFolders, type SampleFile } from './samples.js';

interface Stored {
  readonly Name: string;
  readonly Labels: Record<string, string>;
  readonly Data: string;
}

interface SwarmSample {
  readonly network: Docker.NetworkCreateOptions;
  /** The sample of v2 has one secret; later ones have a list. */
  readonly secret?: Stored;
  readonly secrets?: readonly Stored[];
  readonly configs: readonly Stored[];
  readonly service: { TaskTemplate: { ContainerSpec: { Image: string; Mounts: Docker.MountSettings[] } } };
  readonly files: readonly SampleFile[];
}

const encoded = (stored: Stored): Stored => ({ ...stored, Data: Buffer.from(stored.Data).toString('base64') });
const idOf = async (creation: Promise<unknown>): Promise<string> => ((await creation) as { readonly id: string }).id;

/** Recreates the ensemble on a swarm with a single host, whose socket is `dockerHost`. */
export async function recreateOnSwarm(dockerHost: string, file: string): Promise<void> {
  const engine = await openEngine({ dockerHost });
  const docker = new Docker({ socketPath: dockerHost.slice('unix://'.length) });
  const [host] = await engine.swarm.listHosts();
  const replacements: Record<string, string> = {
    ...(await imageReplacements(engine)),
    'id-of-the-host': host?.id ?? '',
  };
  const read = (): SwarmSample => JSON.parse(readSample(file, replacements)) as SwarmSample;
  const { network, secret, secrets = [], configs, service, files } = read();
  replacements['id-of-the-network'] = await idOf(docker.createNetwork(network));
  for (const stored of secret ? [secret] : secrets)
    replacements[`id-of(${stored.Name})`] = await idOf(docker.createSecret(encoded(stored)));
  for (const config of configs)
    replacements[`id-of(${config.Name})`] = await idOf(docker.createConfig(encoded(config)));

  const { Image, Mounts } = service.TaskTemplate.ContainerSpec;
  const filler = await docker.createContainer({ Image, HostConfig: { Mounts } });
  await engine.writeFiles(filler.id, withFolders(files));
  await filler.remove();
  await docker.createService(read().service);
  await engine.close();
}
