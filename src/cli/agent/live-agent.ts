/** Finds the agent of a managed ensemble. It first clears away the agents that only seem to be one. */
import type { Engine } from '../../engine/index.js';
import { hasCode } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { hasLostEnsemble, type AgentStore, type DetachedAgent } from '../../services/registry/detached/index.js';
import {
  agentLeasePath,
  findAgent,
  removeBackgroundHolders,
  type AgentPresence,
} from '../../services/registry/index.js';
import type { ServerAddress, ZooKeeperSession } from '../../zookeeper/index.js';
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
  /** Returns the addresses that the ensemble has now. */
  readonly findServers: () => Promise<readonly ServerAddress[]>;
  /** Returns whether the command starts an agent if it finds none. */
  readonly startsSuccessor: () => Promise<boolean>;
}

interface LiveAgent {
  readonly agent: AgentPresence;
  /** Whether a detached agent that this command will not replace is running. It may still lack a session. */
  readonly isReconnecting: boolean;
  /** The detached agents of the user that were started with ports which the ensemble no longer has. */
  readonly stranded: readonly DetachedAgent[];
  /** The detached agent of the user, if it has the lease and an earlier release has started it. */
  readonly outdated: DetachedAgent | undefined;
}

export async function findLiveAgent(query: AgentQuery, context: QueryContext): Promise<LiveAgent> {
  const { cluster, root, session } = query;
  const { engine, store } = context;
  const mayReplace = !context.isDryRun && !context.isDeclined;
  const isReplaceable = ({ isAutomatic }: DetachedAgent): boolean => mayReplace && isAutomatic === true;
  // The processes are listed before the lease is read, so that an agent that starts meanwhile is not taken for stuck.
  const current: DetachedAgent[] = [];
  const stranded: DetachedAgent[] = [];
  for (const local of await findLocalAgents({ cluster, root, chroot: session.chroot }, engine, store)) {
    // The agent of an earlier ensemble with this name may have the lease, but it is about to exit.
    if (await hasLostEnsemble(engine, local)) {
      if (isReplaceable(local)) await stopWithoutRelease(local, store.processes);
      continue;
    }
    // A session keeps its addresses, so it never reaches members whose ports have all changed.
    const isStranded = !sharesPort(local.servers, await context.findServers());
    if (isStranded && isReplaceable(local)) await stopWithoutRelease(local, store.processes);
    else current.push(local);
    if (isStranded && isAffectedByPorts(local)) stranded.push(local);
  }
  const [{ id }] = await Promise.all([engine.identify(), session.sync('/')]);
  let agent = await findAgent(session, id, root);
  // An earlier release cannot read the labels of new replicas, and writes a balancer's old configuration back.
  const outdated = current.find(({ pid }) => agent.state === 'running' && pid === agent.earlierVersionPid);
  if (outdated && isReplaceable(outdated) && (await context.startsSuccessor()))
    await stopWithoutRelease(outdated, store.processes);
  if (mayReplace && agent.state === 'running' && agent.isInBackground) {
    // The lease of a killed agent lasts until its session expires, even across a restart of the servers.
    await removeBackgroundHolders(session, agentLeasePath(id, root), (holder) => !store.mayBeRunning(holder)).catch(
      ignoreError('The lease also ends with its session', { only: (error) => hasCode(error, 'denied') }),
    );
    agent = await findAgent(session, id, root);
  }
  // An agent that has lost its lease may have an outdated login, or be in a long pause between its attempts.
  const stuck = agent.state === 'absent' ? current.filter(({ status }) => status !== 'starting') : [];
  for (const local of stuck.filter(isReplaceable)) await stopWithoutRelease(local, store.processes);
  const isReconnecting = !current.every(isReplaceable);
  return { agent, isReconnecting, stranded, outdated: outdated?.isAutomatic ? undefined : outdated };
}

/** The hosts are not compared, because they depend on how a command reaches the engine. */
const sharesPort = (a: readonly ServerAddress[], b: readonly ServerAddress[]): boolean =>
  a.some(({ port }) => b.some((other) => other.port === port));

/** An agent of the user that has its own connection string may reach the members at their internal addresses. */
const isAffectedByPorts = ({ isAutomatic, scope }: DetachedAgent): boolean => !isAutomatic && !scope.servers;
