/** Recognizes the containers of another ensemble or root than the one that a command has selected. */
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import {
  DEFAULT_ROOT,
  describeOtherOwner,
  findExclusion,
  OWNER_LABEL,
  readNetworkRules,
  withNeighbours,
  type SelectedRegistry,
} from '../registry/index.js';

export interface Scope extends SelectedRegistry {
  readonly root: string;
}

export interface ScopeContext extends Scope {
  readonly engine: Engine;
  readonly session: ZooKeeperSession;
}

/** Describes the ensemble or root that the container belongs to, if it is known to be outside the scope. */
export function findOtherOwner(container: ContainerDetails, scope: Scope): string | undefined {
  const owner = describeOtherOwner(container, scope);
  if (owner !== undefined) return owner;
  // A label with the default root proves nothing: `containers run` needs the root only for --wait, so users may omit
  // it.
  const ownRoot = container.labels[OWNER_LABEL.root] ?? DEFAULT_ROOT;
  return ownRoot === DEFAULT_ROOT || ownRoot === scope.root ? undefined : `root ${ownRoot}`;
}

/** Rejects with `not-found` for a container of another ZooKeeper or root. */
export async function rejectOtherOwner(container: ContainerDetails, context: ScopeContext): Promise<void> {
  const { engine, session, root } = context;
  const scope = await withNeighbours(context, engine, [container]);
  const networkRules = scope.neighbours && (await readNetworkRules(session, (await engine.identify()).id, root));
  const owner = findOtherOwner(container, scope);
  const exclusion = findExclusion(container, { ...scope, ...networkRules });
  const cause = owner === undefined ? exclusion?.cause : `it belongs to ${owner}`;
  if (cause === undefined) return;
  throw new ZkdError('not-found', `Container "${container.name}" is not in the selected registry: ${cause}`, {
    suggestions: [cmd`zkd containers ls`],
    details: { container: container.name },
  });
}
