/** Stops and removes the containers of members, for `down` and `rm`. */
import { isUp, type Engine } from '../../../engine/index.js';
import { messageOf } from '../../../errors.js';
import type { ObservedEnsemble, ObservedMember } from '../../observe/observe.js';
import { stopImmediately } from '../../apply/stop-container.js';
import type { ChangeOptions } from '../../../runtime/change.js';
import { type ProgressCheck, saveProgress } from '../../health/checks/check-progress.js';
import type { MemberAction } from '../member-actions.js';
import { checkShutdown } from '../files/record-progress.js';
import type { ActionContext } from '../../../action-context.js';
import { ignoreError, logIgnoredError } from '../../../runtime/ignore-error.js';
import { step } from '../../../runtime/step-observer.js';

export interface RemovalContext extends ActionContext {
  readonly show?: ChangeOptions['show'];
}

/** Checks that the members can stop without losing data. Skips the check if their data is removed too. */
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
  /** Resolves to true when all containers have left the networks, or to false if one may not have. Never rejects. */
  readonly allDetached: Promise<boolean>;
  /** The result for each member. Rejects only after an abort. */
  readonly members: Promise<MemberAction[]>;
}

/**
 * Removes members in parallel. A failure of one does not stop the others. Each member is disconnected from `networks`,
 * which the caller then removes, while its server is still stopping. That saves time, because disconnecting takes half
 * the time of a stop, and the engine disconnects one container at a time. Each member gets its copy of the progress
 * in `check` before it stops.
 */
export function removeMembers(
  members: readonly ObservedMember[],
  networks: readonly { readonly id: string }[],
  context: RemovalContext,
  check?: ProgressCheck,
): PendingRemoval {
  const saves = saveProgressInTurn(context.engine, check);
  const removals = members.map((member) => {
    const saved = saves.get(member.container.id) ?? Promise.resolve();
    const result = saved.then(() => removeMember(member, context));
    // The stop has already been requested when this runs.
    const detached = saved.then(() => detachMember(member, networks, result, context));
    return { result, detached };
  });
  const allDetached = Promise.all(removals.map(({ detached }) => detached)).then(
    () => true,
    ignoreError('The result of the member reports the failure, and the network is kept', { fallback: false }),
  );
  return { allDetached, members: Promise.all(removals.map(({ result }) => result)) };
}

/**
 * Writes one copy of the progress record before the others, and returns the writes by container. The others then use
 * the time in which the engine waits for the first member to leave the network.
 */
function saveProgressInTurn(engine: Engine, check: ProgressCheck | undefined): Map<string, Promise<void>> {
  const [first, ...others] = check?.containers ?? [];
  if (!check || first === undefined) return new Map();
  const save = (container: string): Promise<void> => saveProgress(engine, { ...check, containers: [container] });
  const firstSave = save(first);
  const otherSaves = others.map((container) => [container, firstSave.then(() => save(container))] as const);
  return new Map([[first, firstSave], ...otherSaves]);
}

/** Stops and removes a member's container. Reports a failure in the result, and rejects only after an abort. */
async function removeMember({ id, container }: ObservedMember, context: RemovalContext): Promise<MemberAction> {
  const { engine, signal } = context;
  const remove = async (): Promise<void> => {
    signal.throwIfAborted();
    if (isUp(container)) await stopImmediately(engine, container, signal);
    await engine.removeContainer(container.id, { force: true, anonymousVolumes: true });
  };
  try {
    await step(context, `remove member ${id} (${container.name})`, remove, { errorNote: messageOf });
    return { id, container: container.name, action: 'removed', error: null };
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    return { id, container: container.name, action: 'unchanged', error: messageOf(error) };
  }
}

/** Resolves when the member's container has left the networks. Rejects if it may still be connected. */
async function detachMember(
  { container }: ObservedMember,
  networks: readonly { readonly id: string }[],
  removal: Promise<MemberAction>,
  { engine, signal }: RemovalContext,
): Promise<void> {
  if (container.state === 'running' && !signal.aborted) {
    try {
      await Promise.all(networks.map((network) => engine.disconnectNetwork(network.id, container.id)));
      return;
    } catch (error) {
      logIgnoredError('The container leaves the network when it is removed', error);
    }
  }
  // Docker releases a network when its containers have stopped, but podman only when they are removed.
  const { error } = await removal;
  if (error !== null) throw new Error(error);
}
