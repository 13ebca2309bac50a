/**
 * Defines the names and labels of an adoption, which gives copied volumes their labels back. Labels cannot be added to
 * a volume, so zkd saves the files in the adoption volume, recreates the volumes, and fills them from there. Pure.
 */
import type { Labels, VolumeSummary } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { LABEL } from './names.js';

/** The label of the adoption volume. As long as that volume exists, the members' volumes may be incomplete. */
const ADOPTION_LABEL = 'zkd.adoption';
/** The format version of marker volumes. Earlier releases know it only from restores, and refuse the ensemble. */
const MARKER_SCHEMA = '3';
/** The label of a member's volume that had data before its container was created. */
export const ADOPTED_LABEL = 'zkd.adopted';

/** The folder in which a temporary container mounts the members' volumes, each under its name. */
export const VOLUMES_FOLDER = '/volumes';
/** The mount point of the adoption volume, which has a copy of {@link VOLUMES_FOLDER}. */
export const COPY_FOLDER = '/copy';
/** The names of the saved volumes, one on each line. The file exists only if the copy is complete. */
export const COMPLETE_FILE = `${COPY_FOLDER}/complete`;

export const adoptionVolumeName = (cluster: string): string => `zkd-${cluster}.adoption`;

export const adoptionLabels = (cluster: string): Labels => ({
  [LABEL.schema]: MARKER_SCHEMA,
  [LABEL.cluster]: cluster,
  [ADOPTION_LABEL]: '1',
});

export const isAdoptionMark = (labels: Labels): boolean =>
  labels[LABEL.schema] === MARKER_SCHEMA && labels[ADOPTION_LABEL] === '1';

export const isUnlabelled = ({ labels }: VolumeSummary): boolean => labels[LABEL.cluster] === undefined;

export const adoptCommand = (cluster: string): Suggestion => cmd`zkd cluster up ${cluster} --adopt-volumes`;

export const suggestAdoption = (cluster: string): Suggestion =>
  advice`If the volumes were copied from another machine: ${adoptCommand(cluster)}`;

export function unfinishedAdoptionError(cluster: string): ZkdError {
  const message = `The copied volumes of ensemble "${cluster}" are being adopted, and may not have all their files yet`;
  return new ZkdError('refused', message, {
    suggestions: [advice`To finish an interrupted adoption: ${adoptCommand(cluster)}`],
    details: { cluster, reason: 'unfinished-adoption' },
  });
}
