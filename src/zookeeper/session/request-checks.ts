/** Rejects requests that the client library or the server would misinterpret. Pure. */
import { ZkdError } from '../../errors.js';
import type { AclEntry, CreateOptions, TransactionStep, ZooKeeperSession } from '../port.js';
import { checkDepth } from '../depth-limit.js';
import { sessionError, type ZnodeOperation } from '../errors.js';
import { checkPath } from '../paths.js';

/**
 * The default of `jute.maxbuffer`. After a larger request the server closes the connection, so other pending requests
 * fail, too.
 */
export const MAX_REQUEST_BYTES = 1_048_575;
/** Space for everything in a request except its path and data. */
const REQUEST_MARGIN = 100;
/** Versions are signed 32-bit numbers in the client library; a larger one would overflow. */
const MAX_INT32 = 2 ** 31 - 1;

/** Returns a slight overestimate of the size in bytes of a request with this path and data. */
export const requestSize = (serverPath: string, data: Uint8Array): number =>
  REQUEST_MARGIN + Buffer.byteLength(serverPath) + data.byteLength;

/** Returns the error for a request that is larger than the servers accept. */
export const requestTooLargeError = (operation: ZnodeOperation, size: number): ZkdError =>
  sessionError('too-large', operation, {
    explanation: `a request of ${size} bytes exceeds the servers' limit`,
    suggestion: 'Write less data, or raise jute.maxbuffer on all servers and clients',
    outcome: 'not-applied',
  });

/** The bytes to allow for a transaction step besides its path, data and ACL, and for an ACL entry besides its text. */
const STEP_MARGIN = 40;
const ENTRY_MARGIN = 12;

/** Returns a slight overestimate of the size in bytes of one step in a transaction. */
export function stepSize(step: TransactionStep, chroot = ''): number {
  const baseSize = STEP_MARGIN + Buffer.byteLength(chroot) + Buffer.byteLength(step.path);
  if (step.kind === 'set') return baseSize + step.data.length;
  if (step.kind !== 'create') return baseSize;
  const aclSize = step.acl.reduce(
    (size, { scheme, id }) => size + ENTRY_MARGIN + Buffer.byteLength(scheme) + Buffer.byteLength(id),
    0,
  );
  return baseSize + step.data.length + aclSize;
}

/** The maximum total of {@link stepSize} in one transaction, by the servers' default limit. */
export const MAX_TRANSACTION_BYTES = MAX_REQUEST_BYTES - REQUEST_MARGIN;

/** The exact overhead of each kind of step, which {@link STEP_MARGIN} only estimates. */
const STEP_BYTES = { create: 25, set: 21, delete: 17, check: 17 } as const;

/** Returns the size of a transaction in bytes, overestimated by at most {@link REQUEST_MARGIN}. */
export const transactionSize = (steps: readonly TransactionStep[], chroot: string): number =>
  steps.reduce((sum, step) => sum + stepSize(step, chroot) - STEP_MARGIN + STEP_BYTES[step.kind], REQUEST_MARGIN);

/** The identity that the ACL scheme `auth` would refer to. */
type Identity = Pick<ZooKeeperSession, 'hasCredentials' | 'isSuperUser'>;

/** Throws `usage` if a step has an invalid path, version or ACL, and `refused` if a new znode is too deep. */
export function checkSteps(steps: readonly TransactionStep[], identity: Identity, chroot: string | null): void {
  for (const step of steps) {
    checkPath(step.path);
    if (step.kind === 'create') checkDepth(step.path, chroot);
    if (step.kind === 'create') checkAcl({ verb: step.kind, path: step.path }, step.acl, identity);
    else toVersionNumber(step.version);
  }
}

/** Throws `usage` if a TTL is missing, not allowed in this mode, or out of range. */
export function checkTtl({ mode = 'persistent', ttlMs }: CreateOptions): void {
  const needsTtl = mode === 'ttl' || mode === 'ttl-sequential';
  if (needsTtl !== (ttlMs !== undefined)) {
    throw new ZkdError(
      'usage',
      needsTtl
        ? `A znode of mode ${mode} requires a time to live`
        : `A znode of mode ${mode} cannot have a time to live`,
    );
  }
  if (ttlMs !== undefined && !(Number.isInteger(ttlMs) && ttlMs >= 1 && ttlMs <= MAX_INT32)) {
    throw new ZkdError('usage', `The time to live must be from 1 ms to ${MAX_INT32} ms, not ${ttlMs} ms`);
  }
}

/** Returns the number to send, which is -1 for any version. Throws `usage` for an invalid version. */
export function toVersionNumber(version: number | undefined): number {
  if (version === undefined) return -1;
  if (Number.isInteger(version) && version >= 0 && version <= MAX_INT32) return version;
  throw new ZkdError('usage', `The version must be a number from 0 to ${MAX_INT32}, not ${version}`);
}

/** Throws `usage` with reason `invalid-acl` if the list is empty, or if the client library would truncate it. */
export function checkAcl(operation: ZnodeOperation, acl: readonly AclEntry[], identity: Identity): void {
  const explanation = findAclProblem(acl, identity);
  if (explanation !== undefined) throw sessionError('invalid-acl', operation, { explanation, outcome: 'not-applied' });
}

function findAclProblem(acl: readonly AclEntry[], identity: Identity): string | undefined {
  if (acl.length === 0) return 'the ACL is empty';
  for (const { scheme, id, permissions } of acl) {
    if (scheme === '' || `${scheme}${id}`.includes('\0'))
      return 'an ACL entry has no scheme, or contains a NUL character';
    if (permissions.length === 0) return 'an ACL entry has no permissions';
    // The servers would store the hash of the super user's password, which the next rotation replaces.
    if (scheme === 'auth' && identity.isSuperUser)
      return 'the entry "auth" would refer to the super user; specify a user instead, as in x509:CN=NAME:cdrwa';
    if (scheme === 'auth' && !identity.hasCredentials)
      return 'the entry "auth" refers to the authenticated user, but no credentials were passed';
  }
  return undefined;
}
