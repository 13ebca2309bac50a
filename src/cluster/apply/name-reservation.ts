/**
 * Decides which of several zkd processes may work on an ensemble that was never started (docs/adr/0004). The operations
 * here succeed for only one of them. The others get a `conflict` with `details.reason` `claimed`, and start again from
 * the new state.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ContainerSpec, Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { LABEL, replacementName } from '../model/names.js';
import { createdAtOf, type ObservedEnsemble, type ObservedMember } from '../observe/observe.js';
import type { EnsembleRecord } from '../model/record.js';
import { placementOf } from '../placement/placement-of.js';
import { ignoreError } from '../../runtime/ignore-error.js';

export interface ReservationContext {
  readonly engine: Engine;
  readonly record: EnsembleRecord;
  /** Ids of the containers this run has created. Those created here are added. */
  readonly created: string[];
}

/** Creates a member's container. If several zkd try this, only one gets the name. */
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
 * Creates the first container of an ensemble on an engine that creates the volumes before it. A container without
 * volumes takes the name first. So a SIGKILL never leaves volumes alone: they would look like the rest of an ensemble
 * that has lost the data of its other members.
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
    // Another zkd has made them, and is about to give its second container this name.
    await engine.removeContainer(id, { anonymousVolumes: true });
    created.splice(created.indexOf(id), 1);
    throw concurrentChangeError(record.cluster);
  }
  return replaceContainer({ container }, spec, context);
}

const volumesOf = ({ mounts = [] }: ContainerSpec): string[] => mounts.flatMap(({ volume }) => volume ?? []);

const MAX_RENAME_RETRIES = 20;
const RENAME_RETRY_DELAY_MS = 100;

/** Gives the container its name. Waits for another zkd that has it for a moment, see `createBeforeVolumes`. */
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
 * Replaces a container that was never started. The zkd that created the old one can no longer configure or start it; if
 * it has already started it, the replacement fails. One of the two containers exists at any time, so that a SIGKILL
 * loses none of the information in their labels.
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
    // Both zkd would make the same of it.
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
 * Whether the ensemble has containers that this run neither found nor created. If so, another zkd has taken it over.
 */
export async function isTakenOver(
  engine: Engine,
  record: EnsembleRecord,
  { observed, created }: { readonly observed: ObservedEnsemble; readonly created: readonly string[] },
): Promise<boolean> {
  const observedIds = [...observed.members.values(), ...observed.orphans].map(({ container }) => container.id);
  const known = new Set([...observedIds, ...created]);
  const containers = await engine.listContainers({
    [LABEL.cluster]: record.cluster,
    [LABEL.ensemble]: record.ensemble,
  });
  return containers.some(({ id }) => !known.has(id));
}

/** Exit 4, unless the caller retries from the new state. */
export function concurrentChangeError(name: string, cause?: unknown): ZkdError {
  return new ZkdError('conflict', `Another zkd is changing ensemble "${name}"`, {
    cause,
    suggestions: ['The same command again, when the other zkd has finished'],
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
