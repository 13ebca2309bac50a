/** Adds users to a secure ensemble, renews their certificates, and writes their files. */
import { dirname, resolve } from 'node:path';
import { ZkdError } from '../../../errors.js';
import { Lazy } from '../../../runtime/async/lazy.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import { caGenerationsOf, withCaGeneration } from '../../model/ca-files.js';
import type { Identity } from '../../model/keys.js';
import { describeUnfinishedRenewal, newestCertificateOf } from '../../model/renewal.js';
import type { UserCertificate } from '../../model/security.js';
import { readEnvironment } from '../../observe/environment.js';
import { requireKeys } from '../../observe/security/keys.js';
import { checkFolderOwner, type FolderTarget } from './folder-owner.js';
import { UserFolder } from './user-folder.js';
import {
  changeUsers,
  userNotFoundError,
  observeSecureEnsemble,
  toUser,
  type User,
  type UserChange,
  type UserRequest,
} from './users.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { ActionContext } from '../../../action-context.js';

export interface AddUsersRequest extends UserRequest {
  readonly names: readonly string[];
  /** The directory in which each user gets a folder. */
  readonly out: string;
  readonly validMs: number;
  /** Whether to issue a new certificate for a user that already exists. */
  readonly renew: boolean;
}

export interface AddedUser extends User {
  readonly folder: string;
}

/** The planned change for one user. */
interface UserAddition {
  readonly user: UserCertificate;
  readonly folder: UserFolder;
  /** The new key and certificate, or undefined if the folder already has the key. */
  readonly identity: Identity | undefined;
  /**
   * Whether the new key is kept in `user.next.pem` until the members trust it, because clients are using `user.pem`.
   */
  readonly isStaged: boolean;
  /** Whether the folder contains the files of an earlier ensemble with the same name. */
  readonly isReused: boolean;
}

interface SecureEnsemble extends Omit<FolderTarget, 'otherUsers'> {
  readonly users: readonly UserCertificate[];
  /** The generation of the current CA. */
  readonly generation: number;
}

/**
 * Adds users, or renews their certificates. The files are written after all checks and before the members change, so
 * that the members never trust a certificate whose key is lost. A dry run issues no certificate, so it lists no users.
 */
export async function addUsers(request: AddUsersRequest, context: ActionContext): Promise<UserChange<AddedUser>> {
  const startedAt = performance.now();
  const ensemble = await readEnsemble(request.cluster, context);
  const names = [...new Set(request.names)];
  const additions = await Promise.all(names.map((name) => planAddition(name, request, ensemble, context)));
  const steps = additions.flatMap(describeAddition);
  const written = new Lazy<void>();
  const beforeChange = (): Promise<void> => written.get(() => writeFiles(additions, ensemble, context));
  const result = await changeUsers(
    { ...request, writesUserFiles: true },
    { ...context, beforeChange },
    (currentUsers) => withAdditions(currentUsers, additions, ensemble),
  ).catch(async (error: unknown) => {
    await warnAboutRecordedUsers(additions, request, context).catch(
      ignoreError('The original error is reported instead'),
    );
    throw error;
  });
  const plan = [...steps, ...result.plan];
  if (result.dryRun) return { ...result, plan, users: [] };
  const hasDelivered = await deliverKeys(additions, request, context);
  return {
    ...result,
    changed: result.changed || hasDelivered,
    plan,
    users: additions.map(({ user, folder }) => ({ ...toUser(user), folder: folder.path })),
    tookMs: Math.round(performance.now() - startedAt),
  };
}

async function readEnsemble(cluster: string, { engine }: ActionContext): Promise<SecureEnsemble> {
  const { observed, security } = await observeSecureEnsemble(engine, cluster);
  const [keys, { ZKD_CONNECT }] = await Promise.all([requireKeys(engine, observed), readEnvironment(engine, cluster)]);
  const { authority, generation } = keys;
  return { cluster, caCertificate: authority.certificate, generation, connect: ZKD_CONNECT, users: security.users };
}

/** Returns the users with the new certificates added, and records which users receive the current `ca.pem`. */
function withAdditions(
  currentUsers: readonly UserCertificate[],
  additions: readonly UserAddition[],
  { generation }: SecureEnsemble,
): UserCertificate[] {
  const written = additions.map(({ user }) => user);
  const added = written.filter(({ id }) => currentUsers.every((other) => other.id !== id));
  return [...currentUsers, ...added].map((user) =>
    written.some(({ id }) => id === user.id) ? withCaGeneration(user, generation) : user,
  );
}

/** Validates the request for one user, and issues a certificate if one is needed. Writes nothing. */
async function planAddition(
  name: string,
  request: AddUsersRequest,
  ensemble: SecureEnsemble,
  context: ActionContext,
): Promise<UserAddition> {
  const { cluster, out, validMs, renew } = request;
  const folder = new UserFolder(resolve(out, name));
  const { own, next } = await folder.find(ensemble.users.filter((user) => user.name === name));
  const otherUsers = ensemble.users.filter((user) => user.name !== name);
  // The user's key proves who owns the folder, even if `ca.pem` is missing or belongs to keys that were lost.
  const isReused = !own && (await checkFolderOwner(folder, { ...ensemble, otherUsers }, context)) === 'earlier';
  await folder.checkWritable();
  const newest = newestCertificateOf(ensemble.users, name);
  if (renew && !newest) throw userNotFoundError(cluster, name);
  const unchanged = { folder, identity: undefined, isReused };
  // Only the newest renewal is resumed, because `user rm --old` revokes the keys of all other renewals.
  if (next && next === newest) return { ...unchanged, user: next, isStaged: true };
  const isDeliveryUnrecorded = own === newest && own?.pendingIn !== undefined;
  if (own && (!renew || isDeliveryUnrecorded)) return { ...unchanged, user: own, isStaged: false };
  if (newest && !renew) throw userExistsError(request, name);
  const { issueUser } = await import('../../member/certificates.js');
  const { user: issued, identity } = await issueUser(name, validMs);
  // A client may get the renewed key, and keep its `ca.pem`.
  const user = { ...issued, caGenerations: newest ? caGenerationsOf(newest) : [] };
  if (!newest) return { folder, identity, isReused, user, isStaged: false };
  const renewed = { ...user, pendingIn: dirname(folder.path) };
  return { folder, identity, isReused, user: renewed, isStaged: own !== undefined };
}

const describeAddition = ({ folder, identity, isStaged, isReused }: UserAddition): string[] => [
  ...(isReused ? [`save the key of an earlier ensemble in a subfolder of ${folder.path}`] : []),
  folder.describeWrite(identity !== undefined || isStaged),
];

async function writeFiles(
  additions: readonly UserAddition[],
  ensemble: SecureEnsemble,
  { observer }: ActionContext,
): Promise<void> {
  const { cluster, caCertificate, connect } = ensemble;
  for (const { folder, identity, isStaged, isReused } of additions) {
    const saved = isReused && (await folder.archiveKeys());
    if (saved)
      observer.warn(
        `${folder.path} contained the key for another ensemble "${cluster}"; that key was moved to ${saved}`,
      );
    await folder.writeSettings(caCertificate, connect);
    if (identity) await folder.writeKey(identity, isStaged ? 'next' : 'own');
  }
}

/**
 * Warns, after a failure, about the users that are already in the ensemble's record. The error only suggests `cluster
 * up`, which cannot move a renewed key into place.
 */
async function warnAboutRecordedUsers(
  additions: readonly UserAddition[],
  { cluster }: AddUsersRequest,
  { engine, observer }: ActionContext,
): Promise<void> {
  for (const { user, folder } of additions) {
    const { own, next } = await folder.find([user]);
    if (user.pendingIn !== undefined && (own ?? next))
      observer.warn(describeUnfinishedRenewal(cluster, user.name, dirname(folder.path)));
  }
  const { security } = await observeSecureEnsemble(engine, cluster);
  const isRecorded = ({ user }: UserAddition): boolean => security.users.some(({ id }) => id === user.id);
  const listCommand = cmd`zkd cluster user ls --cluster ${cluster}`;
  for (const { user } of additions.filter(isRecorded)) {
    if (user.pendingIn !== undefined) continue;
    observer.warn(advice`User ${user.name} was added, and may already have access: ${listCommand}`);
  }
}

/**
 * Moves renewed keys into `user.pem`, and then records that the keys were delivered. Returns whether there was anything
 * to do.
 */
async function deliverKeys(
  additions: readonly UserAddition[],
  request: AddUsersRequest,
  context: ActionContext,
): Promise<boolean> {
  const staged = additions.filter(({ isStaged }) => isStaged);
  for (const { folder } of staged) await folder.activateNextKey();
  const pending = additions.filter(({ user }) => user.pendingIn !== undefined).map(({ user }) => user.id);
  if (pending.length === 0) return staged.length > 0;
  await changeUsers(request, context, (currentUsers) =>
    currentUsers.map((user) => (pending.includes(user.id) ? markDelivered(user) : user)),
  );
  return true;
}

function markDelivered(user: UserCertificate): UserCertificate {
  const { pendingIn: _, ...delivered } = user;
  return delivered;
}

const userExistsError = ({ cluster, names, out }: AddUsersRequest, user: string): ZkdError =>
  new ZkdError(
    'conflict',
    `User "${user}" already exists, but its key is not in "${out}", and zkd keeps no copy of it`,
    {
      suggestions: [names.length === 1 ? '--renew' : `Leave out "${user}", or add that user separately with --renew`],
      details: { cluster, user },
    },
  );
