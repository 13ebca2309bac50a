/** Finds out whether a request was denied because of a wrong password. At login, ZooKeeper accepts any password. */
import { hasReason } from '../../errors.js';
import { digestId, isUnmaskedAcl, parentPath } from '../../zookeeper/index.js';
import type { AclEntry, Permission, ZooKeeperSession } from '../../zookeeper/index.js';
import type { Credentials } from './credentials.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

/** The znode whose ACL has denied a request, and the permission that was missing, if it is known. */
export interface Denial {
  readonly path: string;
  readonly permission?: Permission;
}

/** What the ACL of `path` shows about the password of `user`. */
export interface PasswordCheck {
  readonly user: string;
  readonly path: string;
  readonly isRight: boolean;
}

/** The values of the servers' setting `DigestAuthenticationProvider.digestAlg`. */
const ALGORITHMS = ['sha1', 'sha224', 'sha256', 'sha384', 'sha512', 'sha3-256', 'sha3-512', 'md5'];

/** Returns the `user:password` of each digest credential. */
export const passwordsIn = (credentials: Credentials): string[] =>
  credentials.filter(({ scheme }) => scheme === 'digest').map(({ credential }) => credential);

/**
 * Checks the passwords against the nearest readable ACL that names one of their users. Returns undefined if no ACL
 * shows whether a password is right.
 */
export async function checkPasswords(
  session: ZooKeeperSession,
  passwords: readonly string[],
  denial: Denial,
): Promise<PasswordCheck | undefined> {
  const users = new Set(passwords.map((password) => password.slice(0, Math.max(password.indexOf(':'), 0))));
  for (let path: string | null = denial.path; path !== null; path = parentPath(path)) {
    const acl = await readAcl(session, path);
    if (!acl) return undefined;
    for (const user of users) {
      const entries = acl.filter(({ scheme, id }) => scheme === 'digest' && id.startsWith(`${user}:`));
      if (entries.length === 0) continue;
      const isRight = matchesPassword(entries, passwords, path === denial.path ? denial.permission : undefined);
      return isRight === undefined ? undefined : { user, path, isRight };
    }
  }
  return undefined;
}

/** Returns a znode's ACL, an empty list if the znode is missing or unreadable, or undefined if the session fails. */
async function readAcl(session: ZooKeeperSession, path: string): Promise<readonly AclEntry[] | undefined> {
  try {
    return (await session.getAcl(path)).acl;
  } catch (error) {
    logIgnoredError('The check of the password only adds a hint to another error', error);
    return hasReason(error, 'no-auth', 'no-node') ? [] : undefined;
  }
}

function matchesPassword(
  entries: readonly AclEntry[],
  passwords: readonly string[],
  missing: Permission | undefined,
): boolean | undefined {
  if (isUnmaskedAcl(entries)) {
    const ids = passwords.flatMap((password) => ALGORITHMS.map((algorithm) => digestId(password, algorithm)));
    return entries.some(({ id }) => ids.includes(id));
  }
  // The servers hide the hashes only from a session without the admin permission. So the password is wrong if every
  // entry would have granted that permission or the missing one.
  const isWithheld = (permission: Permission): boolean => permission === 'admin' || permission === missing;
  return entries.every(({ permissions }) => permissions.some(isWithheld)) ? false : undefined;
}
