/** Reads the current state of an ensemble from the engine's containers, networks and volumes. Makes no decisions. */
import type {
  ContainerDetails,
  ContainerSummary,
  Engine,
  Labels,
  NetworkSummary,
  SwarmHost,
  VolumeSummary,
} from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { compare } from '../../runtime/compare.js';
import { requireFact, type ReadFact } from '../../runtime/failed-reads.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { ADOPTED_LABEL, adoptionVolumeName, isUnlabelled, unfinishedAdoptionError } from '../model/adoption.js';
import { ignoredByFirstRelease, listNewerSettings } from '../model/ignored-settings.js';
import type { Role } from '../../zookeeper/index.js';
import {
  containerName,
  LABEL,
  LOCK_KINDS,
  lockVolumeName,
  networkName,
  OLD_FILES_LABEL,
  parseVolumeName,
  replacementName,
  rollContainerName,
  type VolumeKind,
} from '../model/names.js';
import {
  checkSchema,
  isRestoreMark,
  latestRecord,
  readRecord,
  readRestoreMark,
  SETTINGS_VOLUME,
  type EnsembleRecord,
  type RestoreMark,
} from '../model/record.js';
import { assertNotHidden } from '../topology/hidden-ensemble.js';
import type { Settings } from '../model/settings.js';
import { mayHaveOpenJmx } from './open-jmx.js';
import { findNewestRecord, type NewestRecord } from './files/stored-record.js';
import { topologyOf } from '../topology/topology-of.js';

/** The current state of a member's container. */
export interface ObservedMember {
  readonly id: number;
  readonly role: Role;
  readonly container: ContainerSummary;
  /**
   * The result of inspecting the container. Set if the caller requests it, if the container is not running, or if the
   * container may have a defect from an earlier release of zkd.
   */
  readonly details?: ContainerDetails;
}

export interface ObservedEnsemble extends Omit<NewestRecord, 'record'> {
  readonly name: string;
  /** The ensemble's record, or undefined if it has no containers and no volumes. */
  readonly record: EnsembleRecord | undefined;
  readonly members: ReadonlyMap<number, ObservedMember>;
  /** Replacement containers that a running or killed zkd process has created in addition to the members' own. */
  readonly orphans: readonly ObservedMember[];
  /** The sidecar containers of an injected network fault. */
  readonly partitionContainers?: readonly ContainerSummary[];
  /** The ensemble's networks, oldest first. There may be several if two zkd processes created one at the same time. */
  readonly networks: readonly NetworkSummary[];
  /** The network the members use if it was not created by zkd. */
  readonly externalNetwork: NetworkSummary | undefined;
  /** Volumes of this ensemble by member id and kind. */
  readonly volumes: ReadonlyMap<string, VolumeSummary>;
  /** Volumes that store changed settings. There may be several during a change. */
  readonly settingsVolumes: readonly VolumeSummary[];
  /** Volumes with the former files of members that were rebuilt. */
  readonly oldFiles: readonly VolumeSummary[];
  /** The restore from a backup, if one is unfinished. */
  readonly restore: ObservedRestore | undefined;
  /**
   * Volumes that are no longer used: the anonymous volumes of removed ephemeral containers, and the marker volumes of
   * restores, drills and recoveries.
   */
  readonly leftovers: readonly VolumeSummary[];
  /** Volumes and networks that do not belong to this ensemble, but whose names would conflict with its own. */
  readonly conflicts: { readonly volumes: readonly string[]; readonly networks: readonly string[] };
  /** Whether one of the conflicting volumes belongs to no ensemble, and so may be a copy of a member's volume. */
  readonly hasUnlabelledVolumes?: boolean;
  /** The container in which zkd itself runs, if any. Its networks determine how zkd reaches the members. */
  readonly ownContainer: ContainerDetails | undefined;
  /** All hosts of the swarm, if the ensemble is on one. */
  readonly hosts?: readonly SwarmHost[];
}

export interface ObservedRestore extends RestoreMark {
  /** The marker volumes of the restore. There may be two if another restore took over. */
  readonly volumes: readonly VolumeSummary[];
  /** Whether all members have their data, and at least one has been started with it. */
  readonly isFilled: boolean;
}

export const volumeKey = (id: number, kind: VolumeKind): string => `${id}/${kind}`;

/** Returns the members, and the ensemble's other containers. */
export const containersOf = ({ members, orphans }: ObservedEnsemble): ObservedMember[] => [
  ...members.values(),
  ...orphans,
];
/** Sorts by creation time, then by id, so that all zkd processes get the same order. */
export const byAge = (a: { createdAt: string; id: string }, b: { createdAt: string; id: string }): number =>
  compare(a.createdAt, b.createdAt) || compare(a.id, b.id);

export interface ObserveOptions {
  /** Whether to inspect every container. */
  readonly details?: boolean;
  readonly networkName?: string;
  /**
   * Whether to read the record from the volumes through a temporary container if the ensemble has no containers left.
   * Do not use this for polling, because the temporary container would keep another zkd process from removing the
   * volumes.
   */
  readonly readsVolumes?: boolean;
  /** Whether the caller can finish an adoption. Other callers get `refused` while one is unfinished. */
  readonly isAdopting?: boolean;
  /** Lets a diagnosis do without everything except the list of containers. */
  readonly readFact?: ReadFact;
}

/**
 * Reads the ensemble's containers, networks and volumes, and any other networks and volumes whose names would conflict
 * with them.
 */
export async function observe(engine: Engine, name: string, options: ObserveOptions = {}): Promise<ObservedEnsemble> {
  const { readFact = requireFact } = options;
  const labelFilter = { [LABEL.cluster]: name };
  const [containers, networks, volumes, ownContainer] = await Promise.all([
    engine.listContainers(labelFilter),
    readFact(engine.listNetworks({}), []),
    readFact(engine.listVolumes({}), []),
    readFact(engine.findOwnContainer(), undefined),
  ]);
  checkSchemas(name, containers, [...networks, ...volumes]);
  const isBeingAdopted = volumes.some((volume) => volume.name === adoptionVolumeName(name));
  if (isBeingAdopted && !options.isAdopting) throw unfinishedAdoptionError(name);
  const { members, orphans } = await observeMembers(engine, name, containers, options);
  const labelled = recordOf(members, volumes, name);
  const memberContainers = Array.from(members.values(), ({ container }) => container);
  const ensemble = labelled && { record: labelled, containers: memberContainers, volumes };
  const newest = ensemble && (await readFact(findNewestRecord(engine, ensemble, options), { record: ensemble.record }));
  const record = newest?.record;
  if (!record) await assertNotHidden(engine, name, networks, volumes);
  const hosts = await topologyOf(record?.settings).listHosts(engine);
  const restore = observeRestore(volumes, [...members.values()], name);
  const externalNetworkName = options.networkName ?? record?.settings.network ?? undefined;
  const { conflictingVolumes, ...ownVolumes } = classifyVolumes(volumes, name, record);
  const conflictingNetworks = networks
    .filter((network) => network.name === networkName(name) && network.labels[LABEL.cluster] !== name)
    .map(({ id }) => id);
  return {
    name,
    record,
    recordProblem: newest?.recordProblem,
    keyGeneration: newest?.keyGeneration,
    members,
    orphans,
    partitionContainers: containers.filter(({ labels }) => labels[LABEL.partition] !== undefined),
    networks: networks.filter(({ labels }) => labels[LABEL.cluster] === name).sort(byAge),
    externalNetwork:
      externalNetworkName === undefined ? undefined : networks.find((network) => network.name === externalNetworkName),
    ...ownVolumes,
    restore,
    leftovers: [
      ...findLeftovers(volumes, [...members.values(), ...orphans], name),
      ...(restore?.isFilled ? restore.volumes : []),
    ],
    conflicts: { volumes: conflictingVolumes, networks: conflictingNetworks },
    hasUnlabelledVolumes: volumes.some((volume) => conflictingVolumes.includes(volume.name) && isUnlabelled(volume)),
    ownContainer,
    ...(hosts && { hosts }),
  };
}

/** Throws `refused` if a resource of the ensemble has labels in a format that this version does not know. */
function checkSchemas(
  name: string,
  containers: readonly ContainerSummary[],
  networksAndVolumes: readonly { readonly labels: Labels }[],
): void {
  for (const { labels } of containers) checkSchema(labels);
  // Volumes and networks without a schema label may have been created by anyone, and zkd never changes them.
  for (const { labels } of networksAndVolumes) {
    if (labels[LABEL.cluster] === name && labels[LABEL.schema] !== undefined) checkSchema(labels);
  }
}

interface ClassifiedVolumes extends Pick<ObservedEnsemble, 'volumes' | 'settingsVolumes' | 'oldFiles'> {
  /** The volumes that have the name of a member's volume, but do not belong to the ensemble. */
  readonly conflictingVolumes: readonly string[];
}

function classifyVolumes(
  volumes: readonly VolumeSummary[],
  name: string,
  record: EnsembleRecord | undefined,
): ClassifiedVolumes {
  const isOwned = ({ labels }: VolumeSummary): boolean =>
    record !== undefined && labels[LABEL.cluster] === name && labels[LABEL.ensemble] === record.ensemble;
  const memberVolumes = new Map<string, VolumeSummary>();
  const conflictingVolumes: string[] = [];
  for (const volume of volumes) {
    const parsed = parseVolumeName(name, volume.name);
    if (!parsed) continue;
    if (isOwned(volume)) memberVolumes.set(volumeKey(parsed.id, parsed.kind), volume);
    else conflictingVolumes.push(volume.name);
  }
  return {
    volumes: memberVolumes,
    settingsVolumes: volumes.filter((volume) => isOwned(volume) && volume.labels[LABEL.volume] === SETTINGS_VOLUME),
    oldFiles: volumes.filter(({ labels }) => labels[OLD_FILES_LABEL] === name),
    conflictingVolumes,
  };
}

function observeRestore(
  volumes: readonly VolumeSummary[],
  members: readonly ObservedMember[],
  name: string,
): ObservedRestore | undefined {
  const marks = volumes.filter(({ labels }) => labels[LABEL.cluster] === name && isRestoreMark(labels));
  const isStarted = ({ container }: ObservedMember, { id }: RestoreMark): boolean =>
    container.labels[LABEL.restore] === id && container.state !== 'created';
  const restoreMarks = marks.map(({ labels }) => readRestoreMark(labels));
  const filled = restoreMarks.find((mark) => members.some((member) => isStarted(member, mark)));
  const mark = filled ?? restoreMarks[0];
  return mark && { ...mark, volumes: marks, isFilled: filled !== undefined };
}

/**
 * Finds the ensemble's unused anonymous volumes, and its lock volumes. The engine keeps anonymous volumes if
 * something other than zkd removes their container.
 */
function findLeftovers(
  volumes: readonly VolumeSummary[],
  containers: readonly ObservedMember[],
  name: string,
): VolumeSummary[] {
  const used = new Set(containers.flatMap(({ container }) => Object.values(container.volumes)));
  return volumes.filter(
    (volume) =>
      volume.labels[LABEL.cluster] === name &&
      !used.has(volume.name) &&
      (isEphemeral(volume.labels) || LOCK_KINDS.some((kind) => volume.name === lockVolumeName(name, kind))),
  );
}

const isEphemeral = (labels: Labels): boolean => readRecord(labels)?.settings.ephemeral === true;

const mayHaveOldDefect = (settings: Settings): boolean =>
  ignoredByFirstRelease(settings).length > 0 || listNewerSettings(settings).length > 0 || mayHaveOpenJmx(settings);

async function observeMember(
  engine: Engine,
  container: ContainerSummary,
  { details = false, readFact = requireFact }: ObserveOptions,
): Promise<ObservedMember> {
  const settings = readRecord(container.labels)?.settings;
  const needsDetails = details || (settings && mayHaveOldDefect(settings)) || container.state !== 'running';
  const inspected = needsDetails ? await readFact(engine.findContainer(container.id), undefined) : undefined;
  return {
    id: Number(container.labels[LABEL.member]),
    role: container.labels[LABEL.role] === 'observer' ? 'observer' : 'participant',
    container: inspected ?? container,
    details: inspected,
  };
}

async function observeMembers(
  engine: Engine,
  name: string,
  containers: readonly ContainerSummary[],
  options: ObserveOptions,
): Promise<Pick<ObservedEnsemble, 'members' | 'orphans'>> {
  const memberContainers = containers.filter(({ labels }) => labels[LABEL.member] !== undefined);
  const candidates = await Promise.all(memberContainers.map((container) => observeMember(engine, container, options)));
  const hasFinalName = ({ id, container }: ObservedMember): boolean =>
    container.name !== rollContainerName(name) &&
    !container.name.startsWith(replacementName(containerName(name, id), ''));
  const members = new Map<number, ObservedMember>();
  const orphans: ObservedMember[] = [];
  // Sort containers with their final name first.
  for (const member of candidates.sort((a, b) => a.id - b.id || Number(hasFinalName(b)) - Number(hasFinalName(a)))) {
    if (members.has(member.id) && !hasFinalName(member)) orphans.push(member);
    else members.set(member.id, member);
  }
  return { members, orphans };
}

/**
 * Reads the record from the containers. Throws `refused` if the containers belong to different ensembles, because zkd
 * must not change such containers.
 */
function recordOfContainers(containers: readonly ContainerSummary[], name: string): EnsembleRecord {
  const [first] = containers;
  const ensemble = first && readRecord(first.labels)?.ensemble;
  const mismatched = containers.filter(({ labels }) => labels[LABEL.ensemble] !== ensemble);
  const record = latestRecord(containers.map(({ labels }) => labels));
  if (record && ensemble !== undefined && mismatched.length === 0) return record;
  const names = (ensemble === undefined ? containers.slice(0, 1) : mismatched).map((container) => container.name);
  const nameList = names.join(', ');
  throw new ZkdError(
    'refused',
    ensemble === undefined
      ? `The labels of container ${nameList} cannot be read`
      : `Two ensembles are named "${name}": container ${first?.name ?? ''} belongs to one, and ${nameList} to the other`,
    { suggestions: [cmd`docker inspect ${names}`], details: { cluster: name } },
  );
}

/**
 * Returns the ensemble's latest record, from the labels of its containers and volumes. If there are no containers, the
 * record is read from the volumes alone, unless the ensemble was ephemeral.
 */
function recordOf(
  members: ReadonlyMap<number, ObservedMember>,
  volumes: readonly VolumeSummary[],
  name: string,
): EnsembleRecord | undefined {
  const containers = [...members.values()].map(({ container }) => container);
  // Volumes left by ephemeral containers do not count as an ensemble.
  const isRelevant = (labels: Labels): boolean => containers.length > 0 || !isEphemeral(labels);
  const volumeLabels = volumes
    .filter(({ labels }) => labels[LABEL.cluster] === name && labels[LABEL.volume] !== undefined && isRelevant(labels))
    .sort((a, b) => compare(a.createdAt, b.createdAt) || compare(a.name, b.name))
    .map(({ labels }) => labels);
  if (containers.length === 0) for (const labels of volumeLabels) checkSchema(labels);
  const containerRecord = containers.length === 0 ? undefined : recordOfContainers(containers, name);
  const ensemble = containerRecord?.ensemble ?? volumeLabels[0]?.[LABEL.ensemble];
  const allLabels = [...containers.map(({ labels }) => labels), ...volumeLabels];
  return latestRecord(allLabels.filter((labels) => labels[LABEL.ensemble] === ensemble));
}

/** Returns the `not-found` error for an ensemble that does not exist on the engine. */
export function noSuchEnsemble(name: string): ZkdError {
  return new ZkdError('not-found', `Ensemble "${name}" does not exist`, {
    suggestions: [cmd`zkd cluster ls`, cmd`zkd cluster up ${name}`],
    details: { cluster: name, reason: 'no-such-ensemble' },
  });
}

/**
 * Returns the creation time of a member's container. If the container replaced others that were never started, returns
 * the creation time of the first of those.
 */
export const createdAtOf = ({ container }: Pick<ObservedMember, 'container'>): string =>
  container.labels[LABEL.since] ?? container.createdAt;

/**
 * Returns whether no member has ever run, which means that the creation was interrupted and there is no data to lose.
 */
export function isNeverStarted(observed: ObservedEnsemble): boolean {
  const containers = [...observed.members.values()];
  if (containers.length === 0 || containers.some(({ details }) => details === undefined || details.startedAt !== null))
    return false;
  const oldest = Math.min(...containers.map((member) => Date.parse(createdAtOf(member))));
  // Volumes that are older than all containers were kept from an earlier ensemble, and may contain data. The margin is
  // needed because engines report whole seconds. Adopted volumes contain data, however new they are.
  return [...observed.volumes.values()].every(
    ({ createdAt, labels }) => Date.parse(createdAt) >= oldest - 2000 && labels[ADOPTED_LABEL] === undefined,
  );
}
