/** Starts an automatic agent if a managed ensemble has none. Otherwise it says that no agent is running. */
import { APP_LABEL, readInternalAccess, selectWithOwnLabel } from '../../cluster/index.js';
import { isUp } from '../../engine/index.js';
import { isInterruption, messageOf } from '../../errors.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import { advice } from '../../runtime/text/suggestion.js';
import { AgentStore, identifyEngine, startDetachedAgent } from '../../services/registry/detached/index.js';
import {
  DEFAULT_ROOT,
  findAgent,
  networkFilter,
  startAgentCommand,
  type AgentPresence,
} from '../../services/registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { asEnsemble, connectStringOf } from '../target/target.js';
import type { AgentHost, AgentRequest } from './agent-host.js';
import { buildAgentInput, type AgentSubject } from './agent-input.js';
import { ensembleTarget, withBriefSession } from './brief-session.js';
import { findLiveAgent } from './live-agent.js';

type Check = AgentRequest & { readonly session: ZooKeeperSession };

/**
 * Resolves once an agent has made its first pass, or zkd has said why none is running. Returns the agent that it has
 * found. Only an interruption rejects, because the command may still work without an agent.
 */
export async function ensureAgent(request: AgentRequest, host: AgentHost): Promise<AgentPresence | undefined> {
  const { cluster, session } = request;
  if (cluster === undefined && request.reportsAbsence) return undefined;
  // Unlike its addresses, the name of an ensemble works from anywhere, and after a change of its ports.
  const isSelectable = cluster !== undefined && !connectStringOf(request.target)?.chroot;
  const target = isSelectable ? asEnsemble(request.target, cluster) : request.target;
  const check = (session: ZooKeeperSession): Promise<AgentPresence> =>
    checkAgent({ ...request, target, session }, host);
  try {
    return await (session ? check(session) : withBriefSession(target, host, check));
  } catch (error) {
    if (isInterruption(error)) throw error;
    if (cluster === undefined) logIgnoredError('This machine may not reach the ZooKeeper of the containers', error);
    else host.output.printWarning(`Cannot check whether an agent is running: ${firstLineOf(error)}`);
    return undefined;
  }
}

/** Calls {@link ensureAgent} for each root in which `containers run` has a running container for this ensemble. */
export async function ensureServiceAgents(cluster: string, host: AgentHost): Promise<void> {
  const engine = await host.targets.context.engine();
  const listed = await engine.listContainers({ [APP_LABEL.run]: true, [APP_LABEL.cluster]: cluster });
  const replicas = await selectWithOwnLabel(engine, listed.filter(isUp), APP_LABEL.run);
  const roots = new Set(replicas.map(({ labels }) => labels[APP_LABEL.root] ?? DEFAULT_ROOT));
  // The command has no flags for a login, so the agent gets the one that it would read itself.
  const file = host.context.env['ZKD_AUTH_FILE'] || undefined;
  const target = ensembleTarget(cluster, { file, variable: 'ZKD_AUTH' });
  for (const root of roots) await ensureAgent({ root, cluster, target }, host);
}

async function checkAgent(check: Check, host: AgentHost): Promise<AgentPresence> {
  const { cluster, root, session } = check;
  const engine = await host.targets.context.engine();
  if (cluster === undefined) {
    const agent = await findAgent(session, (await engine.identify()).id, root);
    if (agent.state === 'absent') reportAbsence(agent, check, host);
    return agent;
  }
  const store = new AgentStore(host.context.env, await host.context.loadAgentProcesses());
  const { agent, isReconnecting } = await findLiveAgent({ ...check, cluster }, { ...host, engine, store });
  if (agent.state !== 'absent' || isReconnecting) return agent;
  const { network, isOnSwarm } = await readInternalAccess(engine, cluster);
  const isEligible = !isOnSwarm && (check.network ?? network) === network && mayStart(host, store);
  const hasStarted =
    isEligible && !agent.isUserManaged && (await tryStart({ ...check, cluster, network }, host, store));
  if (isEligible && agent.isUserManaged)
    host.output.printInfo('zkd does not start an agent by itself, because you have run your own for this registry');
  // A swarm needs an agent on each host, whose containers are on other networks.
  if (!hasStarted)
    reportAbsence(agent, { ...check, network: isOnSwarm ? undefined : (check.network ?? network) }, host);
  return agent;
}

function mayStart({ isDeclined, context, targets }: AgentHost, { processes }: AgentStore): boolean {
  // The user has not confirmed any change on a protected remote yet.
  if (isDeclined || targets.selection.remote?.isProtected) return false;
  return context.platform !== 'win32' && !processes.isMainProcess();
}

/** Returns whether an agent is running afterwards, or would be without the dry run. */
async function tryStart(check: Check & AgentSubject, host: AgentHost, store: AgentStore): Promise<boolean> {
  const { cluster, root, session } = check;
  const { output, targets } = host;
  if (host.isDryRun) {
    output.printInfo(`Would start an agent for ensemble "${cluster}" in the background`);
    return true;
  }
  const failure = await start(check, host, store).then(
    () => undefined,
    (error: unknown) => ({ error }),
  );
  if (isInterruption(failure?.error)) throw failure?.error;
  // The agent may be connected to another server.
  await session.sync('/');
  if (!failure) return true;
  // An automatic agent gives up if another one starts at the same time.
  const { id } = await (await targets.context.engine()).identify();
  if ((await findAgent(session, id, root)).state === 'running') return true;
  output.printWarning(`Cannot start an agent: ${firstLineOf(failure.error)}`);
  return false;
}

async function start(subject: AgentSubject, host: AgentHost, store: AgentStore): Promise<void> {
  const { target, cluster, root } = subject;
  const { targets, output, signal } = host;
  const engine = await targets.context.engine();
  const chroot = connectStringOf(target)?.chroot ?? null;
  const scope = { engine: await identifyEngine(engine), root, chroot, cluster };
  const request = { ...(await buildAgentInput(subject, host)), scope, flags: {}, isAutomatic: true };
  const { changed, pid } = await startDetachedAgent(request, {
    store,
    engine,
    signal,
    findServers: async () => (await targets.connect(target)).servers,
    // The agent's warnings are in its log, and may be about containers that the command has nothing to do with.
    warn: () => undefined,
  });
  if (changed) output.printInfo(`Started an agent for ensemble "${cluster}" in the background (process ${pid})`);
}

function reportAbsence(
  agent: AgentPresence,
  { root, network, reportsAbsence }: AgentRequest,
  { output }: AgentHost,
): void {
  if (reportsAbsence) return;
  const filter = agent.isUserManaged || network === undefined ? agent.filter : networkFilter([network]);
  const command = startAgentCommand(filter, { root });
  output.printWarningOnce(
    advice`No agent is running, so nothing will be registered in ${root}. To start one: ${command}`,
  );
}

const firstLineOf = (error: unknown): string => messageOf(error).replace(/\n.*/s, '');
