/** Finds and reads volumes that have the names of an ensemble's volumes, but no labels, as after a copy. */
import type { Engine, VolumeMount, VolumeSummary } from '../../../engine/index.js';
import { compare } from '../../../runtime/compare.js';
import {
  adoptionLabels,
  adoptionVolumeName,
  COMPLETE_FILE,
  COPY_FOLDER,
  isUnlabelled,
  VOLUMES_FOLDER,
} from '../../model/adoption.js';
import { clusterOfVolume, parseVolumeName, type VolumeKind, PROGRESS_FILE } from '../../model/names.js';
import { RECORD_FILE } from '../../model/record-file.js';
import { requireAccessContainer, withAccessContainer } from './volume-access.js';

/** The state of an adoption, as the list of volumes shows it. */
export interface AdoptionVolumes {
  readonly name: string;
  /** The members' volumes that have no labels. */
  readonly unlabelled: readonly string[];
  /** Copies of the empty settings volumes. They are useless without labels, and occupy names that zkd needs. */
  readonly settingsCopies: readonly string[];
  readonly hasAdoptionVolume: boolean;
}

/** The files that describe the ensemble, by the name of the volume that has them. */
export interface CopiedFiles {
  /** The volumes to adopt. Some may exist only in the adoption volume. */
  readonly volumes: readonly string[];
  /** Whether the adoption volume has a complete copy of these volumes. */
  readonly isSaved: boolean;
  readonly recordFiles: ReadonlyMap<string, Buffer>;
  readonly progressFiles: ReadonlyMap<string, Buffer>;
}

/** Lists the names of the ensembles for which there are volumes without labels, sorted. Reads no files. */
export async function listUnlabelledEnsembles(engine: Engine): Promise<string[]> {
  const volumes = await engine.listVolumes({});
  const names = volumes.filter(isUnlabelled).flatMap(({ name }) => clusterOfVolume(name) ?? []);
  return [...new Set(names)].sort(compare);
}

export async function listAdoptionVolumes(engine: Engine, name: string): Promise<AdoptionVolumes> {
  const volumes = await engine.listVolumes({});
  const unlabelled = volumes.filter(isUnlabelled).map(nameOf).sort(compare);
  const settingsName = new RegExp(`^zkd-${name}-settings-\\d+$`);
  return {
    name,
    unlabelled: unlabelled.filter((volume) => clusterOfVolume(volume) === name),
    settingsCopies: unlabelled.filter((volume) => settingsName.test(volume)),
    hasAdoptionVolume: volumes.map(nameOf).includes(adoptionVolumeName(name)),
  };
}

const nameOf = ({ name }: VolumeSummary): string => name;

export const mountVolumes = (volumes: readonly string[], { readOnly }: { readonly readOnly: boolean }): VolumeMount[] =>
  volumes.map((volume) => ({ volume, target: `${VOLUMES_FOLDER}/${volume}`, readOnly, noCopy: true }));

/** Returns the mount of the adoption volume. The engine creates that volume if it does not exist. */
export const mountAdoptionVolume = (name: string): VolumeMount => ({
  volume: adoptionVolumeName(name),
  target: COPY_FOLDER,
  labels: adoptionLabels(name),
  noCopy: true,
});

/** Reads the files from the adoption volume if its copy is complete, and otherwise from the volumes without labels. */
export function readCopiedFiles(engine: Engine, found: AdoptionVolumes, image: string): Promise<CopiedFiles> {
  const { name, unlabelled, hasAdoptionVolume } = found;
  const adoptionMounts = hasAdoptionVolume ? [mountAdoptionVolume(name)] : [];
  const mounts = (): VolumeMount[] => [...mountVolumes(unlabelled, { readOnly: true }), ...adoptionMounts];
  return withAccessContainer(engine, { cluster: name, image, mounts }, async (container) => {
    const list = await engine.readFile(container, COMPLETE_FILE);
    const volumes = list ? list.toString().trim().split('\n') : unlabelled;
    const folder = list ? `${COPY_FOLDER}${VOLUMES_FOLDER}` : VOLUMES_FOLDER;
    const read = async (kind: VolumeKind, path: string): Promise<Map<string, Buffer>> => {
      const files = new Map<string, Buffer>();
      for (const volume of volumes.filter((each) => parseVolumeName(name, each)?.kind === kind)) {
        const file = await engine.readFile(container, path.replace(`/${kind}`, `${folder}/${volume}`));
        if (file) files.set(volume, file);
      }
      return files;
    };
    const [recordFiles, progressFiles] = await Promise.all([read('data', RECORD_FILE), read('conf', PROGRESS_FILE)]);
    await requireAccessContainer(engine, name, container);
    return { volumes, isSaved: list !== undefined, recordFiles, progressFiles };
  });
}
