/** Checks variables against the ensembles on the engine, for commands that need no engine otherwise. */
import type { AddressOwner } from '../cluster/index.js';
import type { EndpointOptions } from '../engine/index.js';
import { ZkdError } from '../errors.js';
import { withCleanUp } from '../runtime/async/clean-up.js';
import type { ServerAddress } from '../zookeeper/index.js';
import type { CommandContext } from './command-context.js';

/** An engine that does not answer must not hold up such a command for long. */
const ANSWER_MS = 3000;

/** Returns the ensembles that have one of these servers. Without an engine, none is known. */
export async function findOwners(
  servers: readonly ServerAddress[],
  choice: EndpointOptions,
  context: CommandContext,
): Promise<AddressOwner[]> {
  try {
    return await withCleanUp(async (defer) => {
      const engine = await context.openEngine({ ...choice, answerMs: ANSWER_MS });
      defer(() => engine.close());
      const { findAddressOwners } = await import('../cluster/index.js');
      return findAddressOwners(engine, servers);
    });
  } catch (error) {
    if (error instanceof ZkdError) return [];
    throw error;
  }
}

/** Returns the error for two variables that select different ensembles. `flags` are the names of their flags. */
export function variableConflict(
  owner: string,
  cluster: string,
  flags: readonly [connect: string, cluster: string],
): ZkdError {
  const [connectVariable, clusterVariable] = flags.map((flag) => `ZKD_${flag.toUpperCase().replace('-', '_')}`);
  const message = `${connectVariable} leads to ensemble "${owner}", but ${clusterVariable} names "${cluster}"`;
  return new ZkdError('usage', message, {
    suggestions: [
      `To work on "${cluster}", add --${flags[1]} ${cluster}, or run: unset ${connectVariable}`,
      `To work on "${owner}", add --${flags[1]} ${owner}`,
    ],
    details: { clusters: [owner, cluster] },
  });
}

/** Returns the error for a `ZKD_EPHEMERAL` that can mean the ensemble or the znode. */
export function ambiguousEphemeral(cluster: string): ZkdError {
  const message = `ZKD_EPHEMERAL is set and ensemble "${cluster}" is ephemeral, so it may not be meant for the znode`;
  return new ZkdError('usage', message, {
    suggestions: [
      'If it is for the ensemble, set ZKD_CLUSTER_EPHEMERAL instead of ZKD_EPHEMERAL',
      'For an ephemeral znode, use --ephemeral or ZKD_ZNODE_EPHEMERAL',
    ],
  });
}
