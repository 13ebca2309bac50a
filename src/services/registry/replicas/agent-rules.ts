/** Reads the rules by which the agent of an engine selects containers, or by which its last agent did. */
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { agentLeasePath } from '../agent/leader-lease.js';
import { findAgent } from '../agent/running-agent.js';
import { readStoredRules } from '../agent/stored-rules.js';
import { hasKnownServers, type RegistryIdentity } from '../ownership/identity.js';
import type { NamingRules } from '../records/container-services.js';
import type { ExclusionRules } from '../records/exclusion.js';

interface RulesQuery {
  readonly engineId: string;
  readonly root: string;
  readonly identity: RegistryIdentity | undefined;
}

interface AgentRules {
  readonly rules: ExclusionRules & NamingRules;
  readonly hasHadAgent: boolean;
}

export async function readAgentRules(
  session: ZooKeeperSession,
  { engineId, root, identity }: RulesQuery,
): Promise<AgentRules> {
  const path = agentLeasePath(engineId, root);
  const agent = await findAgent(session, engineId, root);
  // An empty znode is left by an agent of an earlier release, or by an automatic one, which takes only some containers.
  const isUnmanaged = identity !== undefined && identity.cluster === undefined;
  const hasHadAgent =
    agent.state !== 'absent' || agent.stored !== undefined || (isUnmanaged && (await session.exists(path)) !== null);
  const known = identity ?? { cluster: (await readStoredRules(session, path))?.cluster };
  // A tunnel or a proxy hides the servers, but the running agent of this engine has identified them.
  const selected = hasKnownServers(known) ? known : { ...known, cluster: agent.rules?.cluster };
  const { advertise, isExplicit, network, isAutomatic } = agent.rules ?? {};
  const registry = { ...selected, chroot: session.chroot, root };
  return { rules: { ...registry, advertise, isExplicit, network, isAutomatic, filter: agent.filter }, hasHadAgent };
}
