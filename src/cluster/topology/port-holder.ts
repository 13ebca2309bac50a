/** Finds the container that uses a port of the engine's host, and suggests what to do if an ensemble needs it. Pure. */
import type { ContainerSummary } from '../../engine/index.js';
import { desiredMembers } from '../model/members.js';
import { LABEL } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { cmd, type Advice } from '../../runtime/text/suggestion.js';

const ANY_ADDRESS = '0.0.0.0';

export function findPortHolder(
  containers: readonly ContainerSummary[],
  address: string,
  port: number,
): ContainerSummary | undefined {
  const overlaps = (holderAddress: string): boolean =>
    holderAddress === address || holderAddress === ANY_ADDRESS || address === ANY_ADDRESS;
  return containers.find(({ ports }) =>
    ports.some((binding) => binding.hostPort === port && overlaps(binding.hostAddress)),
  );
}

/**
 * Suggests how an existing ensemble can run again after its port was taken. A new port is suggested only for an
 * ensemble with a single member that is not ephemeral. An ensemble with several members can change its ports only while
 * all members are running, and an ephemeral member would lose its data.
 */
export function suggestPortConflictFixes(record: EnsembleRecord, holder: ContainerSummary | undefined): Advice[] {
  const { cluster, settings } = record;
  if (desiredMembers(record).length === 1 && !settings.ephemeral)
    return [cmd`zkd cluster up ${cluster} --client-port PORT`];
  const up = cmd`zkd cluster up ${cluster}`;
  if (!holder) return [up];
  const holderCluster = holder.labels[LABEL.cluster];
  const stop = holderCluster === undefined ? cmd`docker stop ${holder.name}` : cmd`zkd cluster stop ${holderCluster}`;
  return [stop, up];
}
