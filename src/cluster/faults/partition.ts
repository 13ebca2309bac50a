/** Starts the sidecar containers of a network partition: either all of them, or none. */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { endPartitions, PERL_PATH, startPartition } from '../apply/partition.js';
import { partitionLabels, describePartition, type Partition } from '../model/fault.js';
import { partitionContainerName } from '../model/names.js';
import type { LocalEnsemble } from '../observe/faults.js';
import type { ObservedMember } from '../observe/observe.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { rollBack, type Rollback } from '../../runtime/rollback.js';

/** Returns the members that are running or paused. Only these have a network. */
export const activeMembers = ({ members }: LocalEnsemble): ObservedMember[] =>
  [...members.values()].filter(({ container }) => container.state === 'running' || container.state === 'paused');

export const addressesOf = ({ container }: Pick<ObservedMember, 'container'>): string[] =>
  container.networks.map(({ address }) => address).filter(Boolean);

export async function requirePerl(engine: Engine, observed: LocalEnsemble): Promise<void> {
  const containerByImage = new Map(activeMembers(observed).map(({ container }) => [container.imageId, container.id]));
  for (const id of containerByImage.values()) {
    if (await engine.findFile(id, PERL_PATH)) continue;
    const message = `Image "${observed.record.image.used}" has no ${PERL_PATH}, which this fault requires`;
    throw new ZkdError('refused', message, { details: { cluster: observed.name, reason: 'unsupported' } });
  }
}

export function activeFaultError({ name }: LocalEnsemble, partition: Partition): ZkdError {
  const message = `Ensemble "${name}" is affected by the ${describePartition(partition)} until ${partition.until}: heal it first`;
  return new ZkdError('refused', message, { suggestions: [cmd`zkd cluster heal ${name}`], details: { cluster: name } });
}

/**
 * Starts the missing sidecar containers, and returns them. Sidecars that are already running are kept, because they
 * belong to the same partition.
 */
export async function partitionMembers(
  engine: Engine,
  observed: LocalEnsemble,
  partition: Partition,
  blockedAddressesOf: (member: ObservedMember) => readonly string[],
): Promise<{ readonly id: string }[]> {
  const { partitionContainers = [] } = observed;
  await endPartitions(
    engine,
    partitionContainers.filter(({ state }) => state !== 'running'),
  );
  const running = partitionContainers.filter(({ state }) => state === 'running').map(({ name }) => name);
  const options = {
    forMs: Math.max(Date.parse(partition.until) - Date.now(), 1000),
    labels: partitionLabels(observed.name, partition),
  };
  const outcomes = await Promise.allSettled(
    activeMembers(observed)
      .filter(({ container }) => !running.includes(partitionContainerName(container.name)))
      .map((member) => startPartition(engine, member.container, { ...options, addresses: blockedAddressesOf(member) })),
  );
  const started = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [{ id: outcome.value }] : []));
  const failed = outcomes.find((outcome) => outcome.status === 'rejected');
  if (!failed) return started;
  throw await rollBack(failed.reason, [partitionRollback(engine, observed.name, started)]);
}

export const partitionRollback = (
  engine: Engine,
  name: string,
  partitionContainers: readonly { readonly id: string }[],
): Rollback => ({
  description: 'end the fault',
  suggestions: [cmd`zkd cluster heal ${name}`],
  run: () => endPartitions(engine, partitionContainers),
});

export const timestampAfter = (ms: number): string => new Date(Date.now() + ms).toISOString();
