/** An agent stores its rules in its lease, so that other commands can repeat its decisions. */
import { hasCode } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { ProcessIdentity } from '../../../runtime/process/process-info.js';
import { joinPath, listChildNames, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { ADVERTISE_MODES } from '../records/advertise.js';
import { describeFilter, isSameFilter, readFilter, type ContainerFilter } from '../records/container-filter.js';
import type { RegistrationRules } from '../records/desired-records.js';
import { hasKnownServers, type RegistryIdentity } from '../ownership/identity.js';
import { encodeName } from '../records/registry-paths.js';
import { earlierVersionPidOf, isAutomaticHolder, localProcessOf } from './automatic-lease.js';
import { AGENTS_PATH, agentLeasePath, readLeaseHolder } from './leader-lease.js';
import { readStoredRules, type StoredRules } from './stored-rules.js';

type PublishedRules = Pick<
  RegistrationRules,
  'advertise' | 'isExplicit' | 'network' | 'hostAddress' | 'cluster' | 'isAutomatic'
>;

export type AgentPresence = {
  /** The filter of the running agent, or else the stored one. */
  readonly filter: ContainerFilter;
} & (
  | {
      readonly state: 'absent' | 'unknown';
      /** The rules of the user's last agent, if there was one. */
      readonly stored?: StoredRules;
      readonly rules?: undefined;
    }
  | {
      readonly state: 'running';
      readonly description: string;
      readonly rules: PublishedRules;
      /** Whether it is an automatic agent, which leaves as soon as another one queues. */
      readonly givesWay: boolean;
      /** Whether it is an automatic or detached agent, whose lease identifies its process. */
      readonly isInBackground: boolean;
      /** If a background agent of this machine has this process id, an earlier release has started it. */
      readonly earlierVersionPid?: number;
      readonly stored?: undefined;
    }
);

/** Returns what an agent adds to the data of its lease. */
export function leaseDetailsOf(rules: RegistrationRules): object {
  const { advertise, isExplicit, network, hostAddress, cluster, filter = [] } = rules;
  const published: PublishedRules = { advertise, isExplicit, network, hostAddress, cluster };
  return { ...published, claimsAddresses: claimsAddresses(rules), ...(filter.length > 0 && { filter }) };
}

/**
 * Whether an agent of this ZooKeeper takes every balancer that has stored one of its addresses. One that selects an
 * ensemble by name does not, because the balancers of an ensemble have stored that name.
 */
export const claimsAddresses = (selected: RegistryIdentity): boolean =>
  selected.connect !== undefined && hasKnownServers(selected);

/** Whether such an agent runs on the engine, for any root. */
export async function hasClaimingAgent(session: ZooKeeperSession, engineId: string): Promise<boolean> {
  const path = joinPath(AGENTS_PATH, encodeName(engineId));
  const roots = await listChildNames(session, path);
  const holders = await Promise.all(roots.map((root) => readLeaseHolder(session, joinPath(path, root))));
  return holders.some((holder) => holder?.details['claimsAddresses'] === true);
}

/** Says whether a process of this machine still runs. */
export type ProcessCheck = (identity: ProcessIdentity) => boolean;

/**
 * Finds the agent that registers the containers of an engine below this root. A killed agent keeps its lease until its
 * session expires. With `isRunning`, it counts as absent at once if it was a background process of this machine.
 */
export async function findAgent(
  session: ZooKeeperSession,
  engineId: string,
  root: string,
  isRunning?: ProcessCheck,
): Promise<AgentPresence> {
  const path = agentLeasePath(engineId, root);
  const only = (error: unknown): boolean => hasCode(error, 'denied');
  const holder = await readLeaseHolder(session, path).catch(
    ignoreError('The state of the agent is reported as unknown', { only, fallback: 'unknown' as const }),
  );
  const local = typeof holder === 'object' ? localProcessOf(holder.details) : undefined;
  if (typeof holder !== 'object' || (local && isRunning?.(local) === false)) {
    const stored = await readStoredRules(session, path);
    return { state: holder === 'unknown' ? 'unknown' : 'absent', filter: stored?.filter ?? [], stored };
  }
  const { description, details } = holder;
  return {
    state: 'running',
    description,
    rules: parseRules(details),
    filter: readFilter(details['filter']),
    givesWay: isAutomaticHolder(details),
    isInBackground: details['startedAt'] !== undefined,
    earlierVersionPid: earlierVersionPidOf(details),
  };
}

/** Says that the running agent has another filter than one that would stand by, if that is so. */
export function describeOtherFilter(leader: AgentPresence, filter: ContainerFilter = []): string | undefined {
  if (leader.state !== 'running' || leader.givesWay || isSameFilter(leader.filter, filter)) return undefined;
  const filters = `${describeFilter(leader.filter)}, while this one has ${describeFilter(filter)}`;
  return `The running agent (${leader.description}) has ${filters}`;
}

const asText = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

function parseRules(stored: Readonly<Record<string, unknown>>): PublishedRules {
  return {
    advertise: ADVERTISE_MODES.find((mode) => mode === stored['advertise']) ?? 'network',
    isExplicit: stored['isExplicit'] === true,
    network: asText(stored['network']),
    hostAddress: asText(stored['hostAddress']),
    cluster: asText(stored['cluster']),
    isAutomatic: isAutomaticHolder(stored) && stored['repeatsRules'] !== true,
  };
}
