/** Reads how `containers run` has selected the ZooKeeper of a service, which may no longer exist. */
import { APP_LABEL } from '../../cluster/index.js';
import type { Engine } from '../../engine/index.js';
import { CONNECT_VARIABLE, parseIdentity, type RegistryIdentity } from '../registry/index.js';
import { inspectNamed } from './scope.js';

interface CreationTarget extends Pick<RegistryIdentity, 'cluster' | 'connect'> {
  readonly remote: string | undefined;
}

/** Returns one target for each container. It has a `cluster` only if the ensemble was selected by its name. */
export async function listCreationTargets(names: readonly string[], engine: Engine): Promise<CreationTarget[]> {
  const containers = await inspectNamed(names, engine);
  return containers.map(({ labels, env }) => ({
    cluster: labels[APP_LABEL.cluster],
    remote: labels[APP_LABEL.remote],
    connect: parseIdentity(undefined, env[CONNECT_VARIABLE]).connect,
  }));
}
