/**
 * Manages the temporary containers of a backup or restore. If zkd is killed, they exit by themselves, and a later
 * command removes them.
 */
import {
  describeCurrentProcess,
  isCertainlyDead,
  isCertainlyRunning,
  TEMPORARY_LABEL,
} from '../../../cluster/index.js';
import type { ContainerSummary, Engine, Labels } from '../../../engine/index.js';
import { chooseImage, type PullPolicy } from '../../../engine/images/index.js';
import type { ReadContext } from './data-source.js';

/** The time after which a temporary container exits by itself. */
export const MAX_LIFETIME_MS = 3600_000;

/** The number of random characters at the end of each container's name. */
const RANDOM_SUFFIX_LENGTH = 8;

/** The zkd process that uses a temporary container, as JSON. */
const OWNER_LABEL = 'zkd.used-by';

export async function temporaryLabels(engine: Engine, cluster: string): Promise<Labels> {
  return { [TEMPORARY_LABEL]: cluster, [OWNER_LABEL]: JSON.stringify(await describeCurrentProcess(engine)) };
}

/**
 * Removes the containers that killed processes have left behind. If zkd cannot check the process of a container, it
 * removes that container only after an hour, or if its name is `ownPrefix` plus a random suffix.
 */
export async function removeAbandonedContainers(engine: Engine, ownPrefix?: string): Promise<void> {
  const containers = await engine.listContainers({ [TEMPORARY_LABEL]: true });
  if (containers.length === 0) return;
  const self = await describeCurrentProcess(engine);
  const isAbandoned = async ({ name, createdAt, labels }: ContainerSummary): Promise<boolean> => {
    const owner = labels[OWNER_LABEL] ?? '';
    if (isCertainlyRunning(owner, self)) return false;
    if (await isCertainlyDead(owner, self, engine)) return true;
    if (ownPrefix !== undefined && name.slice(0, -RANDOM_SUFFIX_LENGTH) === ownPrefix) return true;
    return Date.now() - Date.parse(createdAt) > MAX_LIFETIME_MS;
  };
  await Promise.all(
    containers.map(async (container) => {
      if (await isAbandoned(container))
        await engine.removeContainer(container.id, { force: true, anonymousVolumes: true });
    }),
  );
}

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
