/** Identifies the servers of a remote with `--docker`, for a command that needs no ZooKeeper. */
import type { Engine } from '../../engine/index.js';
import { hasCode } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { discoverServers } from '../../servers/containers/index.js';
import type { Remote } from '../../servers/remotes/index.js';
import { identifyServers, type RegistryIdentity } from '../../services/registry/index.js';
import type { CommandContext } from '../command-context.js';
import { engineOfRemote } from '../flags/target/engine.js';
import { queryOptionalEngine } from './ensemble-variables.js';

/** Returns an empty identity if the servers are gone, or are not on this engine. */
export async function identifyRemoteServers(
  remote: Remote,
  engine: Engine,
  context: CommandContext,
  interruption: () => AbortSignal,
): Promise<RegistryIdentity> {
  const { docker, access } = remote;
  if (!docker || !(await isEngineOf(remote, engine, context))) return {};
  const configFile = access['server-config'];
  const request = { name: docker.name, flag: '--docker', usesTls: false, configFile, interruption };
  const only = (error: unknown): boolean => hasCode(error, 'not-found') || hasCode(error, 'usage');
  const found = await discoverServers(engine, request).catch(ignoreError('The project may be gone', { only }));
  if (!found) return {};
  const identity = identifyServers(found.servers.map(({ container }) => container));
  const { chroot = '/' } = access;
  return { unmanaged: identity?.unmanaged, connect: { servers: [], chroot: chroot === '/' ? null : chroot } };
}

async function isEngineOf(remote: Remote, engine: Engine, context: CommandContext): Promise<boolean> {
  const choice = engineOfRemote(remote) ?? {};
  if (choice.dockerHost === engine.endpoint.url) return true;
  const ofRemote = await queryOptionalEngine(choice, context, (other) => other.identify());
  return ofRemote !== undefined && ofRemote.id === (await engine.identify()).id;
}
