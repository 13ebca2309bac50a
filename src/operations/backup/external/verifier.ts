/** Finds out whether this machine can load the data of an external server. zkd pulls no image for that. */
import { imageVersion, isMinorDowngrade, skipsCreate2 } from '../../../cluster/index.js';
import type { Engine } from '../../../engine/index.js';
import { hasCode, hasReason } from '../../../errors.js';
import { DEFAULT_IMAGE } from '../../../engine/images/index.js';
import { logIgnoredError } from '../../../runtime/ignore-error.js';
import { chooseTemporaryImage, type ReadContext, type SkippedCheck } from '../../data/index.js';

export interface Verifier {
  readonly engine: Engine;
  /** Id of the image. */
  readonly image: string;
  readonly version: string | null;
}

export const skipLoading = (reason: string): SkippedCheck => ({ check: 'load', reason });

export async function findVerifier(
  openEngine: () => Promise<Engine>,
  context: ReadContext,
): Promise<Verifier | SkippedCheck> {
  try {
    const engine = await openEngine();
    const image = await chooseTemporaryImage(engine, { image: undefined, pull: 'never' }, context);
    return { engine, image, version: imageVersion(await engine.findImage(image)) };
  } catch (error) {
    if (!hasCode(error, 'engine-unavailable')) throw error;
    logIgnoredError('zkd checks the files without an engine', error);
    const hasEngine = hasReason(error, 'image-unavailable');
    return skipLoading(
      hasEngine ? `the engine does not have the image ${DEFAULT_IMAGE}` : 'no container engine is available',
    );
  }
}

/** Returns the verifier, unless it is too old for the data of this release. */
export function verifierFor(from: string | null, verifier: Verifier | SkippedCheck): Verifier | SkippedCheck {
  if ('check' in verifier || from === null || verifier.version === null) return verifier;
  const to = verifier.version;
  const isTooOld = isMinorDowngrade({ from, to }) || (skipsCreate2(to) && !skipsCreate2(from));
  return isTooOld ? skipLoading(`the image has ZooKeeper ${to}, which is older than the server's ${from}`) : verifier;
}
