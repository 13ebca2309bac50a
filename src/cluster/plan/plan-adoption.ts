/** Decides with which record copied volumes are adopted, and describes the steps. Pure. */
import type { ContainerSummary, Labels } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { ImageChoice } from '../../engine/images/index.js';
import { parseStoredObject } from '../../runtime/stored-format.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { ADOPTED_LABEL, adoptionVolumeName } from '../model/adoption.js';
import { desiredMember, memberIds, membershipOf } from '../model/members.js';
import {
  DATA_KINDS,
  LABEL,
  parseVolumeName,
  TEMPORARY_LABEL,
  VOLUME_KINDS,
  volumeName,
  type VolumeKind,
} from '../model/names.js';
import { checkSchema, latestRecord, volumeLabels, type EnsembleRecord } from '../model/record.js';
import type { AdoptionVolumes, CopiedFiles } from '../observe/files/copied-volumes.js';
import type { ObservedEnsemble } from '../observe/observe.js';

/**
 * Returns the record for the volumes' labels. That is the record of the ensemble if it exists, because some of its
 * volumes were adopted earlier. Throws `refused` unless the files show that all volumes belong to this one ensemble.
 */
export function chooseRecord({ name, record: labelled }: ObservedEnsemble, files: CopiedFiles): EnsembleRecord {
  const copies = [...files.recordFiles.values()]
    .map((file) => (parseStoredObject(file) ?? {}) as Labels)
    .filter((labels) => labels[LABEL.ensemble] !== undefined);
  for (const labels of copies) checkSchema(labels);
  const stored = latestRecord(copies);
  if (!stored || stored.settings.ephemeral) throw noRecordError(name, files);
  if (stored.cluster !== name) throw renamedError(name, stored.cluster, files);
  // The process that owned the ensemble of a `cluster run` was on the other machine.
  const record = labelled ?? { ...stored, owner: undefined };
  const external = findExternalVolumes(files, record);
  if (external.length === 0) return record;
  const message = `Not all volumes belong to the same ensemble "${name}". These are from another one: ${external.join(', ')}`;
  throw new ZkdError('refused', message, {
    suggestions: ['Keep only the volumes of one ensemble under these names, and run the same command again'],
    details: { cluster: name, volumes: external },
  });
}

/** Returns the volumes whose files name another ensemble than the record. */
function findExternalVolumes({ recordFiles, progressFiles }: CopiedFiles, { ensemble }: EnsembleRecord): string[] {
  const findIn = (files: ReadonlyMap<string, Buffer>, field: string): string[] =>
    [...files].filter(([, file]) => (parseStoredObject(file)?.[field] ?? ensemble) !== ensemble).map(([name]) => name);
  return [...findIn(recordFiles, LABEL.ensemble), ...findIn(progressFiles, 'ensemble')].sort();
}

function noRecordError(name: string, files: CopiedFiles): ZkdError {
  const cause = 'no data volume has a readable file zkd-record with its settings';
  return new ZkdError('refused', `The volumes of ensemble "${name}" cannot be adopted, because ${cause}`, {
    suggestions: suggestImport(name, files),
    details: { cluster: name, reason: 'lost-record' },
  });
}

function renamedError(name: string, original: string, files: CopiedFiles): ZkdError {
  return new ZkdError('refused', `The volumes of ensemble "${name}" were copied from ensemble "${original}"`, {
    suggestions: [
      `Copy them under their original names, which start with zkd-${original}-`,
      ...suggestImport(name, files),
    ],
    details: { cluster: name, original },
  });
}

/** Suggests importing the data of the first member that has both data volumes. */
function suggestImport(name: string, { volumes }: CopiedFiles): Suggestion[] {
  const dataVolumesOf = (id: number): string[] => DATA_KINDS.map((kind) => volumeName(name, id, kind));
  const ids = volumes.flatMap((volume) => parseVolumeName(name, volume)?.id ?? []);
  const id = ids.find((each) => dataVolumesOf(each).every((volume) => volumes.includes(volume)));
  if (id === undefined) return ['Copy the data and datalog volumes of the members too'];
  const sources = dataVolumesOf(id).flatMap((volume) => ['--from-volume', volume]);
  return [
    advice`To import the data of member ${id} into a new ensemble: ${cmd`zkd cluster restore NEW_NAME ${sources}`}`,
  ];
}

/** Returns the record with an image that this engine has. Checks of the members' files need that image. */
export const withImage = (record: EnsembleRecord, image: ImageChoice): EnsembleRecord =>
  image.id === record.image.id ? record : { ...record, image, revision: record.revision + 1 };

/** Rejects volumes that a container uses. They cannot be removed, and their files may still change. */
export function refuseUsedVolumes(
  name: string,
  volumes: readonly string[],
  containers: readonly ContainerSummary[],
): void {
  const users = containers
    .filter(({ labels }) => labels[TEMPORARY_LABEL] !== name)
    .filter((container) => Object.values(container.volumes).some((volume) => volumes.includes(volume)))
    .map((container) => container.name);
  if (users.length === 0) return;
  const message = `The volumes of ensemble "${name}" cannot be adopted while containers use them: ${users.join(', ')}`;
  throw new ZkdError('conflict', message, {
    suggestions: [advice`If you do not need these containers: ${cmd`docker rm --force ${users}`}`],
    details: { cluster: name, containers: users },
  });
}

/** Returns the labels of an adopted volume. A former member is labelled as a participant, which has no effect. */
export function adoptedLabels(record: EnsembleRecord, volume: string): Labels {
  const { id = 0, kind = 'data' } = parseVolumeName(record.cluster, volume) ?? {};
  const { members, joining, leaving } = membershipOf(record);
  const entry = [...members, ...joining, ...leaving].find((member) => member.id === id) ?? { id, role: 'participant' };
  return { ...volumeLabels(record, desiredMember(record, entry), kind), [ADOPTED_LABEL]: 'true' };
}

/** Returns a warning if some of the members' volumes were not copied. */
export function checkMissingVolumes(
  record: EnsembleRecord,
  { volumes: labelled }: ObservedEnsemble,
  { volumes }: CopiedFiles,
): string[] {
  const present = [...volumes, ...Array.from(labelled.values(), ({ name }) => name)];
  const namesOf = (kind: VolumeKind): string[] => memberIds(record).map((id) => volumeName(record.cluster, id, kind));
  const missing = VOLUME_KINDS.flatMap(namesOf).filter((volume) => !present.includes(volume));
  if (missing.length === 0) return [];
  return [`These volumes of ensemble "${record.cluster}" were not copied: ${missing.sort().join(', ')}`];
}

/** Formats the steps of an adoption, one on each line. */
export function formatAdoption(
  { name, settingsCopies }: AdoptionVolumes,
  { volumes, isSaved }: Pick<CopiedFiles, 'volumes' | 'isSaved'>,
): string[] {
  const copy = adoptionVolumeName(name);
  return [
    ...(isSaved || volumes.length === 0 ? [] : [`save the files of the volumes in volume ${copy}`]),
    ...volumes.map((volume) => `recreate volume ${volume} with labels and its files`),
    ...settingsCopies.map((volume) => `remove volume ${volume}, which only held labels`),
    `remove volume ${copy}`,
  ];
}
