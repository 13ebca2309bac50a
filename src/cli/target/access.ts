/** Finds the current servers of a target, and the keys and the tunnel to access them. */
import { withRenewedKeys, type Access, type Route } from '../../servers/connection/index.js';
import { ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { formatConnectString, sharesServer, type ServerAddress, type Tunnel } from '../../zookeeper/index.js';
import { loadCredentials, loadTls } from './credentials.js';
import { findServingEnsemble } from './find-ensemble.js';
import { createPlatform } from './platform.js';
import type { TargetContext } from './resolve-target.js';
import { connectStringOf, discoveredRouteOf, type AddressTarget, type RemoteTarget, type Target } from './target.js';

export interface AccessContext extends TargetContext {
  openTunnel(route: Route, servers: readonly ServerAddress[]): Promise<Tunnel>;
}

export interface AccessOptions {
  readonly isSuperUser?: boolean;
  /** Whether an attempt without TLS has failed. */
  readonly needsTls?: boolean;
}

export async function readTargetAccess(
  target: Target,
  options: AccessOptions,
  context: AccessContext,
): Promise<Access> {
  const credentials = await loadCredentials(target.credentials, context);
  const access = await findServers(target, options, context);
  return {
    ...access,
    ...(credentials.length > 0 && { auth: [...credentials, ...(access.auth ?? [])] }),
    platform: target.kind === 'ensemble' ? undefined : await createPlatform(target, context.env),
    name: discoveredRouteOf(target)?.text,
    whitelistSource: await findWhitelistSource(target),
    chroot: connectStringOf(target)?.chroot ?? undefined,
    origin: { flagPrefix: target.side, addressFixes: suggestAddressFixes(target) },
  };
}

async function findWhitelistSource({ route }: Target): Promise<string | undefined> {
  if (route?.kind !== 'docker') return undefined;
  const { describeWhitelist } = await import('../../servers/images/index.js');
  return describeWhitelist(route.found.servers.map(({ container }) => container));
}

function findServers(target: Target, options: AccessOptions, context: AccessContext): Promise<Access> {
  if (options.isSuperUser) return readAsSuperUser(target, context);
  if (target.kind === 'ensemble') return readEnsembleAccess(target, target.cluster, context);
  return readAddressAccess(target, options, context);
}

async function readAddressAccess(
  target: RemoteTarget | AddressTarget,
  { needsTls }: AccessOptions,
  context: AccessContext,
): Promise<Access> {
  const { servers } = target.connect;
  const tls = target.tls && (await loadTls(target.tls, context.env));
  if (target.route) return { servers, tls, tunnel: await context.openTunnel(target.route, servers) };
  const cluster = target.kind === 'addresses' ? target.namedCluster : undefined;
  const maySecure = needsTls === true || context.env['ZKD_TLS_CLUSTER'] === cluster;
  if (tls || cluster === undefined || !maySecure) return { servers, tls };
  // `cluster env` sets both ZKD_CONNECT and ZKD_CLUSTER. The keys of the named ensemble are used only if the connection
  // string points to that ensemble.
  const ofEnsemble = await readEnsembleAccess(target, cluster, context).catch(
    ignoreError('The connection string may work without the keys of the ensemble'),
  );
  return ofEnsemble && sharesServer(ofEnsemble.servers, servers) ? { ...ofEnsemble, servers } : { servers };
}

async function readEnsembleAccess({ tls }: Target, cluster: string, context: AccessContext): Promise<Access> {
  const { readAccess } = await import('./managed.js');
  const engine = await context.engine();
  const access = await readAccess(engine, cluster, tls && (() => loadTls(tls, context.env)));
  const hasOwnKeys = access.tls !== undefined && tls === undefined;
  return hasOwnKeys ? withRenewedKeys(access, () => readAccess(engine, cluster)) : access;
}

/** A connection string only selects the ensemble and the chroot. The addresses always come from the engine. */
async function readAsSuperUser(target: Target, context: AccessContext): Promise<Access> {
  if (target.route) {
    const way = discoveredRouteOf(target) ? `--${target.route.kind}` : 'a tunnel';
    throw new ZkdError('usage', `--super-user cannot be used with ${way}: it needs an ensemble that zkd manages`);
  }
  const cluster = await findServingEnsemble(target, context);
  if (cluster === undefined) {
    const connect = connectStringOf(target);
    const servers = JSON.stringify(connect && formatConnectString(connect));
    const message = `--super-user requires an ensemble managed by zkd, but ${servers} matches none of those running on this engine, or more than one`;
    throw new ZkdError('usage', message, { suggestions: ['--cluster NAME', cmd`zkd cluster ls`] });
  }
  const { readSuperUserAccess } = await import('../../cluster/index.js');
  return readSuperUserAccess(await context.engine(), cluster);
}

/** Returns what to check if no server responds. Undefined means the flag or variable with the connection string. */
function suggestAddressFixes(target: Target): Suggestion[] | undefined {
  if (discoveredRouteOf(target)) return [cmd`zkd doctor`];
  if (target.kind === 'addresses') return undefined;
  if (target.kind === 'ensemble') return [cmd`zkd cluster status ${target.cluster}`];
  const condition = target.route ? ', which have to work at the far end of the tunnel' : '';
  return [advice`Check the addresses of ${target.name}${condition}: ${cmd`zkd remote ls`}`];
}
