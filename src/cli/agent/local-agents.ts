/** Finds the user's detached agents for one registry of a managed ensemble. */
import type { Engine } from '../../engine/index.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import type { AgentScope, AgentStore, DetachedAgent } from '../../services/registry/detached/index.js';
import { findEnsembleAgents } from '../target/ensemble-agents.js';

type Registry = Pick<AgentScope, 'root' | 'chroot'> & { readonly cluster: string };

/** Returns no agents if their state cannot be read. */
export async function findLocalAgents(
  { cluster, root, chroot }: Registry,
  engine: Engine,
  store: AgentStore,
): Promise<DetachedAgent[]> {
  const agents = await findEnsembleAgents(cluster, engine, store).catch(
    ignoreError('The start of an agent reports a state that cannot be read', { fallback: [] }),
  );
  return agents.filter(({ scope }) => scope.root === root && scope.chroot === chroot);
}
