/** Chooses the balancer that `lb rm` removes. It needs no ZooKeeper, which may be gone already. */
import { listClusterNames } from '../../cluster/index.js';
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { findStoppedContainers } from '../../servers/access/index.js';
import {
  balancerNameOf,
  locateServers,
  ownershipOf,
  type RegistryIdentity,
  type SelectedRegistry,
} from '../registry/index.js';
import { readClaim } from './claim.js';
import { defaultNameOf } from './model/names.js';
import { describeRegistry, identityOf } from './model/settings.js';
import { findBalancers, type Balancer } from './observe.js';
import { balancerNotFoundError } from './remove.js';

export interface RemovalScope extends SelectedRegistry {
  /** Whether the scope is from variables, which only spare the balancers of other ZooKeepers that exist. */
  readonly isOnlyGuard: boolean;
}

export interface SparedBalancer {
  readonly container: string;
  readonly cause: string;
}

/** Why there is no balancer to remove. */
interface NoBalancer {
  /** Has the code `not-found`, or `refused` if a newer zkd created the balancer. */
  readonly error: ZkdError;
  /** The service's balancers, if all of them are outside the scope. */
  readonly skipped?: readonly SparedBalancer[];
}

/**
 * Finds a balancer by container name, or else by service within the scope. A default name means the ensemble's own
 * balancer, and never that of another managed ensemble. Rejects with `usage` if the service has several.
 */
export async function chooseBalancer(
  engine: Engine,
  nameOrService: string,
  scope: RemovalScope,
): Promise<{ readonly balancer: Balancer } | NoBalancer> {
  const balancers = await findBalancers(engine);
  const named =
    (await findOwnFallback(engine, balancers, nameOrService, scope)) ??
    balancers.find(({ name }) => name === nameOrService);
  if (named) {
    const isSpared = hasSharedName(named) && (await selectInScope(engine, [named], scope)).length === 0;
    return isSpared ? describeSpared(nameOrService, named.creation.service, [named], scope) : { balancer: named };
  }
  const ofService = balancers.filter(({ creation }) => creation.service === nameOrService);
  if (ofService.length === 0) return { error: await balancerNotFoundError(engine, nameOrService) };
  const [first, ...others] = await selectInScope(engine, ofService, scope);
  if (!first) return describeSpared(nameOrService, nameOrService, ofService, scope);
  if (others.length === 0) return { balancer: first };
  const names = [first, ...others].map(({ name }) => name);
  const message = `Service "${nameOrService}" has several balancers; specify one of them: ${names.join(', ')}`;
  throw new ZkdError('usage', message, { details: { balancers: names } });
}

/** Finds the selected ensemble's balancer that would have this name without the fallback. */
async function findOwnFallback(
  engine: Engine,
  balancers: readonly Balancer[],
  defaultName: string,
  { cluster, connect, unmanaged }: RemovalScope,
): Promise<Balancer | undefined> {
  const renamed = balancers.filter(({ name, creation }) => defaultNameOf(name, creation) === defaultName);
  if (renamed.length === 0) return undefined;
  const selected = cluster ?? (await locateServers(engine, { connect, unmanaged })).cluster;
  return renamed.find(({ creation }) => creation.registry.cluster === selected);
}

/** Whether any other ensemble would call its own balancer by the same name. */
function hasSharedName({ name, creation }: Balancer): boolean {
  return creation.registry.cluster !== null && name === balancerNameOf(creation.service);
}

async function selectInScope(engine: Engine, balancers: Balancer[], scope: RemovalScope): Promise<Balancer[]> {
  const { cluster: name, connect, unmanaged } = scope;
  if (name === undefined && !connect) return balancers;
  const byAddress = await locateServers(engine, { connect, unmanaged });
  const owners = await Promise.all(
    balancers.map(({ creation }) => locateServers(engine, identityOf(creation.registry))),
  );
  const own = balancers.filter(({ creation }, index) => {
    const owner = owners[index] ?? {};
    const hasName = name !== undefined && [owner.cluster, creation.registry.remote].includes(name);
    return hasName || ownershipOf(owner, byAddress) === 'own';
  });
  if (own.length > 0 || !scope.isOnlyGuard) return own;
  const isProtected = async ({ creation }: Balancer, index: number): Promise<boolean> => {
    const owner = owners[index] ?? {};
    if (name !== undefined) return existsOnEngine(engine, owner);
    if (ownershipOf(owner, byAddress) !== 'other') return hasOtherId(engine, owner, { ...scope, ...byAddress });
    if (identityOf(creation.registry).cluster !== undefined) return existsOnEngine(engine, owner);
    // An unrelated ZooKeeper may have got the port that the balancer has stored.
    const { kind } = await readClaim(engine, owner, scope.rivals);
    return kind === 'id' || kind === 'agent';
  };
  const areProtected = await Promise.all(balancers.map(isProtected));
  // Sparing one of several must not make zkd guess that another is meant.
  return areProtected.every(Boolean) ? [] : balancers;
}

/** Returns whether only the owner has the balancer's id. Two servers on one network may otherwise be one ensemble. */
async function hasOtherId(engine: Engine, owner: RegistryIdentity, selected: SelectedRegistry): Promise<boolean> {
  if (!owner.unmanaged || !selected.unmanaged) return false;
  const [ofOwner, ofSelected] = await Promise.all([
    readClaim(engine, owner, selected.rivals),
    readClaim(engine, { connect: selected.connect, registryId: owner.registryId }, selected.rivals),
  ]);
  return ofOwner.kind === 'id' && ['agent', 'none'].includes(ofSelected.kind);
}

async function existsOnEngine(engine: Engine, { cluster, unmanaged, connect }: RegistryIdentity): Promise<boolean> {
  if (cluster !== undefined) return (await listClusterNames(engine)).includes(cluster);
  if (unmanaged) return true;
  const stopped = await findStoppedContainers(engine, await engine.listContainers({}), connect?.servers ?? []);
  return stopped.flat().length > 0;
}

function describeSpared(
  argument: string,
  service: string,
  spared: readonly Balancer[],
  { cluster, isOnlyGuard }: RemovalScope,
): NoBalancer {
  const source = isOnlyGuard ? 'ZKD_CLUSTER' : '--cluster';
  const selection = cluster === undefined ? 'the ZooKeeper in ZKD_CONNECT' : `"${cluster}" (${source})`;
  const skipped = spared.map(({ name, creation }): SparedBalancer => ({
    container: name,
    cause: `it belongs to ${describeRegistry(creation.registry)}`,
  }));
  const owners = spared.map(({ name, creation }) => `"${name}" belongs to ${describeRegistry(creation.registry)}`);
  const message = `Service "${service}" has no balancer for ${selection}: ${owners.join(', ')}`;
  const error = new ZkdError('not-found', message, {
    suggestions: [
      cmd`zkd lb ls`,
      "To remove the balancer of another ZooKeeper, pass its container's name, and its ensemble in --cluster",
    ],
    details: { balancer: argument, balancers: spared.map(({ name }) => name), skipped },
  });
  return { error, skipped };
}
