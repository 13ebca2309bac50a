/**
 * Manages the temporary containers of a backup or restore. If zkd is killed, they exit by themselves, and a later
 * command removes them.
 */
import { TEMPORARY_LABEL } from '../../cluster/index.js';
import type { ContainerSummary, Engine, Labels } from '../../engine/index.js';
import { chooseImage, type PullPolicy } from '../../images/index.js';
import type { ReadContext } from './data-source.js';

/** The time after which a temporary container exits by itself. */
export const MAX_LIFETIME_MS = 3600_000;

/** The number of random characters at the end of each container's name. */
const RANDOM_SUFFIX_LENGTH = 8;

export const temporaryLabels = (cluster: string): Labels => ({ [TEMPORARY_LABEL]: cluster });

/**
 * Removes the containers that killed processes have left behind. A container is removed only after an hour, because
 * another process may still be using it. A container named `ownPrefix` plus a random suffix is removed at any age.
 */
export async function removeAbandonedContainers(engine: Engine, ownPrefix?: string): Promise<void> {
  const containers = await engine.listContainers({ [TEMPORARY_LABEL]: true });
  const isAbandoned = ({ name, createdAt }: ContainerSummary): boolean =>
    (ownPrefix !== undefined && name.slice(0, -RANDOM_SUFFIX_LENGTH) === ownPrefix) ||
    Date.now() - Date.parse(createdAt) > MAX_LIFETIME_MS;
  await Promise.all(
    containers.filter(isAbandoned).map(({ id }) => engine.removeContainer(id, { force: true, anonymousVolumes: true })),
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
