/** Names a ZooKeeper that zkd does not manage for its backups. The names have no chroot, like the backups. Pure. */
import type { ExternalNames } from '../../operations/backup/index.js';
import { formatServer } from '../../zookeeper/index.js';
import type { AddressTarget, RemoteTarget } from './target.js';

export function backupNamesOf(target: AddressTarget | RemoteTarget): ExternalNames {
  const names = nameServers(target);
  if (target.kind === 'addresses') return names;
  const { name } = target.remote;
  return { ...names, label: name, description: `remote "${name}" (${names.description})` };
}

function nameServers({ route, connect, execVia }: AddressTarget | RemoteTarget): ExternalNames {
  if (route?.kind === 'kube') {
    const { context, namespace, name, pods } = route.workload;
    const identity = ['kube', context, namespace, name, pods[0]?.container];
    return { label: `${namespace}-${name}`, description: route.text, identity };
  }
  if (route?.kind === 'docker') {
    const identity = ['docker', route.engine.endpoint.url, ...connect.servers.map(({ host }) => host)];
    return { label: route.found.name, description: route.text, identity };
  }
  const servers = connect.servers.map(formatServer).sort();
  // With another tunnel or another command for the shell, the same addresses may belong to other servers.
  const identity = ['connect', servers.join(), route?.text, execVia];
  return { label: servers[0] ?? '', description: servers.join(), identity };
}
