/** Announces the containers that a restore takes out of service, because drains are part of the data. */
import type { ActionContext } from '../../action-context.js';
import { drainedContainerAt } from '../../services/registry/index.js';
import { cmd } from '../../runtime/text/suggestion.js';

/** Warns about each running container that is drained by one of these znodes. */
export async function announceDrains(
  paths: Iterable<string>,
  cluster: string,
  { engine, observer }: ActionContext,
): Promise<void> {
  const ids = new Set([...paths].flatMap((path) => drainedContainerAt(path) ?? []));
  const containers = await Promise.all([...ids].map((id) => engine.findContainer(id)));
  for (const container of containers) {
    if (container?.state !== 'running') continue;
    const undrain = cmd`zkd containers undrain ${container.name} --cluster ${cluster}`;
    observer.warn(
      `${container.name} is drained in the restored data, so it is unavailable until you run "${String(undrain)}"`,
      'urgent',
    );
  }
}
