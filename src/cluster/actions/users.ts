/**
 * Adds, lists and removes the users of a secure ensemble. A change is stored in the record, and then each member
 * restarts with it, so `up` finishes one that was interrupted.
 */
import { resolve } from 'node:path';
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { compareText } from '../../runtime/text/compare-text.js';
import type { UserCertificate } from '../model/security.js';
import { readEnvironment } from '../observe/environment.js';
import { demandKeys } from '../observe/keys.js';
import { noSuchEnsemble, observe } from '../observe/observe.js';
import { findOtherUsers } from '../observe/security.js';
import type { UpContext, UpRequest } from '../plan/up-request.js';
import { AS_STORED, bringUp, type UpResult } from './up.js';
import { UserFolder } from './user-folder.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { Lazy } from '../../runtime/async/lazy.js';

export type User = Omit<UserCertificate, 'issuer'>;

interface UserRequest {
  readonly cluster: string;
  readonly timeoutMs: number;
  readonly dryRun?: boolean;
}

export interface AddRequest extends UserRequest {
  readonly names: readonly string[];
  /** Each user gets a folder in it. */
  readonly out: string;
  readonly validMs: number;
  /** Issues another certificate for a user that exists. */
  readonly renew: boolean;
}

export interface UserChange<Entry = User> extends Pick<UpResult, 'changed' | 'dryRun' | 'plan' | 'outages' | 'tookMs'> {
  readonly cluster: string;
  readonly users: readonly Entry[];
}

export interface AddedUser extends User {
  readonly folder: string;
}

const shown = ({ name, id, expiresAt }: UserCertificate): User => ({ name, id, expiresAt });

async function observeSecure(engine: Engine, name: string) {
  const observed = await observe(engine, name);
  if (!observed.record) throw noSuchEnsemble(name);
  const { security } = observed.record;
  if (security) return { observed, security };
  throw new ZkdError('refused', `Ensemble "${name}" is not secure, so it has no users`, {
    suggestions: [cmd`zkd cluster up ${name} --secure`],
    details: { cluster: name },
  });
}

export async function listUsers(engine: Engine, cluster: string): Promise<User[]> {
  return (await observeSecure(engine, cluster)).security.users.map(shown).sort((a, b) => compareText(a.name, b.name));
}

/**
 * Adds users, or renews their certificates. The files are written after all checks and before the members change, so
 * that no certificate is trusted whose key is lost. A dry run issues no certificate, so it lists no users.
 */
export async function addUsers(request: AddRequest, context: UpContext): Promise<UserChange<AddedUser>> {
  const { cluster, names, out, validMs, renew } = request;
  const { observed, security } = await observeSecure(context.engine, cluster);
  const found = await Promise.all(
    [...new Set(names)].map(async (name) => {
      const folder = new UserFolder(resolve(out, name));
      const present = security.users.filter((user) => user.name === name);
      await folder.refuseForeign(cluster);
      await folder.checkWritable();
      const { own, next } = await folder.find(present);
      if (renew && present.length === 0) throw noSuchUser(cluster, name);
      if (!renew && present.length > 0 && !own && !next) throw existsAlready(request, name);
      return {
        name,
        folder,
        kept: next ?? (renew ? undefined : own),
        isNext: next !== undefined || (renew && own !== undefined),
      };
    }),
  );
  const [keys, { ZKD_CONNECT }, { issueUser }] = await Promise.all([
    demandKeys(context.engine, observed),
    readEnvironment(context.engine, cluster),
    import('../member/certificates.js'),
  ]);
  const added = await Promise.all(
    found.map(async (one) => {
      const issued = one.kept ? { user: one.kept, identity: undefined } : await issueUser(one.name, validMs);
      return { ...one, ...issued };
    }),
  );
  const steps = added.map(({ folder, identity, isNext }) => folder.describeWrite(identity !== undefined || isNext));
  const writeFiles = async (): Promise<void> => {
    for (const { folder, identity, isNext } of added) {
      await folder.writeSettings(keys.authority.certificate, ZKD_CONNECT);
      if (identity) await folder.writeKey(identity, isNext ? 'next' : 'own');
    }
  };
  const written = new Lazy<void>();
  const users = added.map(({ user }) => user);
  const result = await change(request, { ...context, beforeChange: () => written.get(writeFiles) }, (present) => [
    ...present,
    ...users.filter(({ id }) => present.every((other) => other.id !== id)),
  ]);
  const plan = [...steps, ...result.plan];
  if (result.dryRun) return { ...result, plan, users: [] };
  for (const { folder, isNext } of found) if (isNext) await folder.useNext();
  return { ...result, plan, users: users.map((user) => ({ ...shown(user), folder: resolve(out, user.name) })) };
}

/** With `onlyOld` the user's newest certificate stays. Resolves when no member trusts the others any more. */
export async function removeUser(
  request: UserRequest & { readonly name: string; readonly onlyOld: boolean },
  context: UpContext,
): Promise<UserChange> {
  const { cluster, name, onlyOld } = request;
  const { observed, security } = await observeSecure(context.engine, cluster);
  const own = security.users.filter((user) => user.name === name);
  // If members are behind or in the middle of a roll, this may be a removal that was interrupted.
  const isRolling =
    observed.orphans.length > 0 ||
    [...observed.members.values()].some(({ container }) => container.state === 'created');
  if (own.length === 0 && !isRolling && (await findOtherUsers(context.engine, observed, security)).length === 0)
    throw noSuchUser(cluster, name);
  const removed = onlyOld ? own.slice(0, -1) : own;
  const isRemoved = (user: UserCertificate): boolean =>
    onlyOld ? removed.some(({ id }) => id === user.id) : user.name === name;
  const result = await change(request, context, (present) => present.filter((user) => !isRemoved(user)));
  if (security.goal !== 'only')
    context.observer.caution(`ensemble "${cluster}" is not secure yet: plain clients still get in`);
  return { ...result, users: removed.map(shown) };
}

async function change(
  { cluster, timeoutMs, dryRun = false }: UserRequest,
  context: UpContext,
  users: NonNullable<UpRequest['users']>,
) {
  // The command itself is the consent, for example to the restart of the only voter.
  const confirm = async (question: string): Promise<boolean> => {
    context.observer.caution(question.replace(/^This/, 'this').replace(/\. Continue\?$/, ''));
    return true;
  };
  const { changed, plan, outages, tookMs } = await bringUp(
    { ...AS_STORED, yes: dryRun, name: cluster, timeoutMs, users, dryRun },
    { ...context, confirm },
  );
  return { cluster, changed, plan, outages, dryRun, tookMs };
}

const noSuchUser = (cluster: string, user: string): ZkdError =>
  new ZkdError('not-found', `Ensemble "${cluster}" has no user "${user}"`, {
    suggestions: [cmd`zkd cluster user ls --cluster ${cluster}`],
    details: { cluster, user },
  });

const existsAlready = ({ cluster, names, out }: AddRequest, user: string): ZkdError =>
  new ZkdError('conflict', `User "${user}" exists, and its key is not in "${out}": zkd keeps no copy`, {
    suggestions: [names.length === 1 ? '--renew' : `Leave out "${user}", or add that user separately with --renew`],
    details: { cluster, user },
  });
