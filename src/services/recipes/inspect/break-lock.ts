/** Removes the node of a lock holder, but only if the holder is certainly gone or the user forces it. */
import { ZkdError } from '../../../errors.js';
import type { ChangePlan } from '../../../runtime/change.js';
import {
  newerDeclarationError,
  readOwners,
  type ClientContainer,
  type Clients,
  type DeclaredOwner,
  type LookupContext,
  type SessionsView,
} from '../../../servers/sessions/index.js';
import { parentPath, unlessMissing, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import {
  describeChanging,
  describeMinimumHold,
  isInHandover,
  type Contender,
  type MinimumHold,
  type QueuedNode,
} from './contender.js';
import { declarationOf, inspectLock, withOwner } from './inspect.js';
import { endMinimumHold } from './minimum-hold-node.js';

/** Whether a holder is certainly gone, with the reason for that conclusion. */
export interface HolderAssessment {
  readonly isGone: boolean;
  readonly why: string;
  /** Whether zkd can read the holder's data. It is false if a newer version of zkd wrote the data. */
  readonly isReadable?: boolean;
}

/**
 * Decides whether a lock holder is certainly gone. Pure. All of the following must be true:
 * - The holder's znode names a container, and the engine knows that container.
 * - The container stopped after the holder had joined the queue, and no other running container shares its network.
 * - Every ensemble member was queried, and no member has a connection for the holder's session.
 */
export function assessHolder(
  holder: QueuedNode,
  declared: DeclaredOwner | null,
  view: SessionsView,
  clients: Clients | undefined,
): HolderAssessment {
  const alive = (why: string): HolderAssessment => ({ isGone: false, why });
  if (holder.session === null) return alive('its znode belongs to no session, so its owner is unknown');
  if (!view.isComplete) return alive('not every member reported its client connections');
  const connection = view.connections.get(holder.session);
  if (connection) return alive(`its session is connected, from ${connection.address}`);
  const newerFormatError = newerDeclarationError(holder.node, Buffer.from(holder.data ?? ''));
  if (newerFormatError) return { ...alive(newerFormatError.message), isReadable: false };
  const job = clients?.containers.find(({ name }) => name === declared?.jobContainer);
  if (job) return alive(`its container "${job.name}" still exists`);
  if (declared?.container == null) {
    if (declared?.jobContainer === undefined) return alive('its znode does not name a container');
    return alive(`zkd cannot check the process that runs container "${declared.jobContainer}"`);
  }
  if (!clients) return alive('no container engine was queried');
  const container = clients.containers.find(({ id }) => id === declared.container);
  if (!container) return alive(`container ${declared.container.slice(0, 12)} is not on this engine`);
  const sharing = clients.containers.find((other) => sharesNetwork(other, container));
  if (sharing) return alive(`container "${sharing.name}" runs in the same network`);
  if (container.state !== 'exited' && container.state !== 'dead')
    return alive(`container "${container.name}" is ${container.state ?? 'there'}`);
  if (container.finishedAtMs === null || container.finishedAtMs < Date.parse(holder.since)) {
    return alive(
      `container "${container.name}" exited before the holder joined the queue, so it is not the holder's container`,
    );
  }
  return { isGone: true, why: `container "${container.name}" has exited, and its session has no connection` };
}

const sharesNetwork = ({ networkOf, state }: ClientContainer, container: ClientContainer): boolean =>
  networkOf !== null &&
  (networkOf === container.name || container.id.startsWith(networkOf)) &&
  state !== 'exited' &&
  state !== 'dead';

/** Throws `refused` unless every holder is certainly gone. */
export function checkHoldersGone(
  path: string,
  holders: readonly { readonly holder: QueuedNode; readonly evidence: HolderAssessment }[],
): void {
  const alive = holders.filter(({ evidence }) => !evidence.isGone);
  const [first] = alive;
  if (!first) return;
  const areReadable = alive.every(({ evidence: { isReadable = true } }) => isReadable);
  throw new ZkdError(
    'refused',
    `"${path}" was not released, because its holder may still be alive: ${first.evidence.why}`,
    {
      details: {
        flag: '--force',
        path,
        holders: alive.map(({ holder, evidence }) => ({
          node: holder.node,
          session: holder.session,
          why: evidence.why,
        })),
      },
      // zkd never suggests removing data that it cannot read.
      suggestions: [cmd`zkd lock inspect ${path}`, ...(areReadable ? [cmd`zkd lock break ${path} --force`] : [])],
    },
  );
}

/**
 * Deletes exactly the node that was inspected. Returns false if it no longer exists. Rejects with `conflict` if it has
 * changed.
 */
export async function removeHolder(
  session: ZooKeeperSession,
  { node, session: owner, since }: QueuedNode,
): Promise<boolean> {
  const stat = await session.exists(node);
  if (stat === null) return false;
  if (stat.ephemeralOwner !== owner || stat.ctime !== since) {
    throw new ZkdError('conflict', `Znode "${node}" has changed since zkd inspected it`, {
      details: { reason: 'bad-version', node, path: parentPath(node) },
    });
  }
  const deletion = session.delete(node, { version: stat.version }).then(() => true);
  return (await unlessMissing(deletion)) ?? false;
}

/** The holders and the minimum hold that are removed when a lock is broken. */
export interface BrokenLock {
  readonly holders: readonly Contender[];
  readonly minimumHold?: MinimumHold;
  /** Whether the lock had a holder when it was inspected. That holder may have left before it could be removed. */
  readonly hadHolder: boolean;
  /** Whether the lock is a semaphore between two holders. */
  readonly isInHandover: boolean;
}

/**
 * Plans the removal of a lock's holders and of its minimum hold. Without `force`, rejects unless all holders are
 * certainly gone.
 */
export async function planBreak(lookup: LookupContext, path: string, force: boolean): Promise<ChangePlan<BrokenLock>> {
  const { session } = lookup;
  const { state } = await inspectLock(session, path);
  if (state.changing) throw changingError(path, force);
  const owners = await readOwners(lookup, state.holders.map(declarationOf));
  const assessments = state.holders.map((holder) => ({
    holder,
    evidence: assessHolder(holder, declarationOf(holder), owners.view, owners.clients),
  }));
  if (!force) {
    checkHoldersGone(path, assessments);
    if (state.minimumHold) throw stillHeldError(path, state.minimumHold);
  }
  const { minimumHold } = state;
  const resultOf = (holders: typeof state.holders): BrokenLock => ({
    holders: holders.map(withOwner(owners.of)),
    ...(minimumHold && { minimumHold }),
    hadHolder: state.holders.length > 0,
    isInHandover: isInHandover(state),
  });
  return {
    preview: () => resultOf(state.holders),
    async apply() {
      const removed = [];
      for (const holder of state.holders) {
        const wasRemoved = await removeHolder(session, holder);
        if (wasRemoved) removed.push(holder);
      }
      if (minimumHold) await endMinimumHold(session, path);
      return resultOf(removed);
    },
  };
}

const changingError = (path: string, force: boolean): ZkdError =>
  new ZkdError(force ? 'conflict' : 'refused', `${describeChanging(path)}, so it was not released`, {
    details: { path },
    suggestions: ['To keep it free, stop its clients'],
  });

const stillHeldError = (path: string, hold: MinimumHold): ZkdError =>
  new ZkdError('refused', `"${path}" was not released: it is held ${describeMinimumHold(hold)}`, {
    details: { flag: '--force', path, until: hold.until },
    suggestions: [cmd`zkd lock inspect ${path}`, cmd`zkd lock break ${path} --force`],
  });
