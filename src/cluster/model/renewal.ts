/** Handles unfinished renewals, where the user's `user.pem` does not contain the new key yet. Pure. */
import { ZkdError } from '../../errors.js';
import { advice, cmd, type Advice } from '../../runtime/text/suggestion.js';
import { isExpired, type UserCertificate } from './security.js';

/** Returns the certificate that `user rm --old` keeps. */
export const newestCertificateOf = (users: readonly UserCertificate[], name: string): UserCertificate | undefined =>
  users.findLast((user) => user.name === name);

/**
 * Returns the command that writes the new key. If the folder no longer has that key, the command issues another one.
 */
export const suggestRenewal = (cluster: string, user: string, out: string): Advice =>
  cmd`zkd cluster user add ${user} --renew --out ${out} --cluster ${cluster}`;

export const describeUnfinishedRenewal = (cluster: string, user: string, out: string): Advice =>
  advice`The renewal of user ${user} is not finished: ${suggestRenewal(cluster, user, out)}`;

/** Returns the unfinished renewals that no later one has superseded. */
export function findUnfinishedRenewals(users: readonly UserCertificate[]): { user: string; out: string }[] {
  const newest = users.filter((user) => user === newestCertificateOf(users, user.name));
  return newest.flatMap(({ name, pendingIn }) => (pendingIn === undefined ? [] : [{ user: name, out: pendingIn }]));
}

/** Throws `refused` if the user may still depend on an older certificate. */
export function assertCanRemoveOldCertificates(cluster: string, users: readonly UserCertificate[], user: string): void {
  assertRenewalFinished(cluster, users, user);
  const newest = newestCertificateOf(users, user);
  const hasValid = users.some((certificate) => certificate.name === user && !isExpired(certificate));
  if (!newest || !isExpired(newest) || !hasValid) return;
  throw new ZkdError(
    'refused',
    `The newest certificate of user "${user}" has expired, so the user would be locked out`,
    {
      suggestions: [suggestRenewal(cluster, user, 'DIR')],
      details: { cluster, user },
    },
  );
}

function assertRenewalFinished(cluster: string, users: readonly UserCertificate[], user: string): void {
  const out = newestCertificateOf(users, user)?.pendingIn;
  if (out === undefined) return;
  const message = `The renewal of user "${user}" is not finished: its user.pem may still have the old key, which would be locked out`;
  throw new ZkdError('refused', message, {
    suggestions: [
      suggestRenewal(cluster, user, out),
      'If that folder is lost, run the same command with any other --out to issue a new key',
    ],
    details: { cluster, user, out },
  });
}
