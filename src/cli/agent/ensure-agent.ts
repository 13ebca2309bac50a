/** Starts an automatic agent if a managed ensemble has none. Otherwise it says that no agent is running. */
import { readInternalAccess } from '../../cluster/index.js';
import type { ContainerSummary } from '../../engine/index.js';
import { isInterruption, messageOf } from '../../errors.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { AgentStore, identifyEngine, startDetachedAgent } from '../../services/registry/detached/index.js';
import {
  findAgent,
  findObstacleToRepeat,
  rootFlags,
  startAgentCommand,
  withAgentAdvice,
  type AgentPresence,
} from '../../services/registry/index.js';
import { formatConnectString, type ServerAddress, type ZooKeeperSession } from '../../zookeeper/index.js';
import { asEnsemble, connectStringOf, type Target } from '../target/target.js';
import type { AgentHost, AgentRequest } from './agent-host.js';
import { buildAgentInput, type AgentSubject } from './agent-input.js';
import { withBriefSession } from './brief-session.js';
import { ensembleTargetWithLogin, withChroot } from './ensemble-target.js';
import { findLiveAgent } from './live-agent.js';

type Check = AgentRequest & { readonly session: ZooKeeperSession };

/**
 * Resolves once an agent has made its first pass, or zkd has said why none is running. Returns the agent that it has
 * found. Only an interruption rejects, because the command may still work without an agent.
 */
export async function ensureAgent(request: AgentRequest, host: AgentHost): Promise<AgentPresence | undefined> {
  const { cluster, session } = request;
  if (cluster === undefined && request.reportsAbsence) return undefined;
  try {
    const target = await chooseTarget(request, host);
    const check = (session: ZooKeeperSession): Promise<AgentPresence> =>
      checkAgent({ ...request, target, session }, host);
    return await (session ? check(session) : withBriefSession(target, host, check));
  } catch (error) {
    if (cluster !== undefined || isInterruption(error)) reportFailedCheck(error, host);
    else logIgnoredError('This machine may not reach the ZooKeeper of the containers', error);
    return undefined;
  }
}

/**
 * Calls {@link ensureAgent} for each root and chroot in which the ensemble has a running replica or balancer. `listed`
 * are the containers from before its start.
 */
export async function ensureServiceAgents(
  cluster: string,
  listed: readonly ContainerSummary[],
  host: AgentHost,
): Promise<void> {
  const { findServiceRegistries } = await import('./service-registries.js');
  const engine = await host.targets.context.engine();
  const ensemble = ensembleTargetWithLogin(cluster, host);
  try {
    for (const { root, chroot } of await findServiceRegistries(cluster, listed, engine))
      await ensureAgent({ root, cluster, target: await withChroot(ensemble, chroot, host) }, host);
  } catch (error) {
    reportFailedCheck(error, host);
  }
}

/** Unlike its addresses, the name of an ensemble works from anywhere, and after a change of its ports. */
async function chooseTarget({ cluster, target }: AgentRequest, host: AgentHost): Promise<Target> {
  if (cluster === undefined) return target;
  return withChroot(asEnsemble(target, cluster), connectStringOf(target)?.chroot ?? null, host);
}

/** Rethrows an interruption. */
function reportFailedCheck(error: unknown, { output }: AgentHost): void {
  if (isInterruption(error)) throw error;
  output.printWarning(`Cannot check whether an agent is running: ${firstLineOf(error)}`);
}

async function checkAgent(check: Check, host: AgentHost): Promise<AgentPresence> {
  const { cluster, root, session } = check;
  const engine = await host.targets.context.engine();
  if (cluster === undefined) {
    const agent = await findAgent(session, (await engine.identify()).id, root);
    if (agent.state === 'absent') await reportAbsence(agent, check, host);
    return agent;
  }
  const store = new AgentStore(host.context.env, await host.context.loadAgentProcesses());
  const findServers = async (): Promise<readonly ServerAddress[]> => (await host.targets.connect(check.target)).servers;
  const startsSuccessor = async (): Promise<boolean> => {
    const { network } = await readInternalAccess(engine, cluster);
    return (check.network ?? network) === network && canStart(host, store);
  };
  const { agent, isReconnecting, stranded, outdated } = await findLiveAgent(
    { ...check, cluster },
    { ...host, engine, store, findServers, startsSuccessor },
  );
  const stop = cmd`zkd containers agent --stop ${rootFlags(root)} --cluster ${cluster}`;
  const suggestRestart = (pid: number, cause: string): void =>
    host.output.printWarningOnce(advice`Your agent (process ${pid}) ${cause}. Start it again after: ${stop}`);
  for (const { pid } of stranded) suggestRestart(pid, 'was started before the ports of the ensemble changed');
  if (outdated) suggestRestart(outdated.pid, 'was started by an earlier release of zkd');
  if (agent.state !== 'absent' || isReconnecting) return agent;
  const { network, isOnSwarm, project } = await readInternalAccess(engine, cluster);
  // Stored rules select the containers themselves, on whichever network.
  const isOnNetwork = agent.stored !== undefined || (check.network ?? network) === network;
  const subject = { ...check, cluster, network: project === undefined ? network : undefined };
  const isEligible = !isOnSwarm && isOnNetwork && canStart(host, store);
  const obstacle = agent.stored && findObstacleToRepeat(agent.stored, cluster);
  const mayStart = isEligible && !host.isDeclined;
  if (mayStart && obstacle !== undefined)
    host.output.printInfo(`zkd does not start an agent by itself, because ${obstacle}`);
  else if (mayStart && (await tryStart(subject, host, store))) return agent;
  const needsOwnAgent = !isEligible || !host.isDeclined;
  await reportAbsence(
    agent,
    { ...check, network: isOnSwarm ? undefined : (check.network ?? network), needsOwnAgent },
    host,
  );
  return agent;
}

export function canStart({ context, targets }: AgentHost, { processes }: AgentStore): boolean {
  // The user has not confirmed any change on a protected remote yet.
  if (targets.selection.remote?.isProtected) return false;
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

async function reportAbsence(
  agent: AgentPresence,
  {
    root,
    cluster,
    network,
    needsOwnAgent,
    reportsAbsence,
    session,
    target,
  }: Check & { readonly needsOwnAgent?: boolean },
  { output, targets }: AgentHost,
): Promise<void> {
  if (reportsAbsence) return;
  const engine = await targets.context.engine();
  const containers = cluster === undefined ? [] : await engine.listContainers({});
  // The command's own target may lack the chroot, as that of `cluster start` does.
  const selected = connectStringOf(target);
  const targetFlags = selected?.chroot ? ['--connect', formatConnectString(selected)] : [];
  const { chroot } = session;
  const command = startAgentCommand(agent, { root, chroot, cluster, containers, network, targetFlags, needsOwnAgent });
  output.printWarningOnce(withAgentAdvice(`No agent is running, so nothing will be registered in ${root}`, command));
}

export const firstLineOf = (error: unknown): string => messageOf(error).replace(/\n.*/s, '');
