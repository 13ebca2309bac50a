/**
 * Stores the rules that survive an agent, in the znode below which the agents queue for their lease. Other commands use
 * them to tell which containers the agent skips.
 */
import { hasCode, hasReason } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { parseStoredObject } from '../../../runtime/stored-format.js';
import { createNode } from '../../../znodes/index.js';
import { unlessMissing, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { describeFilter, isSameFilter, readFilter, type ContainerFilter } from '../records/container-filter.js';

interface StoredRules {
  /** The name of the agent's ensemble, if the agent knows it. */
  readonly cluster?: string;
  readonly filter?: ContainerFilter;
}

interface FoundRules extends StoredRules {
  readonly filter: ContainerFilter;
  /** Whether an agent of the user has stored them. An automatic agent leaves the znode empty. */
  readonly isStored: boolean;
}

export async function readStoredRules(session: ZooKeeperSession, leasePath: string): Promise<FoundRules> {
  const only = (error: unknown): boolean => hasCode(error, 'denied');
  const node = await unlessMissing(session.get(leasePath)).catch(ignoreError('No rules are known', { only }));
  const stored = parseStoredObject(node?.data ?? '');
  const { cluster, filter } = stored ?? {};
  return {
    cluster: typeof cluster === 'string' ? cluster : undefined,
    filter: readFilter(filter),
    isStored: stored !== undefined,
  };
}

const formatRules = ({ cluster, filter = [] }: StoredRules): Buffer =>
  Buffer.from(JSON.stringify({ cluster, ...(filter.length > 0 && { filter }) }));

/** Creates the znode together with the filter. An empty one would say that an agent takes all containers. */
export async function createStoredRules(session: ZooKeeperSession, path: string, rules: StoredRules): Promise<void> {
  if (!rules.filter?.length) return;
  const only = (error: unknown): boolean => hasReason(error, 'node-exists') || hasCode(error, 'denied');
  await createNode(session, { path, data: formatRules(rules), parents: true }).catch(
    ignoreError('The holder of the lease stores the rules', { only }),
  );
}

/** Stores the rules of the agent that holds the lease. Returns the warnings about the filter. */
export async function writeStoredRules(
  session: ZooKeeperSession,
  leasePath: string,
  { cluster, filter = [] }: StoredRules,
): Promise<string[]> {
  const stored = await readStoredRules(session, leasePath);
  const hasSameFilter = isSameFilter(stored.filter, filter);
  if (stored.isStored && stored.cluster === cluster && hasSameFilter) return [];
  const written = await session.set(leasePath, formatRules({ cluster, filter })).catch(
    ignoreError('The agent can register containers without storing its rules', {
      only: (error) => hasCode(error, 'denied'),
    }),
  );
  if (written || hasSameFilter) return describeFilterChange(stored.filter, filter);
  return [`No permission to store the filter in "${leasePath}", so other commands follow it only while the agent runs`];
}

/** Returns the warning for an agent that replaces or clears a stored filter. */
export function describeFilterChange(stored: ContainerFilter, filter: ContainerFilter = []): string[] {
  if (stored.length === 0 || isSameFilter(stored, filter)) return [];
  const change = filter.length === 0 ? 'clears it' : `replaces it with ${describeFilter(filter)}`;
  return [`The last agent had a filter (${describeFilter(stored)}), and this one ${change}`];
}
