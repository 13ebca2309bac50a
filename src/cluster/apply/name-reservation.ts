/**
 * Decides which of several zkd processes may work on an ensemble that was never started (ADR 4). Each operation
 * in this file succeeds for only one process. The other processes get a `conflict` with the reason `claimed`, and start
 * over from the new state.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ContainerSpec, Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { LABEL, replacementName } from '../model/names.js';
import { containersOf, createdAtOf, type ObservedEnsemble, type ObservedMember } from '../observe/observe.js';
import type { EnsembleRecord } from '../model/record.js';
import { placementOf } from '../placement/placement-of.js';
import { ignoreError } from '../../runtime/ignore-error.js';

export interface ReservationContext {
  readonly engine: Engine;
  readonly record: EnsembleRecord;
  /** The ids of the containers that this run has created. The functions in this file add to the list. */
  readonly created: string[];
}

/** Creates a member's container. If several zkd processes try this, only one gets the name. */
export async function createContainer(
  spec: ContainerSpec,
  { engine, record, created }: ReservationContext,
): Promise<string> {
  try {
    const id = await engine.createContainer(spec);
    created.push(id);
    return id;
  } catch (error) {
    if (!hasReason(error, 'name-taken')) throw error;
    throw await explainNameConflict(spec.name, engine, record, error);
  }
}

/**
 * Creates the first container of an ensemble on an engine that creates volumes before their container. A container
 * without volumes takes the name first, so that a SIGKILL never leaves only volumes behind. Such volumes would look
 * like the remains of an ensemble whose other members have lost their data.
 */
export async function createBeforeVolumes(spec: ContainerSpec, context: ReservationContext): Promise<string> {
  const { engine, record, created } = context;
  const id = await createContainer({ ...spec, mounts: [] }, context);
  const [container, volumes] = await Promise.all([
    engine.findContainer(id),
    engine.listVolumes({ names: volumesOf(spec) }),
  ]);
  if (!container) throw concurrentChangeError(record.cluster);
  if (volumes.length > 0) {
    // Another zkd process has created the volumes, and is about to give this name to its second container.
    await engine.removeContainer(id, { anonymousVolumes: true });
    created.splice(created.indexOf(id), 1);
    throw concurrentChangeError(record.cluster);
  }
  return replaceContainer({ container }, spec, context);
}

const volumesOf = ({ mounts = [] }: ContainerSpec): string[] => mounts.flatMap(({ volume }) => volume ?? []);

const MAX_RENAME_RETRIES = 20;
const RENAME_RETRY_DELAY_MS = 100;

/** Renames the container. Retries while another zkd process briefly holds the name; see `createBeforeVolumes`. */
async function takeName(engine: Engine, id: string, spec: ContainerSpec): Promise<void> {
  const { name } = spec;
  for (let attempt = 1; ; attempt += 1) {
    try {
      await engine.renameContainer(id, name);
      return;
    } catch (error) {
      if (!hasReason(error, 'name-taken') || attempt > MAX_RENAME_RETRIES) throw error;
      const holder = await engine.findContainer(name);
      const isInUse = holder && volumesOf(spec).some((volume) => Object.values(holder.volumes).includes(volume));
      if (isInUse || (holder && holder.state !== 'created')) throw error;
      await sleep(RENAME_RETRY_DELAY_MS);
    }
  }
}

/**
 * Replaces a container that was never started. The zkd process that created it can then no longer configure or start
 * it. If that process has already started it, the replacement fails. One of the two containers exists at all times, so
 * that a SIGKILL does not lose the information in their labels.
 */
export async function replaceContainer(
  old: Pick<ObservedMember, 'container'>,
  spec: ContainerSpec,
  context: ReservationContext,
): Promise<string> {
  const { engine, record, created } = context;
  const { container } = old;
  const labels = { ...spec.labels, [LABEL.since]: createdAtOf(old) };
  const { changeInPlace } = placementOf(engine, record.settings);
  if (changeInPlace) {
    // No reservation is needed, because both zkd processes would apply the same spec.
    await changeInPlace(container.id, { ...spec, labels });
    return container.id;
  }
  const id = await engine.createContainer({
    ...spec,
    name: replacementName(spec.name, randomBytes(4).toString('hex')),
    labels,
  });
  created.push(id);
  try {
    await engine.removeContainer(container.id, { anonymousVolumes: true });
    await takeName(engine, id, spec);
    return id;
  } catch (error) {
    await engine
      .removeContainer(id, { anonymousVolumes: true })
      .then(
        () => created.splice(created.indexOf(id), 1),
        ignoreError('The container stays on the list, so the cleanup removes it'),
      );
    if (hasReason(error, 'running')) throw concurrentChangeError(record.cluster, error);
    if (!hasReason(error, 'name-taken')) throw error;
    throw await explainNameConflict(spec.name, engine, record, error);
  }
}

/**
 * Returns whether another zkd process has taken over the ensemble. The sign of that is a container that this run has
 * neither observed nor created.
 */
export async function isTakenOver(
  engine: Engine,
  record: EnsembleRecord,
  { observed, created }: { readonly observed: ObservedEnsemble; readonly created: readonly string[] },
): Promise<boolean> {
  const observedIds = containersOf(observed).map(({ container }) => container.id);
  const known = new Set([...observedIds, ...created]);
  const containers = await engine.listContainers({
    [LABEL.cluster]: record.cluster,
    [LABEL.ensemble]: record.ensemble,
  });
  return containers.some(({ id }) => !known.has(id));
}

/** Creates the error for a change by another zkd process. It has exit code 4, unless the caller starts over. */
export function concurrentChangeError(name: string, cause?: unknown): ZkdError {
  return new ZkdError('conflict', `Another zkd process is changing ensemble "${name}"`, {
    cause,
    suggestions: ['Run the same command again when the other process has finished'],
    details: { reason: 'claimed', cluster: name },
  });
}

async function explainNameConflict(
  container: string,
  engine: Engine,
  { cluster }: EnsembleRecord,
  cause: unknown,
): Promise<ZkdError> {
  const owner = await engine.findContainer(container);
  if (owner === undefined || owner.labels[LABEL.cluster] === cluster) return concurrentChangeError(cluster, cause);
  return new ZkdError(
    'conflict',
    `Container name "${container}" is taken by a container that does not belong to ensemble "${cluster}"`,
    {
      cause,
      suggestions: [cmd`docker inspect ${container}`],
      details: { reason: 'name-taken', container },
    },
  );
}
