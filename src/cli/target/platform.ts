/** Creates the platform through which zkd reaches a target's servers beyond their client port. */
import { checkHost, expandExecVia } from '../../servers/connection/index.js';
import { loadKubePlatform } from '../../servers/kubernetes/index.js';
import type { Platform } from '../../servers/access/index.js';
import type { AddressTarget, RemoteTarget } from './target.js';

/** Returns undefined if the servers can only be containers of the engine. */
export async function createPlatform(
  { route, execVia, connect }: RemoteTarget | AddressTarget,
  env: NodeJS.ProcessEnv,
): Promise<Platform | undefined> {
  if (route?.kind === 'kube') {
    const { createKubePlatform } = await loadKubePlatform();
    return createKubePlatform(route.kubectl, route.workload);
  }
  if (execVia === undefined) return undefined;
  for (const { host } of connect.servers) checkHost(host);
  const { HostAccess } = await import('../../servers/access/index.js');
  return {
    accessTo(server, options) {
      checkHost(server.host);
      return new HostAccess(expandExecVia(execVia, server), server, env, options);
    },
  };
}
