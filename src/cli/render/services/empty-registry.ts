/** Explains why `containers ls` has nothing to list. */
import { cmd } from '../../../runtime/text/suggestion.js';
import {
  DEFAULT_ROOT,
  describeTags,
  type ContainerRow,
  type Explanation,
  type RegistryQuery,
} from '../../../services/registry/index.js';
import type { EmptyList } from '../common/empty-list.js';
import { listPaths } from '../znode/znode.js';

export interface EmptyRegistry extends Pick<Explanation, 'agent' | 'startAgent'> {
  /** The rows before the tags have excluded any. */
  readonly rows: readonly ContainerRow[];
  /** The services that have instances, if the requested name may be mistyped. */
  readonly otherServices: readonly string[];
}

export function describeEmptyRegistry(
  { rows, otherServices, agent, startAgent }: EmptyRegistry,
  { root, service }: RegistryQuery,
  tags: readonly string[],
): EmptyList {
  if (rows.length > 0)
    return { explanation: `No instance is${describeTags(tags)}`, next: cmd`zkd containers ls --output wide` };
  const ofService = service === undefined ? '' : ` of service "${service}"`;
  const inRoot = root === DEFAULT_ROOT ? '' : ` in ${root}`;
  const finding = `No containers${ofService} are registered${inRoot}`;
  if (otherServices.length > 0) return { explanation: `${finding}. These services exist: ${listPaths(otherServices)}` };
  switch (agent) {
    case 'absent':
      return { explanation: `${finding}, and no agent is running`, next: startAgent };
    case 'running':
      return { explanation: `${finding} yet. To start some, see "zkd containers run --help"` };
    case 'unknown':
      return { explanation: `${finding}. Check that an agent is running` };
  }
}
