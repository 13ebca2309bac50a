/** Checks the anonymous volumes, which compose passes on in a recreation, but not to an additional replica. */
import type { ContainerDetails } from '../../../engine/index.js';
import { advice } from '../../../runtime/text/suggestion.js';
import { listPathsOfDeliveries } from '../../configuration/index.js';
import {
  findHiddenFiles,
  hiddenFilesError,
  ImageFiles,
  isScratchVolume,
  listAnonymousVolumes,
  selectWrittenVolumes,
  type AnonymousVolume,
} from '../../deployment/index.js';
import type { ServiceRun } from './plan.js';
import type { ServiceState } from './state.js';

const imagesOf = ({ context }: ServiceRun): ImageFiles => context.imageFiles ?? new ImageFiles(context);

/** Lists the volumes that a recreated container would inherit. */
function listInherited({ service }: ServiceRun, container: ContainerDetails): AnonymousVolume[] {
  const named = service.mounts.filter(({ source }) => source !== undefined).map(({ target }) => target);
  return listAnonymousVolumes(container).filter((volume) => !isScratchVolume(volume) && !named.includes(volume.target));
}

/** Returns the path of a volume in which one of the containers has data. */
export async function findDataFolder(
  run: ServiceRun,
  containers: readonly ContainerDetails[],
): Promise<string | undefined> {
  // The cheaper check of a preview would miss the files that a container has inherited.
  const context = { ...run.context, isPreview: false };
  for (const container of containers) {
    const [written] = await selectWrittenVolumes(container.id, listInherited(run, container), imagesOf(run), context);
    if (written) return written.target;
  }
  return undefined;
}

/**
 * Returns whether a recreation needs new volumes, because the old ones would hide files of the new image. Rejects with
 * `refused` if new volumes would lose data.
 */
export async function needsNewVolumes(run: ServiceRun, { outdated, imageId }: ServiceState): Promise<boolean> {
  const { service, compose, context } = run;
  if (imageId === undefined) return false;
  for (const old of outdated) {
    const folders = listInherited(run, old).map(({ target }) => target);
    if (folders.length === 0) continue;
    const mountedPaths = [...service.mounts, ...listAnonymousVolumes(old)].map(({ target }) => target);
    const coveredPaths = [...mountedPaths, ...(await listPathsOfDeliveries(context, old))];
    const change = { old, newImageId: imageId, folders, inheritedFolders: folders, coveredPaths };
    const hidden = await findHiddenFiles(change, imagesOf(run), context);
    if (hidden.length === 0) continue;
    if ((await findDataFolder(run, outdated)) === undefined) return true;
    const up = ['up', '--detach', '--no-deps'];
    const renew = compose.suggest([...up, '--renew-anon-volumes', service.name]);
    const keep = compose.suggest([...up, service.name]);
    throw hiddenFilesError(old.name, hidden, 'refused').with({
      suggestions: [
        advice`To run the files of the new image, and leave the data in the old volumes: ${renew}`,
        advice`To keep the data, and hide the files of the new image: ${keep}`,
      ],
    });
  }
  return false;
}
