/** Turns the options of `lb up` into a request, by looking up the networks on the engine. */
import { readDependentLabels, readInternalAccess } from '../../cluster/index.js';
import type { Engine } from '../../engine/index.js';
import { fullNetworkName } from '../registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { Certificate } from './model/certificate.js';
import type { FollowedRegistry } from './model/settings.js';
import type { UpRequest } from './up-request.js';

/** The balancer as the user has described it. Settings that are undefined keep their current value. */
export interface UpOptions extends Pick<UpRequest, 'service' | 'rivals' | 'project' | 'pull' | 'timeoutMs'> {
  /** The name of the container. By default, zkd chooses it. */
  readonly name?: string;
  readonly registry: Omit<FollowedRegistry, 'id'>;
  /** The explicit settings. The network may be the short name from a compose file. */
  readonly settings: Omit<UpRequest['explicit'], 'certificate'>;
  /** The new certificate. Null removes the current one. */
  readonly certificate: Certificate | null | undefined;
}

/** A request without the registry's id and the chosen name, which may both change until the plan is applied. */
export interface ResolvedRequest extends Omit<UpRequest, 'registry' | 'name'>, Pick<UpOptions, 'registry' | 'name'> {}

/**
 * Resolves the networks of a request. Rejects with `usage` if a short network name matches several compose projects.
 */
export async function resolveRequest(
  { settings, certificate, ...options }: UpOptions,
  engine: Engine,
  session: ZooKeeperSession,
): Promise<ResolvedRequest> {
  const { cluster, connect } = options.registry;
  const network = settings.network === undefined ? undefined : await fullNetworkName(engine, settings.network);
  const ensemble = cluster === null || connect !== null ? undefined : await readInternalAccess(engine, cluster);
  return {
    ...options,
    explicit: {
      ...settings,
      ...(certificate !== undefined && { certificate: certificate?.summary ?? null }),
      ...(network !== undefined && { network }),
    },
    certificate: certificate ?? undefined,
    network: ensemble?.network,
    dependentLabels: await readDependentLabels(engine, cluster ?? undefined),
    windowMs: session.timeoutMs,
  };
}
