/** Finds out which detached agent the flags select. That requires neither ZooKeeper nor a responding engine. */
import { listClusterNames } from '../../cluster/index.js';
import { hasCode, ZkdError } from '../../errors.js';
import { digest } from '../../runtime/digest.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { cmd } from '../../runtime/text/suggestion.js';
import {
  identifyEngine,
  isSelected,
  type AgentScope,
  type DetachedAgent,
} from '../../services/registry/detached/index.js';
import { findEnsembleWithFiles } from './find-ensemble.js';
import { isExternal } from './selection.js';
import type { Targets } from './targets.js';

export async function readAgentScope(targets: Targets, root: string): Promise<AgentScope> {
  return { ...(await readScopeWithoutTarget(targets, root)), ...(await readTargetKey(targets)) };
}

async function readScopeWithoutTarget({ context, selection }: Targets, root: string): Promise<AgentScope> {
  return { engine: await identifyEngine(await context.engine()), root, chroot: selection.chroot };
}

async function readTargetKey(targets: Targets): Promise<Pick<AgentScope, 'cluster' | 'route' | 'docker' | 'servers'>> {
  const { remote, docker } = targets.selection;
  if (docker !== undefined) return { route: digest('docker'), docker, servers: await findContainers(targets) };
  if (remote) return { route: digest({ remote: remote.name }) };
  const target = await targets.first();
  if (target.kind === 'ensemble') return { cluster: target.cluster };
  const { route, connect } = target;
  if (route?.kind === 'kube') return { route: digest(route.text) };
  if (route) return { route: digest(route.text), servers: connect.servers };
  return { cluster: await findEnsembleWithFiles(target, targets.context), servers: connect.servers };
}

async function findContainers(targets: Targets): Promise<AgentScope['servers']> {
  const only = (error: unknown): boolean => hasCode(error, 'not-found') || hasCode(error, 'engine-unavailable');
  const target = await targets.first().catch(ignoreError('An agent can be stopped without its servers', { only }));
  return target?.kind === 'addresses' ? target.connect.servers : [];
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
  return requireOneEnsemble(select({ ...scope, ...(await readTargetKey(targets)) }));
}

/** Returns the agents, or throws `usage` if they belong to several ensembles. Stopped ensembles can share a port. */
function requireOneEnsemble(agents: DetachedAgent[]): DetachedAgent[] {
  const clusters = agents.flatMap(({ scope }) => scope.cluster ?? []);
  if (new Set(clusters).size <= 1) return agents;
  throw new ZkdError('usage', `Several ensembles have a detached agent: choose one of ${clusters.join(', ')}`, {
    suggestions: clusters.map((name) => cmd`--cluster ${name}`),
    details: { clusters },
  });
}
