/** Finds the containers that `--docker` selects for one side. */
import type { Engine } from '../../engine/index.js';
import { hasCode } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { discoverServers, findProjectEnsemble, type DockerRequest } from '../../servers/containers/index.js';
import type { FoundServers } from './target.js';

export async function findDockerServers(
  engine: Engine,
  request: DockerRequest,
  chroot: string | null,
): Promise<FoundServers> {
  const found = await discoverServers(engine, request);
  const text = found.description;
  return {
    name: chroot === null ? text : `${text}, chroot ${chroot}`,
    connect: { servers: found.servers.map(({ container, port }) => ({ host: container.name, port })), chroot },
    route: { kind: 'docker', text, engine, request, found },
  };
}

/** Returns the managed ensemble that a value of `--docker` stands for, as one of its members or as its project. */
export function findManagedEnsemble(engine: Engine, name: string): Promise<string | undefined> {
  const find = async (): Promise<string | undefined> =>
    (await findEnsembleOfMember(engine, name)) ?? findProjectEnsemble(engine, name);
  const only = (error: unknown): boolean => hasCode(error, 'engine-unavailable');
  return find().catch(ignoreError('The search for servers reports it', { only }));
}

async function findEnsembleOfMember(engine: Engine, name: string): Promise<string | undefined> {
  if (!/^(?:zkd-[^/]+|[\da-f]{12,64})$/.test(name)) return undefined;
  const container = await engine.findContainer(name);
  return container && 'zkd.member' in container.labels ? container.labels['zkd.cluster'] : undefined;
}
