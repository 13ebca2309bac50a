/** Finds out which detached agent the flags select. That requires neither ZooKeeper nor a responding engine. */
import { resolve } from 'node:path';
import { listClusterNames } from '../../cluster/index.js';
import { hasCode, isUnavailable, ZkdError } from '../../errors.js';
import { digest } from '../../runtime/digest.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { cmd } from '../../runtime/text/suggestion.js';
import {
  identifyEngine,
  isSelected,
  type AgentScope,
  type DetachedAgent,
} from '../../services/registry/detached/index.js';
import { dependsOnFolder } from '../flags/target/names.js';
import { findEnsembleWithFiles } from './find-ensemble.js';
import { isExternal, type Selection } from './selection.js';
import type { Targets } from './targets.js';

const routeOfRemote = (name: string): string => digest({ remote: name });

const digestKubeFlags = ({ access }: Selection): string => digest([access.kube, access['kube-context']]);

export async function readAgentScope(targets: Targets, root: string): Promise<AgentScope> {
  return { ...(await readScopeWithoutTarget(targets, root)), ...(await readTargetKey(targets)) };
}

async function readScopeWithoutTarget({ context, selection }: Targets, root: string): Promise<AgentScope> {
  return { engine: await identifyEngine(await context.engine()), root, chroot: selection.chroot };
}

async function readTargetKey(targets: Targets): Promise<Omit<AgentScope, 'engine' | 'root' | 'chroot'>> {
  const { remote, docker } = targets.selection;
  if (remote) return { route: routeOfRemote(remote.name) };
  if (docker !== undefined) return { route: digest('docker'), ...(await findContainers(docker, targets)) };
  const target = await targets.first();
  if (target.kind === 'ensemble') return { cluster: target.cluster };
  const { route, connect } = target;
  if (route?.kind === 'kube') return { route: digest(route.text), kube: digestKubeFlags(targets.selection) };
  if (route) return { route: digest(route.text), servers: connect.servers };
  return { cluster: await findEnsembleWithFiles(target, targets.context), servers: connect.servers };
}

async function findContainers(
  docker: string,
  targets: Targets,
): Promise<Pick<AgentScope, 'docker' | 'folder' | 'servers'>> {
  const only = (error: unknown): boolean => hasCode(error, 'not-found') || hasCode(error, 'engine-unavailable');
  const target = await targets.first().catch(ignoreError('An agent can be stopped without its servers', { only }));
  const servers = target?.kind === 'addresses' ? target.connect.servers : [];
  if (!dependsOnFolder(docker)) return { docker, servers };
  const project = target?.route?.kind === 'docker' ? target.route.found.name : undefined;
  return { docker: project, folder: digest(resolve(docker)), servers };
}

/** Returns those of the running agents that `--stop` ends. */
export async function selectAgentsToStop(
  running: readonly DetachedAgent[],
  targets: Targets,
  root: string,
): Promise<DetachedAgent[]> {
  if (running.length === 0) return [];
  const select = (selected: AgentScope): DetachedAgent[] =>
    running.filter(({ scope, servers }) => isSelected({ ...scope, servers }, selected));
  const scope = await readScopeWithoutTarget(targets, root);
  if (targets.selection.cluster === undefined && !isExternal(targets.selection)) {
    const candidates = select(scope);
    if (candidates.length === 0 || scope.engine.id === undefined) return requireOneEnsemble(candidates);
    const ensembles = await listClusterNames(await targets.context.engine());
    if (ensembles.length === 0) return candidates;
  }
  const formerRoute = findFormerRoute(running, targets.selection);
  const orphans = formerRoute === undefined ? [] : select({ ...scope, route: formerRoute });
  const only = (error: unknown): boolean => orphans.length > 0 && (hasCode(error, 'not-found') || isUnavailable(error));
  const key = await readTargetKey(targets).catch(ignoreError('An agent can be stopped without its pods', { only }));
  if (!key) return orphans;
  const agents = requireOneEnsemble(select({ ...scope, ...key }));
  return agents.length > 0 || isExternal(targets.selection) ? agents : orphans;
}

/** Returns the route that the same flags had if they selected a remote or a workload that has been removed since. */
function findFormerRoute(running: readonly DetachedAgent[], selection: Selection): string | undefined {
  if (!isExternal(selection)) return selection.cluster && routeOfRemote(selection.cluster);
  const started = running.filter(({ scope }) => scope.kube === digestKubeFlags(selection));
  const routes = started.map(({ scope }) => scope.route);
  // The same flags may have been used with different current contexts.
  return new Set(routes).size === 1 ? routes[0] : undefined;
}

/** Returns the agents, or throws `usage` if they belong to several ensembles. Stopped ensembles can share a port. */
function requireOneEnsemble(agents: DetachedAgent[]): DetachedAgent[] {
  const clusters = agents.flatMap(({ scope }) => scope.cluster ?? []);
  if (new Set(clusters).size <= 1) return agents;
  throw new ZkdError('usage', `Several ensembles have a detached agent: choose one of ${clusters.join(', ')}`, {
    suggestions: clusters.map((name) => cmd`--cluster ${name}`),
    details: { clusters, reason: 'ensemble-not-chosen' },
  });
}
