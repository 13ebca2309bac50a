/** Renders remotes. */
import type { Remote } from '../../../servers/remotes/index.js';
import { describeEngine } from '../../flags/target/engine.js';
import type { ListView } from '../common/list.js';

export interface RemoteDocument {
  readonly name: string;
  /** The connection string, which is empty for a remote with `kube` or `docker`. */
  readonly connect: string;
  readonly protected: boolean;
  readonly via: string | null;
  readonly viaCommand: string | null;
  readonly execVia: string | null;
  readonly serverConfig: string | null;
  readonly docker: string | null;
  readonly dockerHost: string | null;
  readonly dockerContext: string | null;
  readonly kube: string | null;
  readonly kubeContext: string | null;
  readonly kubeContainer: string | null;
  readonly kubePort: string | null;
  readonly chroot: string | null;
  readonly authFile: string | null;
  readonly kerberos: boolean;
  readonly serverPrincipal: string | null;
  readonly clientConfig: string | null;
  readonly tlsCa: string | null;
  readonly tlsCert: string | null;
  readonly tlsKey: string | null;
  readonly tlsPassphraseFile: string | null;
  readonly tlsServerName: string | null;
}

export const remoteDocument = ({ name, connect, docker, isProtected, usesTicket, access }: Remote): RemoteDocument => ({
  name,
  connect: connect ?? '',
  protected: isProtected,
  via: access.via ?? null,
  viaCommand: access['via-command'] ?? null,
  execVia: access['exec-via'] ?? null,
  serverConfig: access['server-config'] ?? null,
  docker: docker?.name ?? null,
  dockerHost: docker?.engine['docker-host'] ?? null,
  dockerContext: docker?.engine.context ?? null,
  kube: access.kube ?? null,
  kubeContext: access['kube-context'] ?? null,
  kubeContainer: access['kube-container'] ?? null,
  kubePort: access['kube-port'] ?? null,
  chroot: access.chroot ?? null,
  authFile: access['auth-file'] ?? null,
  kerberos: usesTicket ?? false,
  serverPrincipal: access['server-principal'] ?? null,
  clientConfig: access['client-config'] ?? null,
  tlsCa: access['tls-ca'] ?? null,
  tlsCert: access['tls-cert'] ?? null,
  tlsKey: access['tls-key'] ?? null,
  tlsPassphraseFile: access['tls-passphrase-file'] ?? null,
  tlsServerName: access['tls-server-name'] ?? null,
});

/** Returns the connection string of a remote, or its place on Kubernetes or an engine. */
export function describeServers(remote: RemoteDocument): string {
  const { connect, docker, dockerHost, dockerContext, kube, kubeContext, chroot } = remote;
  if (kube === null && docker === null) return connect;
  const engine = describeEngine({ 'docker-host': dockerHost ?? undefined, context: dockerContext ?? undefined });
  const place = kube === null ? `${docker} ${engine}` : `${kube} in context "${kubeContext ?? ''}"`;
  return chroot === null ? place : `${place}, chroot ${chroot}`;
}

function describeTunnel({ via, viaCommand, docker, kube }: RemoteDocument): string {
  if (docker !== null) return 'docker';
  return kube === null ? (via ?? viaCommand ?? '-') : 'kubectl';
}

const yesOrNo = (value: boolean): string => (value ? 'yes' : 'no');

/** The list reads no files, so it cannot tell whether a client configuration turns TLS on. */
function describeTls({ tlsCa, clientConfig }: RemoteDocument): string {
  return tlsCa === null && clientConfig !== null ? 'see config' : yesOrNo(tlsCa !== null);
}

export const REMOTE_LIST: ListView<RemoteDocument> = {
  name: ({ name }) => name,
  columns: [
    { title: 'NAME', cell: ({ name }) => name },
    { title: 'CONNECT', cell: describeServers },
    { title: 'PROTECTED', cell: (remote) => yesOrNo(remote.protected) },
    { title: 'AUTH', dropOrder: 1, cell: ({ authFile, kerberos }) => yesOrNo(authFile !== null || kerberos) },
    { title: 'TLS', dropOrder: 2, cell: describeTls },
    { title: 'VIA', dropOrder: 3, cell: describeTunnel },
    { title: 'AUTH FILE', wide: true, cell: ({ authFile }) => authFile ?? '-' },
    { title: 'TLS CA', wide: true, cell: ({ tlsCa }) => tlsCa ?? '-' },
    { title: 'TLS CERT', wide: true, cell: ({ tlsCert }) => tlsCert ?? '-' },
    { title: 'EXEC VIA', wide: true, cell: ({ execVia }) => execVia ?? '-' },
    { title: 'CLIENT CONFIG', wide: true, cell: ({ clientConfig }) => clientConfig ?? '-' },
  ],
};
