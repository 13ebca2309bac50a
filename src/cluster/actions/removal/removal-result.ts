/** Builds the plan and the result of `down` and `rm`. */
import { ZkdError } from '../../../errors.js';
import type { ObservedEnsemble, ObservedMember } from '../../observe/observe.js';
import type { ExternalContainer, NetworkOutcome } from '../../apply/remove-networks.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { activePartition } from '../../observe/faults.js';
import { describePartition } from '../../model/fault.js';
import type { MemberAction } from '../member-actions.js';

export interface RemovalResult {
  readonly cluster: string;
  readonly changed: boolean;
  readonly members: readonly MemberAction[];
  /** Names of the removed volumes. */
  readonly volumes: readonly string[];
  /** Names of the data volumes that were kept. */
  readonly kept: readonly string[];
  readonly dryRun: boolean;
  readonly tookMs: number;
}

export interface RemovalOutcome {
  readonly observed: ObservedEnsemble;
  readonly members: readonly MemberAction[];
  readonly volumes: { readonly removed: readonly string[]; readonly failed: readonly string[] };
  readonly networks: NetworkOutcome;
  /** The containers of services that could not be removed, with the reason. */
  readonly failedServices?: readonly string[];
  readonly startedAt: number;
}

export const NO_VOLUMES = { removed: [], failed: [] };

/** Describes the steps that affect the network. The result already lists the containers and volumes. */
export function describeNetworkSteps(
  observed: ObservedEnsemble,
  networks: ObservedEnsemble['networks'],
  conflicts: readonly ExternalContainer[],
): string[] {
  const partition = activePartition(observed);
  return [
    ...(partition ? [`end the ${describePartition(partition)}`] : []),
    ...conflicts.map(({ name }) => `disconnect container ${name}`),
    ...networks.map(({ name }) => `remove network ${name}`),
  ];
}

/** Returns the result that the removal would have. */
export const previewRemoval = (
  observed: ObservedEnsemble,
  chosen: readonly ObservedMember[],
  removed: readonly string[],
  networks: number,
): RemovalResult => ({
  ...buildRemovalResult({
    observed,
    members: chosen.map(({ id, container }) => ({ id, container: container.name, action: 'removed', error: null })),
    volumes: { removed, failed: [] },
    networks: { removed: networks, failed: [] },
    startedAt: performance.now(),
  }),
  dryRun: true,
});

export function buildRemovalResult(outcome: RemovalOutcome): RemovalResult {
  const { observed, members, volumes, networks, failedServices = [], startedAt } = outcome;
  const result: RemovalResult = {
    cluster: observed.name,
    changed: members.some(({ action }) => action !== 'unchanged') || volumes.removed.length > 0 || networks.removed > 0,
    members,
    volumes: volumes.removed,
    kept: [...observed.volumes.values()].map(({ name }) => name).filter((name) => !volumes.removed.includes(name)),
    dryRun: false,
    tookMs: Math.round(performance.now() - startedAt),
  };
  const failures = [
    ...failedServices,
    ...members.flatMap(({ container, error }) => (error === null ? [] : [`${container}: ${error}`])),
    ...networks.failed,
    ...volumes.failed,
  ];
  if (failures.length === 0) return result;
  throw new ZkdError('partial', `Ensemble "${observed.name}" could not be removed completely: ${failures.join('; ')}`, {
    suggestions: [cmd`zkd cluster ps ${observed.name}`, 'Run the same command again'],
    details: { ...result, failures },
  });
}
