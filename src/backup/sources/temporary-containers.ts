/**
 * Containers that serve one backup or restore. They end by themselves if zkd is killed, and a later command removes
 * them.
 */
import { TEMPORARY_LABEL } from '../../cluster/index.js';
import type { ContainerSummary, Engine, Labels } from '../../engine/index.js';
import { chooseImage, type PullPolicy } from '../../images/index.js';
import type { ReadContext } from './data-source.js';

/** They end after this time at the latest. */
export const MAX_LIFETIME_MS = 3600_000;

/** At the end of each name. */
const RANDOM_SUFFIX_LENGTH = 8;

export const temporaryLabels = (cluster: string): Labels => ({ [TEMPORARY_LABEL]: cluster });

/**
 * Removes the containers that killed processes have left: after an hour, because others may be in use. Those whose name
 * is `ownPrefix` and a random end have no other user.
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

/** The id of the image that a new ensemble would get. Its creation warns of a substitute. */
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
