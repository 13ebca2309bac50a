/**
 * Checks environment variables against the ensembles on the engine, for commands that do not otherwise need an engine.
 */
import type { EndpointOptions, Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import type { ServerAddress } from '../../zookeeper/index.js';
import type { CommandContext } from '../command-context.js';
import { ignoreError, logIgnoredError } from '../../runtime/ignore-error.js';
import { variableOf, type Side } from './side.js';

/** How long to wait for the engine. An unresponsive engine must not delay a command that does not otherwise need it. */
const ENGINE_TIMEOUT_MS = 3000;

/** Returns the result of `query`, or undefined if no engine responds within a few seconds. */
export type OptionalEngineQuery = <T>(query: (engine: Engine) => Promise<T>) => Promise<T | undefined>;

/** Returns the ensembles that have one of these servers, or an empty list if no engine is available. */
export async function findEnsemblesAt(
  servers: readonly ServerAddress[],
  query: OptionalEngineQuery,
): Promise<string[]> {
  const loading = import('./managed.js');
  const search = async (engine: Engine): Promise<string[]> => (await loading).findAddressOwners(engine, servers);
  return (await query(search)) ?? [];
}

/** Returns the result of `query`, or undefined if no engine responds in time. */
export async function queryOptionalEngine<T>(
  choice: EndpointOptions,
  context: CommandContext,
  query: (engine: Engine) => Promise<T>,
): Promise<T | undefined> {
  const opening = context.openEngine({ ...choice, managerTimeoutMs: ENGINE_TIMEOUT_MS });
  try {
    return await waitAtMost(ENGINE_TIMEOUT_MS, opening.then(query));
  } catch (error) {
    if (!(error instanceof ZkdError)) throw error;
    logIgnoredError('The command works without an engine', error);
    return undefined;
  } finally {
    // Closing aborts the pending requests. The engine may still be opening, so this is not awaited.
    opening.then((engine) => engine.close()).catch(ignoreError('The engine is no longer needed'));
  }
}

interface VariableConflict {
  /** The ensemble that the connection string points to. */
  readonly owner: string;
  readonly cluster: string;
  readonly chroot: string | null;
  readonly side: Side;
}

/** Returns the error for two variables that select different ensembles. */
export function variableConflictError({ owner, cluster, chroot, side }: VariableConflict): ZkdError {
  const connectVariable = variableOf(side, 'connect');
  const clusterVariable = variableOf(side, 'cluster');
  const message = `${connectVariable} points to ensemble "${owner}", but ${clusterVariable} is "${cluster}"`;
  // Without the chroot, the same path refers to a different znode.
  const useCluster =
    chroot === null
      ? `run: unset ${connectVariable}`
      : `set ${connectVariable} to its addresses, followed by the chroot ${chroot}`;
  return new ZkdError('usage', message, {
    suggestions: [`To work on "${cluster}", ${useCluster}`, `To work on "${owner}", run: unset ${clusterVariable}`],
    details: { clusters: [owner, cluster], reason: 'ensemble-not-chosen' },
  });
}
