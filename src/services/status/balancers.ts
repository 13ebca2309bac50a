/** Reads the balancers of one registry, and compares their servers with the records. */
import type { Engine } from '../../engine/index.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import {
  describeBalancers,
  findBalancers,
  findNetworksToJoin,
  findRegistryBalancers,
  planSyncAll,
  selectFailing,
  type Balancer,
  type BalancerSummary,
} from '../balancer/index.js';
import { hasAddress } from '../registry/index.js';
import { isGone } from '../serving/index.js';
import type { RegistryFacts } from './read-registry.js';

export interface BalancerFacts {
  readonly balancer: Balancer;
  readonly summary: BalancerSummary;
  /** The registered servers that it does not have, as `address:port`. */
  readonly lacking: readonly string[];
  /** Why its servers could not be compared with the records. */
  readonly error: string | null;
  /** The paths of the usable records whose servers fail its health check. */
  readonly failing: readonly string[];
  /** The networks of its servers, if it reaches none of them. */
  readonly networksToJoin: readonly string[];
}

export async function readBalancerFacts(engine: Engine, facts: RegistryFacts): Promise<BalancerFacts[]> {
  const { session, identity, root } = facts;
  const isCandidate = ({ creation }: Balancer): boolean => creation.registry.root === root;
  const onEngine = await findBalancers(engine);
  // Their owners are found with the registry's id, which a user without balancers may not be allowed to read.
  if (!onEngine.some(isCandidate)) return [];
  const followers = await findRegistryBalancers(session, engine, identity);
  const reading = followers.filter(isCandidate).map((balancer) => readBalancer(engine, balancer, facts));
  return (await Promise.all(reading)).filter((found) => found !== undefined);
}

/** Returns undefined if the balancer has been removed meanwhile. */
async function readBalancer(
  engine: Engine,
  balancer: Balancer,
  facts: RegistryFacts,
): Promise<BalancerFacts | undefined> {
  const [[summary], [sync]] = await Promise.all([
    describeBalancers(engine, [balancer]),
    planSyncAll(facts.session, engine, [balancer]).preview(),
  ]);
  if (!summary) return undefined;
  const failing = summary.up === summary.total ? [] : await findFailing(engine, balancer, facts);
  const networksToJoin = await findNetworksToJoin(engine, summary);
  return {
    balancer,
    summary,
    lacking: sync?.servers?.added ?? [],
    error: sync?.error ?? null,
    failing,
    networksToJoin,
  };
}

async function findFailing(engine: Engine, balancer: Balancer, { registrations }: RegistryFacts): Promise<string[]> {
  const records = registrations
    .filter(hasAddress)
    .filter(({ service, usable }) => service === balancer.creation.service && usable);
  const servers = records.map((record) => ({ id: record.container?.id ?? '', endpoints: [record] }));
  const failing: readonly object[] = await selectFailing(engine, balancer, servers).catch(
    ignoreError('A balancer that has just stopped checks nothing', { only: isGone, fallback: [] }),
  );
  return servers.filter((server) => failing.includes(server)).flatMap(({ endpoints }) => endpoints[0]?.path ?? []);
}
