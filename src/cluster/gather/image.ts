/** Finds the image that an ensemble will run. */
import type { ImageSummary } from '../../engine/index.js';
import { checkLayout } from '../model/image-layout.js';
import type { EnsembleRecord } from '../model/record.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { membersOf } from '../observe/addresses.js';
import { DEFAULT_IMAGE, chooseImage, type ImageChoice } from '../../engine/images/index.js';
import type { UpRequest } from '../plan/up-request.js';
import type { ActionContext } from '../../action-context.js';

/** Finds or pulls the requested image, or the default image. A dry run does not pull. */
export async function findImage(
  { explicitSettings, pull, dryRun }: UpRequest,
  { engine, observer, signal }: ActionContext,
): Promise<ImageChoice> {
  const check = (reference: string, image: ImageSummary): void => {
    const warning = checkLayout(reference, image);
    if (warning !== null) observer.warn(warning);
  };
  if (dryRun && pull !== 'never') {
    const requestedImage = explicitSettings.image ?? DEFAULT_IMAGE;
    const local = await engine.findImage(requestedImage);
    if (local) check(requestedImage, local);
    return { wanted: requestedImage, used: requestedImage, id: local?.id ?? '' };
  }
  return chooseImage(engine, { explicitImage: explicitSettings.image, pull, signal, observer, check });
}

/**
 * Returns the recorded image, unless the user requests a different one. Pulls the recorded image again if a container
 * has to be created and the engine no longer has it.
 */
export async function resolveImage(
  { image }: EnsembleRecord,
  observed: ObservedEnsemble,
  context: ActionContext,
  request: UpRequest,
): Promise<ImageChoice> {
  const isSame = [undefined, image.wanted, image.used].includes(request.explicitSettings.image);
  if (!isSame || request.pull === 'always') return findImage(request, context);
  const isComplete = membersOf(observed).every(({ id }) => observed.members.has(id));
  if (isComplete || (await context.engine.findImage(image.id))) return image;
  const { id } = await findImage({ ...request, explicitSettings: { image: image.used } }, context);
  // A dry run does not know the id of an image that it would pull.
  return id === '' ? image : { ...image, id };
}
