/** Chooses the image for the temporary containers of a backup or restore. */
import type { Engine } from '../../../engine/index.js';
import { chooseImage, type PullPolicy } from '../../../engine/images/index.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { ReadContext } from './data-source.js';

/**
 * Returns the id of the image that a new ensemble would get. It does not warn if a fallback image is chosen, because
 * `up` prints that warning.
 */
export async function chooseTemporaryImage(
  engine: Engine,
  { image: explicitImage, pull }: { readonly image: string | undefined; readonly pull: PullPolicy },
  { observer, signal }: ReadContext,
): Promise<string> {
  const { id } = await chooseImage(engine, {
    explicitImage,
    pull: pull === 'never' ? pull : 'missing',
    signal,
    observer: { ...observer, warn: () => undefined },
  });
  return id;
}

/** Returns an image for reading files. It prefers a local one, so that a recovery does not wait for a registry. */
export async function chooseReaderImage(engine: Engine, context: ReadContext): Promise<string> {
  const choose = (pull: PullPolicy): Promise<string> =>
    chooseTemporaryImage(engine, { image: undefined, pull }, context);
  const local = await choose('never').catch(ignoreError('The image is pulled instead'));
  return local ?? choose('missing');
}
