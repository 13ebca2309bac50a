/**
 * Creates and removes the containers that a command needs only while it runs. Each names its zkd process in a label. If
 * that process is killed, the container exits by itself, and a later command removes it.
 *
 * As the image, pass `record.image` or the result of `imageOf` instead of an id, so that a removed image gets a
 * substitute.
 */
import { randomBytes } from 'node:crypto';
import type { ContainerSpec, ContainerSummary, Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { runThenCleanUp } from '../../runtime/rollback.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { OWNER_LABEL, TEMPORARY_LABEL } from '../model/names.js';
import { describeCurrentProcess, isCertainlyDead, isCertainlyRunning } from './process-owner.js';
import { createWithHelperImage, type ServerImage } from '../../engine/images/index.js';

/** The time after which a temporary container must exit by itself. */
export const TEMPORARY_LIFETIME_SECONDS = 3600;
/** The command of a container in which zkd runs other commands. */
export const IDLE_COMMAND: readonly string[] = ['sleep', String(TEMPORARY_LIFETIME_SECONDS)];

const SUFFIX_BYTES = 4;

export const withRandomSuffix = (prefix: string): string => `${prefix}${randomBytes(SUFFIX_BYTES).toString('hex')}`;
export const withoutRandomSuffix = (name: string): string => name.slice(0, -2 * SUFFIX_BYTES);

/** A temporary container has no network. Its name has a random suffix, unless the name serves as a lock. */
export interface TemporarySpec extends Omit<ContainerSpec, 'image' | 'labels' | 'network'> {
  readonly cluster: string;
  /** An id selects exactly that image. The image of a server gets a substitute if the engine no longer has it. */
  readonly image: string | ServerImage;
}

type ContainerFilter = (container: ContainerSummary) => boolean;

/**
 * Calls `work` with the id of a new container that has not been started, and then removes the container. Also removes
 * the ensemble's abandoned containers. Rejects with `conflict` if the name is taken.
 */
export async function withTemporaryContainer<T>(
  engine: Engine,
  spec: TemporarySpec,
  work: (container: string) => Promise<T>,
): Promise<T> {
  const { cluster, name } = spec;
  await removeAbandonedContainers(engine, { cluster }).catch(ignoreError('A later command removes the containers'));
  const container = await createTemporaryContainer(engine, spec);
  return runThenCleanUp(() => work(container), {
    description: `remove container ${name}`,
    run: () => removeTemporaryContainer(engine, container),
    suggestions: [cmd`docker rm --force --volumes ${name}`],
  });
}

/** Creates a container that is needed for longer than one function call. The caller must remove it. */
export async function createTemporaryContainer(engine: Engine, { cluster, ...spec }: TemporarySpec): Promise<string> {
  const owner = JSON.stringify(await describeCurrentProcess(engine));
  const labels = { [TEMPORARY_LABEL]: cluster, [OWNER_LABEL]: owner };
  const create = (image: string): Promise<string> =>
    engine.createContainer({ ...spec, image, labels, network: 'none' });
  try {
    return await (typeof spec.image === 'string'
      ? create(spec.image)
      : createWithHelperImage(engine, spec.image, create));
  } catch (error) {
    throw hasReason(error, 'name-taken') ? lockedError(cluster, spec.name, error) : error;
  }
}

export const removeTemporaryContainer = (engine: Engine, container: string): Promise<void> =>
  engine.removeContainer(container, { force: true, anonymousVolumes: true });

interface CleanUpScope {
  /** The default is all ensembles. */
  readonly cluster?: string;
  /** Selects the containers that hold a name or a volume that the caller needs. */
  readonly isBlocking?: ContainerFilter;
}

/**
 * Removes the containers whose process has exited, and keeps those whose process is running. zkd cannot check a process
 * on another machine, or one that an older release did not record. Such a container is removed after its lifetime, or
 * if it blocks the caller.
 */
export async function removeAbandonedContainers(
  engine: Engine,
  { cluster, isBlocking }: CleanUpScope = {},
): Promise<void> {
  const containers = await engine.listContainers({ [TEMPORARY_LABEL]: cluster ?? true });
  if (containers.length === 0) return;
  const self = await describeCurrentProcess(engine);
  const isAbandoned = async (container: ContainerSummary): Promise<boolean> => {
    const owner = container.labels[OWNER_LABEL] ?? '';
    if (isCertainlyRunning(owner, self)) return false;
    if (await isCertainlyDead(owner, self, engine)) return true;
    if (isBlocking?.(container)) return true;
    return Date.now() - Date.parse(container.createdAt) > TEMPORARY_LIFETIME_SECONDS * 1000;
  };
  await Promise.all(
    containers.map(async (container) => {
      if (await isAbandoned(container)) await removeTemporaryContainer(engine, container.id);
    }),
  );
}

/** Removes containers even if their process is running. This is only for a command that deletes the data in them. */
export async function evictTemporaryContainers(
  engine: Engine,
  cluster: string,
  isSelected: ContainerFilter = () => true,
): Promise<void> {
  const containers = await engine.listContainers({ [TEMPORARY_LABEL]: cluster });
  await Promise.all(containers.filter(isSelected).map(({ id }) => removeTemporaryContainer(engine, id)));
}

function lockedError(cluster: string, container: string, cause: unknown): ZkdError {
  return new ZkdError('conflict', `Another zkd process is working on the files of ensemble "${cluster}"`, {
    cause,
    suggestions: [
      'Run the same command again when the other process has finished',
      advice`To see which process uses the container: ${cmd`docker inspect ${container}`}`,
    ],
    details: { reason: 'claimed', cluster },
  });
}
