/** Reads files from the volumes and containers of an engine, without changing them. */
import type { ContainerSummary, Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import type { PullPolicy } from '../../../engine/images/index.js';
import type { Defer } from '../../../runtime/async/clean-up.js';
import type { ServerProbe } from '../../../zookeeper/index.js';
import {
  ContainerAccess,
  loadCopyingContainerAccess,
  requireAvailable,
  type DataLocation,
} from '../../../servers/access/index.js';
import type { ReadContext } from './data-source.js';
import { chooseReaderImage, chooseTemporaryImage } from './temporary-image.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { step } from '../../../runtime/step-observer.js';
import {
  createTemporaryContainer,
  IDLE_COMMAND,
  removeAbandonedContainers,
  removeTemporaryContainer,
  withoutRandomSuffix,
  withRandomSuffix,
} from '../../../cluster/index.js';

export interface SourceContext extends ReadContext {
  /** Connects to the engine. It is not called for local files. */
  readonly openEngine: () => Promise<Engine>;
  readonly probe: ServerProbe;
  readonly defer: Defer;
  /** The options for the container that reads a volume. `name` is the ensemble that is being restored. */
  readonly reader?: { readonly name: string; readonly image: string | undefined; readonly pull: PullPolicy };
}

export const VOLUME_ROOT = '/source';

/** Opens a volume by mounting it read-only in an idle container. */
export async function openVolume(volume: string, root: string, context: SourceContext): Promise<DataLocation> {
  const { defer, reader } = context;
  const engine = await context.openEngine();
  const volumes = await engine.listVolumes({ names: [volume] });
  if (!volumes.some(({ name }) => name === volume))
    throw new ZkdError('not-found', `Volume "${volume}" does not exist`, { suggestions: [cmd`docker volume ls`] });
  const container = await createTemporaryContainer(engine, {
    cluster: reader?.name ?? '',
    name: withRandomSuffix(readerPrefix(reader?.name)),
    image: await (reader ? chooseTemporaryImage(engine, reader, context) : chooseReaderImage(engine, context)),
    user: '0:0',
    command: IDLE_COMMAND,
    mounts: [{ volume, target: VOLUME_ROOT, readOnly: true }],
  });
  defer(() => removeTemporaryContainer(engine, container));
  await engine.startContainer(container);
  return requireAvailable(await new ContainerAccess(engine, container).openFiles([root], context));
}

/** Removes leftover containers, which would block the removal of the volumes that they were reading. */
export async function removeAbandonedReaders({ openEngine, reader }: SourceContext): Promise<void> {
  // No other restore of this ensemble can be using such a container.
  const isBlocking = ({ name }: ContainerSummary): boolean =>
    reader !== undefined && withoutRandomSuffix(name) === readerPrefix(reader.name);
  await removeAbandonedContainers(await openEngine(), { isBlocking });
}

const readerPrefix = (cluster?: string): string => (cluster === undefined ? 'zkd-source-' : `zkd-${cluster}-source-`);

/** Opens a container by copying its data files out, because it may be stopped or have no shell. */
export async function openContainer(name: string, root: string, context: SourceContext): Promise<DataLocation> {
  const engine = await context.openEngine();
  const container = await engine.findContainer(name);
  if (!container)
    throw new ZkdError('not-found', `Container "${name}" does not exist`, { suggestions: [cmd`docker ps --all`] });
  const stepName = `search container "${name}" for data`;
  const { CopyingContainerAccess } = await loadCopyingContainerAccess();
  const server = new CopyingContainerAccess(engine, container, (path) => context.observer.update(stepName, path));
  return step(context, stepName, async () => requireAvailable(await server.openFiles([root], context)));
}
