/** Finds the balancers whose managed ensemble has no agent, or an outdated one, for `lb ls`. */
import { isInterruption } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { advice, type Advice } from '../../runtime/text/suggestion.js';
import type { Balancer } from '../../services/balancer/index.js';
import { describeOutdatedAgent, findAgent, startAgentCommand, withAgentAdvice } from '../../services/registry/index.js';
import type { Targets } from '../target/targets.js';
import { withBriefSession } from './brief-session.js';
import { ensembleTarget } from './ensemble-target.js';

interface SearchContext {
  readonly targets: Targets;
  readonly signal: AbortSignal;
}

interface FollowedRegistry {
  readonly cluster: string;
  readonly root: string;
  readonly names: string[];
}

/** Returns a warning for each such registry. */
export async function describeUnattendedBalancers(
  balancers: readonly Balancer[],
  context: SearchContext,
): Promise<Advice[]> {
  const only = (error: unknown): boolean => !isInterruption(error);
  const checks = groupByRegistry(balancers).map((registry) =>
    checkRegistry(registry, context).catch(ignoreError('The list is valid without ZooKeeper', { only })),
  );
  return (await Promise.all(checks)).filter((warning) => warning !== undefined);
}

function groupByRegistry(balancers: readonly Balancer[]): FollowedRegistry[] {
  const registries = new Map<string, FollowedRegistry>();
  for (const { name, container, creation } of balancers) {
    const { cluster, connect, root } = creation.registry;
    const hasChroot = connect?.includes('/') === true;
    if (cluster === null || hasChroot || container.state !== 'running') continue;
    const key = `${cluster}${root}`;
    registries.getOrInsert(key, { cluster, root, names: [] }).names.push(name);
  }
  return [...registries.values()];
}

async function checkRegistry(
  { cluster, root, names }: FollowedRegistry,
  context: SearchContext,
): Promise<Advice | undefined> {
  const engine = await context.targets.context.engine();
  const { id } = await engine.identify();
  const agent = await withBriefSession(ensembleTarget(cluster), context, (session) => findAgent(session, id, root));
  const outdated = describeOutdatedAgent(agent);
  if (agent.state !== 'absent' && outdated === undefined) return undefined;
  const containers = await engine.listContainers({});
  const targetFlags = ['--cluster', cluster];
  const command = startAgentCommand(agent, { root, chroot: null, cluster, containers, targetFlags });
  if (outdated !== undefined) return advice`${outdated}. To replace it: ${command}`;
  return withAgentAdvice(`No agent is running to update the servers of ${names.join(', ')}`, command);
}
