/**
 * Applies ZKD_CONNECT to the commands that work on a managed ensemble by its name if they can, such as `cluster status`
 * and `lb up`. `cluster env` sets that variable for managed ensembles, too.
 */
import {
  compareAddresses,
  locateEnsembles,
  parseClusterName,
  type AddressCandidates,
  type AddressRelation,
} from '../../cluster/index.js';
import type { Engine } from '../../engine/index.js';
import { hasCode, ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { advice, cmd, type Advice } from '../../runtime/text/suggestion.js';
import { formatConnectString, type ConnectTarget } from '../../zookeeper/index.js';
import { variableConflictError } from './ensemble-variables.js';
import type { TargetContext } from './resolve-target.js';
import { FIRST_SIDE } from './side.js';

/**
 * Returns the managed ensemble whose address the connection string is, or undefined for other servers. Rejects with
 * `usage` if it can mean several.
 */
export async function findEnsembleAt(connect: ConnectTarget, context: TargetContext): Promise<string | undefined> {
  const locate = (engine: Engine): Promise<AddressCandidates> =>
    locateEnsembles(connect.servers, { engine, probe: context.probe });
  const only = (error: unknown): boolean => hasCode(error, 'engine-unavailable');
  // A command that only reads gets a true result from the addresses too, so it does not wait long for the engine.
  const found = context.isChanging()
    ? await context.engine().then(locate).catch(ignoreError('Other servers need no engine', { only }))
    : await context.queryOptionalEngine(locate);
  if (!found) return undefined;
  const { ensembles, isShared } = found;
  if (ensembles.length <= 1 && !isShared) return ensembles[0];
  const owners = [...ensembles.map((name) => `ensemble "${name}"`), ...(isShared ? ['another container'] : [])];
  throw new ZkdError('usage', `ZKD_CONNECT has an address of ${owners.join(', and of ')}`, {
    suggestions: [...ensembles.map((name) => cmd`--cluster ${name}`), suggestConnectFlag(connect)],
    details: { clusters: ensembles, reason: 'ensemble-not-chosen' },
  });
}

export async function compareWithEnsemble(
  cluster: string,
  { servers }: ConnectTarget,
  context: TargetContext,
): Promise<AddressRelation> {
  const name = parseClusterName(cluster);
  return compareAddresses(name, servers, { engine: await context.engine(), probe: context.probe });
}

interface VariableCheck {
  readonly cluster: string;
  readonly connect: ConnectTarget;
  /** Whether the command is a restore, which creates a missing ensemble with any free ports. */
  readonly isRestore?: boolean;
}

/**
 * Rejects with `usage` unless ZKD_CONNECT has the address of the ensemble in ZKD_CLUSTER. The variables of an
 * ensemble that has been removed stay valid while nothing else responds at that address.
 */
export async function confirmVariables(
  { cluster, connect, isRestore }: VariableCheck,
  context: TargetContext,
): Promise<void> {
  const relation = await compareWithEnsemble(cluster, connect, context);
  if (relation === 'own' || relation === 'gone' || (relation === 'absent' && isRestore)) return;
  const owner = (await context.findEnsemblesAt(connect.servers)).find((name) => name !== cluster);
  if (owner !== undefined) throw variableConflictError({ owner, cluster, chroot: connect.chroot, side: FIRST_SIDE });
  const error = otherServersError(cluster, connect);
  if (relation !== 'taken') throw error;
  const address = formatConnectString(connect);
  throw error.with({
    message: `Ensemble "${cluster}" of ZKD_CLUSTER is stopped, and another process responds at ZKD_CONNECT (${address})`,
  });
}

export function otherServersError(cluster: string, connect: ConnectTarget): ZkdError {
  const address = formatConnectString(connect);
  return new ZkdError(
    'usage',
    `ZKD_CLUSTER is "${cluster}", but ZKD_CONNECT (${address}) does not select that ensemble`,
    {
      suggestions: [advice`To work on "${cluster}", add ${cmd`--cluster ${cluster}`}`, suggestConnectFlag(connect)],
      details: { clusters: [cluster], reason: 'ensemble-not-chosen' },
    },
  );
}

/** Returns the error for a container that would lose the chroot, because it gets the ensemble's own addresses. */
export function chrootError(cluster: string, chroot: string): ZkdError {
  return new ZkdError('usage', `ZKD_CONNECT has the chroot ${chroot}, which requires --network`, {
    suggestions: [
      'To use the chroot, pass --network NAME, and --connect with the addresses on that network',
      advice`To work on "${cluster}" without it, add ${cmd`--cluster ${cluster}`}`,
    ],
  });
}

const suggestConnectFlag = (connect: ConnectTarget): Advice =>
  advice`For the servers in ZKD_CONNECT, add ${cmd`--connect ${formatConnectString(connect)}`}`;
