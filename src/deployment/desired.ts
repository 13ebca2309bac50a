/** Determines the containers that a service has after a rollout or an undo. */
import { isDeepStrictEqual } from 'node:util';
import type { ContainerDetails, ContainerSpec, Engine } from '../engine/index.js';
import { ZkdError } from '../errors.js';
import {
  changeSettings,
  containerNames,
  describeSuccessor,
  digest,
  ensembleOf,
  OWNER_LABEL,
  readDigests,
  RUN_LABEL,
  type SettingChanges,
} from '../registry/index.js';
import { cmd } from '../runtime/text/suggestion.js';
import type { History, Revision } from './history.js';
import { finalName } from './replace.js';

export interface Update {
  readonly service: string;
  /** Only the container with this name, or those with this name and a number. */
  readonly name?: string | undefined;
  /** Default: each container keeps its image, even if the tag has moved. */
  readonly image?: string | undefined;
  readonly replicas?: number | undefined;
  readonly changes: SettingChanges;
}

export interface DesiredContainers {
  /** The containers to keep, replace or add. The service's others are not changed, unless they are removed. */
  readonly revisions: readonly Revision[];
  readonly removed: readonly string[];
}

export const nameOf = ({ spec }: Revision): string => spec.name;
export const seriesOf = (name: string): string => name.replace(/-\d+$/, '');

function withImage(spec: ContainerSpec, image: string, imageDigest: unknown): ContainerSpec {
  const digests = { ...readDigests(spec.labels), IMAGE: imageDigest };
  return { ...spec, image, labels: { ...spec.labels, [RUN_LABEL]: JSON.stringify(digests) } };
}

/** Describes a container so that a copy of it can be created, apart from {@link pinImage}. */
export async function readRevision(engine: Engine, container: ContainerDetails): Promise<Revision> {
  const successor = await describeSuccessor(engine, container, container.image);
  const spec = withImage(successor, container.image, readDigests(container.labels)['IMAGE']);
  const cluster = ensembleOf(container);
  const labels = { ...spec.labels, ...(cluster !== undefined && { [OWNER_LABEL.cluster]: cluster }) };
  return { spec: { ...spec, name: finalName(container), labels }, imageId: container.imageId };
}

/** Returns what identifies a revision. `docker update` changes the limits and the policy without their digests. */
function comparableOf({ imageId, spec: { labels, memoryBytes, cpus, restart } }: Revision): object {
  return { imageId, digests: readDigests(labels), memoryBytes, cpus, restart };
}

export const isSameRevision = (a: Revision, b: Revision): boolean =>
  isDeepStrictEqual(comparableOf(a), comparableOf(b));

/** Returns the specification, with the image's id if its tag has moved. Rejects if the image is gone. */
export async function pinImage(engine: Engine, { spec, imageId }: Revision): Promise<ContainerSpec> {
  if (imageId === undefined || (await engine.findImage(spec.image))?.id === imageId) return spec;
  if (await engine.findImage(imageId)) return { ...spec, image: imageId };
  throw new ZkdError('engine-unavailable', `The image that "${spec.name}" had as "${spec.image}" has been removed`, {
    suggestions: [cmd`docker pull ${spec.image}`],
    details: { reason: 'image-unavailable', image: spec.image, imageId },
  });
}

/** `imageId` belongs to the update's image. Throws `usage` for settings that `containers run` would reject. */
export function desiredAfterUpdate(
  update: Update,
  imageId: string | undefined,
  all: readonly Revision[],
): DesiredContainers {
  const { service, name, image, changes } = update;
  const isSelected = (candidate: string): boolean =>
    name === undefined || candidate === name || seriesOf(candidate) === name;
  const present = all.filter((revision) => isSelected(nameOf(revision)));
  const [first] = present;
  if (!first)
    throw new ZkdError('not-found', `Service "${service}" has no container named "${name}"`, {
      suggestions: [cmd`zkd containers ls ${service}`],
      details: { service },
    });
  const presentNames = present.map(nameOf);
  const names = desiredNames(update, presentNames);
  // Existing containers may each have their own host port or id. These are invalid only if several would share one.
  const mayShareValues = changes.set.id !== undefined || !!changes.set.ports?.length || update.replicas !== undefined;
  const replicasToValidate = mayShareValues ? names.length : 1;
  const revisions = names.map((containerName): Revision => {
    const template = present.find((revision) => nameOf(revision) === containerName) ?? first;
    const spec = changeSettings({ ...template.spec, name: containerName }, changes, replicasToValidate);
    return image === undefined ? { ...template, spec } : { spec: withImage(spec, image, digest(image)), imageId };
  });
  return { revisions, removed: presentNames.filter((presentName) => !names.includes(presentName)) };
}

/** The names are those of `containers run`, so that repeating it with the new number changes nothing. */
function desiredNames({ service, name, replicas }: Update, present: readonly string[]): readonly string[] {
  if (replicas === undefined || (replicas === 1 && present.length === 1)) return present;
  const allSeries = name === undefined ? [...new Set(present.map(seriesOf))] : [name];
  const [series = service] = allSeries;
  if (allSeries.length > 1)
    throw new ZkdError(
      'usage',
      `--replicas requires --name, because the containers of "${service}" have different names`,
      {
        suggestions: allSeries.map((candidate) => `--name ${candidate}`),
      },
    );
  return containerNames({ service, name: series === service ? undefined : series, replicas });
}

/** Leaves out containers that the user has removed since the rollout. */
export function desiredAfterUndo(
  service: string,
  history: History | undefined,
  present: readonly Revision[],
): DesiredContainers {
  if (!history)
    throw new ZkdError('not-found', `The containers of service "${service}" have no previous settings to return to`, {
      suggestions: [cmd`zkd containers rollout ${service} --help`],
      details: { service },
    });
  const names = present.map(nameOf);
  const isRestored = (name: string): boolean => names.includes(name) || history.removed.includes(name);
  return {
    revisions: history.previous.filter((revision) => isRestored(nameOf(revision))),
    removed: history.added.filter((name) => names.includes(name)),
  };
}
