/** `cluster status --services`: opens the registries of a managed ensemble, and adds their status to the members'. */
import type { StatusResult } from '../../cluster/index.js';
import { hasCode, messageOf, ZkdError } from '../../errors.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { findEnsembleServices } from '../../services/deployment/index.js';
import { AgentStore } from '../../services/registry/detached/index.js';
import { DEFAULT_ROOT, listAgentRoots, type ProcessCheck } from '../../services/registry/index.js';
import {
  readServicesStatus,
  unknownStatus,
  type OpenRegistry,
  type ServiceProblem,
  type ServicesStatus,
} from '../../services/status/index.js';
import { formatConnectString, type ZooKeeperSession } from '../../zookeeper/index.js';
import type { AgentHost } from '../agent/agent-host.js';
import { ensembleTargetWithLogin, withChroot } from '../agent/ensemble-target.js';
import { listRegistries, type ServiceRegistry } from '../agent/service-registries.js';
import type { Output } from '../output/output.js';
import { renderStatus } from '../render/cluster/cluster.js';
import { renderServicesStatus } from '../render/services/status.js';
import { findEnsembleAgents } from '../target/ensemble-agents.js';
import { connectStringOf, type EnsembleTarget, type Target } from '../target/target.js';
import type { StatusRenderer } from '../terminal/status-screen.js';

interface EnsembleQuery {
  readonly cluster: string;
  readonly timeoutMs: number | undefined;
  /** The ensemble with the command's own credentials and TLS files. By default, the variables give the login. */
  readonly target?: EnsembleTarget;
  /** Returns the session through which the check reads. */
  readonly wrapSession?: (session: ZooKeeperSession) => ZooKeeperSession;
}

const CONNECT_TIMEOUT_MS = 5000;

/** Returns the name of the ensemble. Throws `usage` for other servers, whose services no label lists. */
export function requireEnsemble(target: Target): string {
  if (target.kind === 'ensemble') return target.cluster;
  throw new ZkdError('usage', '--services requires the name of an ensemble that zkd manages', {
    suggestions: [cmd`zkd containers ls`, cmd`zkd config status`],
  });
}

/** Adds the services to the status of the members. The result is healthy only if both are. This starts no agent. */
export async function withServices(
  status: StatusResult,
  query: EnsembleQuery,
  host: AgentHost,
): Promise<StatusResult & ServicesStatus<string>> {
  const isDown = status.cluster.members.every(({ serves }) => serves === false);
  const found = isDown ? unknownStatus('no member is serving') : await readEnsembleServices(query, host);
  const problems = withRenderedFixes(found.problems, host.output);
  return { ...status, ...found, problems, healthy: status.healthy && problems.length === 0 };
}

export function withRenderedFixes(problems: readonly ServiceProblem[], output: Output): ServiceProblem<string>[] {
  return problems.map((problem) => {
    const [fix = null] = problem.fix === null ? [] : output.suggestions.render([problem.fix]);
    return { ...problem, fix };
  });
}

export const renderWithServices: StatusRenderer = (status, layout) => {
  const { services = null, agents = null, problems = [] } = status;
  return [...renderStatus(status, layout), '', ...renderServicesStatus({ services, agents, problems }, layout)];
};

async function readEnsembleServices(query: EnsembleQuery, host: AgentHost): Promise<ServicesStatus> {
  const engine = await host.targets.context.engine();
  const store = new AgentStore(host.context.env, await host.context.loadAgentProcesses());
  const [services, agents] = await Promise.all([
    findEnsembleServices(query.cluster, engine),
    findEnsembleAgents(query.cluster, engine, store),
  ]);
  // The default registry comes first, because that is where a container with only a label is expected.
  const known: ServiceRegistry[] = [
    { root: DEFAULT_ROOT, chroot: null },
    ...listRegistries(services.replicas, services.balancers),
    ...agents.map(({ scope }) => scope),
  ];
  try {
    await using sessions = new AsyncDisposableStack();
    const registries: OpenRegistry[] = [];
    for (const [chroot, group] of Map.groupBy(known, ({ chroot }) => chroot)) {
      const opened = await openChroot(chroot, query, host);
      sessions.use(opened.session);
      const ofAgents = await listAgentRoots(opened.session, (await engine.identify()).id);
      const roots = new Set([...group.map(({ root }) => root), ...ofAgents]);
      const detached = agents.filter(({ scope, isAutomatic }) => !isAutomatic && scope.chroot === chroot);
      for (const root of roots)
        registries.push({ ...opened, root, detachedPid: detached.find(({ scope }) => scope.root === root)?.pid });
    }
    const { signal } = host;
    const isRunning: ProcessCheck = (agent) => store.mayBeRunning(agent);
    return await unlessAborted(readServicesStatus({ engine, registries, isRunning, signal }), signal);
  } catch (error) {
    if (!hasCode(error, 'zookeeper-unavailable', 'timeout', 'denied')) throw error;
    const [cause = ''] = messageOf(error).split('\n');
    return unknownStatus(cause, hasCode(error, 'denied') ? 'Check ZKD_AUTH and ZKD_AUTH_FILE' : null);
  }
}

async function openChroot(
  chroot: string | null,
  query: EnsembleQuery,
  host: AgentHost,
): Promise<Omit<OpenRegistry, 'root'>> {
  const { cluster, timeoutMs = CONNECT_TIMEOUT_MS, wrapSession = (session) => session } = query;
  const { targets, signal } = host;
  const target = await withChroot(query.target ?? ensembleTargetWithLogin(cluster, host), chroot, host);
  const connect = connectStringOf(target) ?? undefined;
  const connection = await targets.connect(target, { timeoutMs });
  const session = wrapSession(await connection.open({ signal }));
  return { session, identity: { cluster, connect }, connect: connect && formatConnectString(connect) };
}
