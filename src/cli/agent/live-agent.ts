/** Finds the agent of a managed ensemble. It first clears away automatic agents that only seem to be one. */
import type { Engine } from '../../engine/index.js';
import { hasCode } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { hasLostEnsemble, type AgentStore, type DetachedAgent } from '../../services/registry/detached/index.js';
import {
  agentLeasePath,
  findAgent,
  removeAutomaticHolders,
  type AgentPresence,
} from '../../services/registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { stopWithoutRelease } from '../target/ensemble-agents.js';
import { findLocalAgents } from './local-agents.js';

interface AgentQuery {
  readonly cluster: string;
  readonly root: string;
  readonly session: ZooKeeperSession;
}

interface QueryContext {
  readonly engine: Engine;
  readonly store: AgentStore;
  readonly isDryRun: boolean;
  readonly isDeclined: boolean;
}

interface LiveAgent {
  readonly agent: AgentPresence;
  /** Whether a detached agent that this command will not replace is running. It may still lack a session. */
  readonly isReconnecting: boolean;
}

export async function findLiveAgent(query: AgentQuery, context: QueryContext): Promise<LiveAgent> {
  const { cluster, root, session } = query;
  const { engine, store } = context;
  const mayReplace = !context.isDryRun && !context.isDeclined;
  const isReplaceable = ({ isAutomatic }: DetachedAgent): boolean => mayReplace && isAutomatic === true;
  // The processes are listed before the lease is read, so that an agent that starts meanwhile is not taken for stuck.
  const current: DetachedAgent[] = [];
  for (const local of await findLocalAgents({ cluster, root, chroot: session.chroot }, engine, store)) {
    // The agent of an earlier ensemble with this name may have the lease, but it is about to exit.
    if (!(await hasLostEnsemble(engine, local))) current.push(local);
    else if (isReplaceable(local)) await stopWithoutRelease(local, store.processes);
  }
  const [{ id }] = await Promise.all([engine.identify(), session.sync('/')]);
  let agent = await findAgent(session, id, root);
  if (mayReplace && agent.state === 'running' && agent.givesWay) {
    // The lease of a killed agent lasts until its session expires, even across a restart of the servers.
    await removeAutomaticHolders(
      session,
      agentLeasePath(id, root),
      (holder) => !store.processes.isRunning(holder),
    ).catch(ignoreError('The lease also ends with its session', { only: (error) => hasCode(error, 'denied') }));
    agent = await findAgent(session, id, root);
  }
  // An agent that has lost its lease may have an outdated login, or be in a long pause between its attempts.
  const stuck = agent.state === 'absent' ? current.filter(({ status }) => status !== 'starting') : [];
  for (const local of stuck.filter(isReplaceable)) await stopWithoutRelease(local, store.processes);
  return { agent, isReconnecting: !current.every(isReplaceable) };
}
