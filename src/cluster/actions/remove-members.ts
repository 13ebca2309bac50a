/** Stops and removes the containers of members, for `down` and `rm`. */
import { isUp } from '../../engine/index.js';
import { messageOf } from '../../errors.js';
import { type ObservedEnsemble, type ObservedMember } from '../observe/observe.js';
import { stopImmediately } from '../apply/stop-container.js';
import { type ChangeOptions } from '../../runtime/change.js';
import { type ProgressCheck } from '../health/checks/check-progress.js';
import type { MemberAction } from './member-actions.js';
import { checkShutdown } from './record-progress.js';
import type { ActionContext } from '../../action-context.js';

export interface RemovalContext extends ActionContext {
  readonly show?: ChangeOptions['show'];
}

/** Checks the running members, unless their data is removed with them. */
export async function checkRemoval(
  { volumes, force }: { readonly volumes: boolean; readonly force: boolean },
  observed: ObservedEnsemble,
  removed: readonly ObservedMember[],
  context: RemovalContext,
): Promise<ProgressCheck | undefined> {
  if (volumes || observed.record?.settings.ephemeral) return undefined;
  return checkShutdown(observed, { ids: removed.map(({ id }) => id), force }, context);
}

interface PendingRemoval {
  /** Resolves when no container is connected to the networks any more; to false if one may still be. Never rejects. */
  readonly allDetached: Promise<boolean>;
  /** Rejects with the reason of an abort. */
  readonly members: Promise<MemberAction[]>;
}

/**
 * Removes members in parallel; a failure of one does not stop the others. Disconnects them from `networks`, which are
 * removed as well, while their servers are still stopping: disconnecting accounts for half of the time a stop takes,
 * and the engine does it for one container at a time.
 */
export function removeMembers(
  members: readonly ObservedMember[],
  networks: readonly { readonly id: string }[],
  { engine, observer, signal }: RemovalContext,
): PendingRemoval {
  const each = members.map(({ id, container }) => {
    const step = `remove member ${id} (${container.name})`;
    observer.start(step);
    const stopped = (async (): Promise<void> => {
      signal.throwIfAborted();
      if (isUp(container)) await stopImmediately(engine, container, signal);
    })();
    // The server has been asked to stop by now. If disconnecting fails, the container leaves the network when it has
    // stopped.
    const leaves = container.state === 'running' && !signal.aborted;
    const removed = (async (): Promise<MemberAction> => {
      try {
        await stopped;
        await engine.removeContainer(container.id, { force: true, anonymousVolumes: true });
        observer.end(step, 'done');
        return { id, container: container.name, action: 'removed', error: null };
      } catch (error) {
        if (signal.aborted) throw signal.reason;
        observer.end(step, 'failed', messageOf(error));
        return { id, container: container.name, action: 'unchanged', error: messageOf(error) };
      }
    })();
    // Docker lets a network go when its containers have stopped, podman when they are removed.
    const gone = removed.then(({ error }) => {
      if (error !== null) throw new Error(error);
    });
    gone.catch(() => undefined);
    const detached = leaves
      ? Promise.all(networks.map(({ id: network }) => engine.disconnectNetwork(network, container.id))).then(
          () => undefined,
          () => gone,
        )
      : gone;
    return { detached, removed };
  });
  return {
    allDetached: Promise.all(each.map(({ detached }) => detached)).then(
      () => true,
      () => false,
    ),
    members: Promise.all(each.map(({ removed }) => removed)),
  };
}
