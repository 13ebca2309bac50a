/**
 * The ZooKeeper that a command works on, with everything that is needed to connect to it. A target names files and
 * ensembles instead of holding their content, because keys and members can change while a command runs.
 */
import type { Route } from '../../servers/connection/index.js';
import type { Remote } from '../../servers/remotes/index.js';
import type { ConnectTarget } from '../../zookeeper/index.js';
import type { CredentialSource, TlsSource } from './credentials.js';
import type { Side } from './side.js';

interface CommonTarget {
  /** The name in prompts and summaries, such as `ensemble "zk"`. */
  readonly name: string;
  readonly side: Side;
  readonly credentials: CredentialSource;
  /** The user's TLS files. Without them, a secure ensemble that zkd manages is accessed with its own keys. */
  readonly tls: TlsSource | undefined;
  /** The tunnel. Undefined if the servers are reached directly. */
  readonly route: Route | undefined;
  /** The command that runs a shell on each server, with its placeholders. */
  readonly execVia: string | undefined;
  /** The path of the configuration file on each server, with its placeholders. */
  readonly serverConfig?: string;
  /** Whether every change requires a confirmation. */
  readonly isProtected: boolean;
}

/** An ensemble on the engine, selected by its name or because it is the only one. */
export interface EnsembleTarget extends CommonTarget {
  readonly kind: 'ensemble';
  readonly cluster: string;
}

export interface RemoteTarget extends CommonTarget {
  readonly kind: 'remote';
  readonly remote: Remote;
  readonly connect: ConnectTarget;
}

/** The servers of `--kube` or `--docker`, or those of a connection string, which may still belong to an ensemble. */
export interface AddressTarget extends CommonTarget {
  readonly kind: 'addresses';
  readonly connect: ConnectTarget;
  /** The ensemble in ZKD_CLUSTER, which `cluster env` sets with the addresses. It may also be an unrelated one. */
  readonly namedCluster: string | undefined;
  /** The ensemble in ZKD_CLUSTER, if the engine has confirmed that ZKD_CONNECT leads to it. */
  readonly confirmedCluster?: string;
}

/** What `--kube` or `--docker` has found. */
export type FoundServers = Pick<AddressTarget, 'name' | 'connect' | 'route'>;

export type Target = EnsembleTarget | RemoteTarget | AddressTarget;

/** Returns the connection string of a target, or undefined for an ensemble, whose addresses the engine knows. */
export const connectStringOf = (target: Target): ConnectTarget | undefined =>
  target.kind === 'ensemble' ? undefined : target.connect;

/** Returns whether the target's addresses are those that containers on the engine would have on this machine. */
export const mayBeOnEngine = ({ kind, route, execVia }: Target): boolean =>
  kind !== 'remote' && route === undefined && execVia === undefined;

/** Returns whether the addresses of its servers and clients say nothing about the containers of the engine. */
export const isBeyondEngine = ({ route }: Target): boolean => route !== undefined && route.kind !== 'docker';

/** Returns the route if zkd has found the servers by a name, so that their addresses mean nothing to the user. */
export const discoveredRouteOf = ({ route }: Target): Route | undefined =>
  route?.kind === 'kube' || route?.kind === 'docker' ? route : undefined;

/** Returns the same target as a managed ensemble, which keeps the user's credentials and TLS files. */
export function asEnsemble({ side, credentials, tls }: Omit<CommonTarget, 'name'>, cluster: string): EnsembleTarget {
  const name = `ensemble "${cluster}"`;
  return {
    kind: 'ensemble',
    cluster,
    name,
    side,
    credentials,
    tls,
    route: undefined,
    execVia: undefined,
    isProtected: false,
  };
}

/** Returns the target's name for prompts and summaries. Behind a tunnel, the same addresses are other servers. */
export function describeTarget({ kind, name, route }: Target): string {
  if (kind !== 'addresses') return name;
  if (route?.kind === 'ssh') return `${name} via ${route.text}`;
  return route?.kind === 'command' ? `${name} via "${route.text}"` : name;
}

/** Returns the managed ensemble whose name selects the same znodes in the same way, if one is known. */
export function equivalentEnsembleOf(target: Target): string | undefined {
  if (target.kind === 'ensemble') return target.cluster;
  if (target.kind === 'remote' || target.connect.chroot !== null) return undefined;
  return (target.execVia ?? target.serverConfig) === undefined ? target.confirmedCluster : undefined;
}
