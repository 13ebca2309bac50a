/** An agent stores its rules in its lease, so that other commands can repeat its decisions. */
import { hasCode } from '../../../errors.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { ADVERTISE_MODES } from '../records/advertise.js';
import type { NetworkRules } from '../records/container-owner.js';
import type { RegistrationRules } from '../records/desired-records.js';
import { agentLeasePath, readLeaseHolder } from './leader-lease.js';

export const START_AGENT = cmd`zkd containers agent --explicit --detach`;
export const WAITING_FOR_AGENT = advice`No agent is running to register containers, so zkd waits for one. To start it: ${START_AGENT}`;

type PublishedRules = Pick<RegistrationRules, 'advertise' | 'isExplicit' | 'network' | 'hostAddress' | 'cluster'>;

export type AgentPresence =
  | { readonly state: 'absent' | 'unknown'; readonly rules?: undefined }
  /** Agents before 0.8.0 store no rules. */
  | { readonly state: 'running'; readonly description: string; readonly rules: PublishedRules | undefined };

export function publishedRules({
  advertise,
  isExplicit,
  network,
  hostAddress,
  cluster,
}: PublishedRules): PublishedRules {
  return { advertise, isExplicit, network, hostAddress, cluster };
}

/** Finds the agent that registers the containers of an engine below this root. */
export async function findAgent(session: ZooKeeperSession, engineId: string, root: string): Promise<AgentPresence> {
  try {
    const holder = await readLeaseHolder(session, agentLeasePath(engineId, root));
    if (!holder) return { state: 'absent' };
    return { state: 'running', description: holder.description, rules: parseRules(holder.details) };
  } catch (error) {
    if (hasCode(error, 'denied')) return { state: 'unknown' };
    throw error;
  }
}

/** Returns how the running agent chooses addresses, if that is known. */
export async function readNetworkRules(
  session: ZooKeeperSession,
  engineId: string,
  root: string,
): Promise<NetworkRules> {
  const { rules } = await findAgent(session, engineId, root);
  return { advertise: rules?.advertise, network: rules?.network };
}

const asText = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

function parseRules(stored: Readonly<Record<string, unknown>>): PublishedRules | undefined {
  const advertise = ADVERTISE_MODES.find((mode) => mode === stored['advertise']);
  if (advertise === undefined) return undefined;
  return {
    advertise,
    isExplicit: stored['isExplicit'] === true,
    network: asText(stored['network']),
    hostAddress: asText(stored['hostAddress']),
    cluster: asText(stored['cluster']),
  };
}
