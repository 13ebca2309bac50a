/** Updates the balancers of an engine once. */
import { guardChanges, type Engine } from '../../engine/index.js';
import { hasCode, messageOf, ZkdError } from '../../errors.js';
import { findRegistryId, listRegistrations, servicePath, type AddressedRegistration } from '../registry/index.js';
import type { ChangePlan } from '../../runtime/change.js';
import { cmd, type Advice } from '../../runtime/text/suggestion.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { selectFollowers, type FollowedZooKeeper } from './followers.js';
import { readStateAfterChecks } from './haproxy/inside.js';
import { describeRegistry } from './model/settings.js';
import { findBalancers, type Balancer } from './observe.js';
import { selectBalancers, balancerNotFoundError } from './remove.js';
import { selectBalanced } from './servers/servers.js';
import { previewSync, syncBalancer, type SyncOutcome, type SyncRequest } from './sync.js';

export interface SyncedBalancer {
  readonly name: string;
  readonly service: string;
  readonly changed: boolean;
  /** The changes to the servers; null if the update failed. */
  readonly servers: SyncOutcome | null;
  readonly error: string | null;
}

/**
 * Finds the balancers of this engine that follow the selected registry. Unless `names` is empty, only those with these
 * container names or services are returned, and a name without a balancer is rejected with `not-found`.
 */
export async function findRegistryBalancers(
  session: ZooKeeperSession,
  engine: Engine,
  selected: FollowedZooKeeper,
  names: readonly string[] = [],
): Promise<Balancer[]> {
  const [all, registryId] = await Promise.all([findBalancers(engine), findRegistryId(session)]);
  const candidates = names.length === 0 ? all : selectBalancers(all, names);
  const followers = await selectFollowers(engine, candidates, { ...selected, registryId });
  const missing = names.find((name) => selectBalancers(followers, [name]).length === 0);
  if (missing === undefined) return followers;
  const [other] = selectBalancers(all, [missing]);
  throw other ? otherRegistryError(other) : await balancerNotFoundError(engine, missing);
}

function otherRegistryError({ name, creation }: Balancer): ZkdError {
  return new ZkdError(
    'not-found',
    `Balancer "${name}" follows another registry: ${describeRegistry(creation.registry)}`,
    {
      suggestions: [
        'Select that registry with --cluster or --connect',
        'If its ZooKeeper has got another port, remove it with "zkd lb rm", and repeat its "zkd lb up"',
      ],
      details: { balancer: name },
    },
  );
}

/** Returns the command that updates this balancer, whichever ensemble the user's variables select. */
export function syncCommand({ name, creation }: Balancer): Advice {
  const { cluster, connect } = creation.registry;
  const hasChroot = connect?.includes('/') === true;
  if (cluster !== null && !hasChroot) return cmd`zkd lb sync ${name} --cluster ${cluster}`;
  return cmd`zkd lb sync ${name} ${connect === null ? [] : ['--connect', connect]}`;
}

/** Plans the update of these balancers. With `only`, it changes only the servers of that container. */
export function planSyncAll(
  session: ZooKeeperSession,
  engine: Engine,
  balancers: readonly Balancer[],
  only?: SyncRequest['only'],
): ChangePlan<SyncedBalancer[]> {
  // If this process is suspended until its session expires, the instances that it has read are outdated.
  const guarded = guardChanges(engine, () => session.sync('/'));
  const update = async (request: SyncRequest): Promise<SyncOutcome> => {
    const synced = await syncBalancer(guarded, { ...request, only });
    // Wait for the health checks of new servers, because the caller may send requests next.
    if (synced.added.length > 0) await readStateAfterChecks(engine, request.containerId);
    return synced;
  };
  return {
    preview: () => syncEach(session, balancers, (request) => previewSync(engine, { ...request, only })),
    apply: () => syncEach(session, balancers, update),
  };
}

/** Calls `sync` for each balancer. A failure of one does not stop the others. */
function syncEach(
  session: ZooKeeperSession,
  balancers: readonly Balancer[],
  sync: (request: SyncRequest) => Promise<SyncOutcome>,
): Promise<SyncedBalancer[]> {
  return Promise.all(
    balancers.map(async ({ name, container, creation }): Promise<SyncedBalancer> => {
      const { service, registry } = creation;
      try {
        if (container.state !== 'running')
          throw new ZkdError('conflict', `its container is not running (${container.state})`);
        const instances = await readInstances(session, registry.root, service);
        const synced = await sync({
          name,
          containerId: container.id,
          network: creation.network,
          service,
          instances,
          windowMs: session.timeoutMs,
        });
        return { name, service, changed: synced.how !== 'unchanged', servers: synced, error: null };
      } catch (error) {
        // Without the registry no balancer can be updated.
        if (hasCode(error, 'zookeeper-unavailable')) throw error;
        return { name, service, changed: false, servers: null, error: messageOf(error) };
      }
    }),
  );
}

/**
 * Reads the instances of a service. Rejects with `denied` if some cannot be read: an unreadable instance must
 * not count as removed.
 */
export async function readInstances(
  session: ZooKeeperSession,
  root: string,
  service: string,
): Promise<AddressedRegistration[]> {
  const { registrations, denied } = await listRegistrations(session, { root, service }, Promise.resolve(undefined));
  if (denied.length === 0) return selectBalanced(registrations);
  throw new ZkdError('denied', `No permission to read the instances of service "${service}": ${denied.join(', ')}`, {
    details: { paths: denied, path: servicePath(root, service) },
  });
}
