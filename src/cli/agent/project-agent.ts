/** Starts and stops the automatic agent of a compose project that has its own ZooKeeper service. */
import type { Engine } from '../../engine/index.js';
import { isInterruption } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import {
  AgentStore,
  identifyEngine,
  isOnEngine,
  startDetachedAgent,
  type DetachedAgent,
} from '../../services/registry/detached/index.js';
import {
  agentLeasePath,
  findAgent,
  findObstacleToRepeat,
  projectFilter,
  removeBackgroundHolders,
  rootFlags,
  startAgentCommand,
  withAgentAdvice,
  type AgentPresence,
} from '../../services/registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { readAgentScope } from '../target/agent-scope.js';
import { findEnsembleAgents, stopWithoutRelease } from '../target/ensemble-agents.js';
import type { AgentHost } from './agent-host.js';
import { buildCommonInput } from './agent-input.js';
import { canStart, firstLineOf } from './ensure-agent.js';

interface ProjectAgentRequest {
  readonly project: string;
  readonly root: string;
  readonly session: ZooKeeperSession;
}

const openStore = async ({ context }: AgentHost): Promise<AgentStore> =>
  new AgentStore(context.env, await context.loadAgentProcesses());

/** Resolves once an agent has made its first pass, or zkd has said why none is running. */
export async function ensureOwnServiceAgent(request: ProjectAgentRequest, host: AgentHost): Promise<AgentPresence> {
  const store = await openStore(host);
  const mayStart = !host.isDeclined && canStart(host, store);
  const agent = await findLiveAgent(request, host, store);
  if (agent.state !== 'absent') return agent;
  const obstacle = agent.stored && findObstacleToRepeat(agent.stored);
  if (obstacle !== undefined) host.output.printInfo(`zkd does not start an agent by itself, because ${obstacle}`);
  const hasStarted = mayStart && obstacle === undefined && (await tryStart(request, host, store));
  if (!hasStarted) reportAbsence(agent, request, host);
  return agent;
}

/** The lease of a killed agent would last until its session expires, even across a restart of the servers. */
async function findLiveAgent(
  { root, session }: ProjectAgentRequest,
  host: AgentHost,
  store: AgentStore,
): Promise<AgentPresence> {
  const engine = await host.targets.context.engine();
  const [{ id }] = await Promise.all([engine.identify(), session.sync('/')]);
  if (!host.isDryRun)
    await removeBackgroundHolders(session, agentLeasePath(id, root), (holder) => !store.mayBeRunning(holder));
  return findAgent(session, id, root);
}

async function tryStart(request: ProjectAgentRequest, host: AgentHost, store: AgentStore): Promise<boolean> {
  if (host.isDryRun) {
    host.output.printInfo(`Would start an agent for project "${request.project}" in the background`);
    return true;
  }
  try {
    await start(request, host, store);
    // The agent may be connected to another server.
    await request.session.sync('/');
    return true;
  } catch (error) {
    if (isInterruption(error)) throw error;
    host.output.printWarning(`Cannot start an agent: ${firstLineOf(error)}`);
    return false;
  }
}

async function start({ project, root }: ProjectAgentRequest, host: AgentHost, store: AgentStore): Promise<void> {
  const { targets, output, signal } = host;
  const [engine, target] = await Promise.all([targets.context.engine(), targets.first()]);
  // An agent without the lease may be waiting for the servers of an earlier `up`.
  const stuck = (await findAutomaticAgents(project, engine, store)).filter(({ scope }) => scope.root === root);
  for (const agent of stuck) await stopWithoutRelease(agent, store.processes);
  const [filter] = projectFilter(project);
  const input = await buildCommonInput(target, { root, filter, docker: targets.selection.docker }, host);
  const request = { ...input, scope: await readAgentScope(targets, root), flags: {}, isAutomatic: true };
  const findServers = async () => (await targets.connect(target)).servers;
  const { pid } = await startDetachedAgent(request, { store, engine, signal, findServers, warn: () => undefined });
  output.printInfo(`Started an agent for project "${project}" in the background (process ${pid})`);
}

function reportAbsence(agent: AgentPresence, { project, root }: ProjectAgentRequest, { output }: AgentHost): void {
  const command = agent.stored
    ? startAgentCommand(agent, { root, chroot: null, containers: [] })
    : cmd`zkd containers agent --explicit --detach --filter ${projectFilter(project)} ${rootFlags(root)}`;
  output.printWarningOnce(withAgentAdvice(`No agent is running, so nothing will be registered in ${root}`, command));
}

async function findAutomaticAgents(project: string, engine: Engine, store: AgentStore): Promise<DetachedAgent[]> {
  const running = await store.listRunning();
  const agents = running.filter(({ scope, isAutomatic }) => isAutomatic && scope.docker === `${project}/`);
  if (agents.length === 0) return [];
  const engineKey = await identifyEngine(engine);
  return agents.filter(({ scope }) => isOnEngine(scope, engineKey));
}

/** Stops the automatic agents of a project, and those of its ensemble. The user's agents keep running. */
export async function stopProjectAgents(project: string, cluster: string | undefined, host: AgentHost): Promise<void> {
  const [store, engine] = await Promise.all([openStore(host), host.targets.context.engine()]);
  const ofEnsemble = cluster === undefined ? [] : await findEnsembleAgents(cluster, engine, store);
  const agents = [...(await findAutomaticAgents(project, engine, store)), ...ofEnsemble];
  for (const agent of agents.filter(({ isAutomatic }) => isAutomatic)) await stopWithoutRelease(agent, store.processes);
}
