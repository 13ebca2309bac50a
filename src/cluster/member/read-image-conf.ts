/**
 * Reads the files that an image has in /conf. A member's volume hides them, so zkd copies them into it. An engine shows
 * the files of an image only through a container, which is never started.
 */
import type { Engine } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import { retryWhile } from '../../runtime/async/retry-until.js';
import { imageReaderName, TEMPORARY_LABEL, volumeTarget } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';

/** Contents by absolute path. */
export type ConfContents = ReadonlyMap<string, Buffer>;

type ImageOfEnsemble = Pick<EnsembleRecord, 'cluster' | 'image'>;

/**
 * Matches the releases of the official image, and those that `bin/setup` builds. They have only samples and a logging
 * configuration like zkd's own, so reading them would only delay the start.
 */
const STOCK_IMAGE = /^(zkd\/)?zookeeper:\d+\.\d+(\.\d+)?$/;

/** By engine and by image id. All members of a command share one reading. */
const cachesByEngine = new WeakMap<Engine, Map<string, Promise<ConfContents | undefined>>>();

/** Returns the files of the ensemble's image, or undefined if the engine no longer has that image. */
export async function readImageConf(engine: Engine, record: ImageOfEnsemble): Promise<ConfContents | undefined> {
  const { id, used } = record.image;
  if (STOCK_IMAGE.test(used)) return new Map();
  const cache = cachesByEngine.get(engine) ?? new Map<string, Promise<ConfContents | undefined>>();
  cachesByEngine.set(engine, cache);
  const reading = cache.get(id) ?? readUnlessGone(engine, record);
  cache.set(id, reading);
  try {
    return await reading;
  } catch (error) {
    cache.delete(id);
    throw error;
  }
}

async function readUnlessGone(engine: Engine, record: ImageOfEnsemble): Promise<ConfContents | undefined> {
  // Another zkd may have used the same container and removed it.
  const isRemoved = (error: unknown): boolean => hasReason(error, 'no-such-container');
  try {
    return await retryWhile(isRemoved, () => readThroughContainer(engine, record), { timeoutMs: 5000, intervalMs: 50 });
  } catch (error) {
    if (hasReason(error, 'no-such-image')) return undefined;
    throw error;
  }
}

async function readThroughContainer(engine: Engine, { cluster, image }: ImageOfEnsemble): Promise<ConfContents> {
  const name = imageReaderName(cluster, image.id);
  try {
    await engine.createContainer({
      name,
      image: image.id,
      network: 'none',
      labels: { [TEMPORARY_LABEL]: cluster },
      // The engine would create an anonymous volume for each of these.
      tmpfs: { '/data': '', '/datalog': '', '/logs': '' },
    });
  } catch (error) {
    // It is the container of another zkd, or of one that was killed.
    if (!hasReason(error, 'name-taken')) throw error;
  }
  try {
    return await engine.readFiles(name, volumeTarget('conf'));
  } finally {
    await engine.removeContainer(name, { force: true, anonymousVolumes: true });
  }
}
