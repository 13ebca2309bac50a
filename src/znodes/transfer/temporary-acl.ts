/**
 * The temporary ACL that a parent has while its children are being written. It consists of the final entries, a marker
 * entry, and entries that give the writing session access. After an interruption, a later run can therefore see from
 * the znode itself that it is unfinished, and which ACL it must get. Pure.
 */
import { OPEN_ACL, type AclEntry, type Permission } from '../../zookeeper/index.js';

/** The work below a parent: creating its `children`, possibly raising its `counter` as well, or the `counter-only`. */
export type ParentWork = 'children' | 'counter' | 'counter-only';

/** Whether a znode is `within` the written tree, or a missing parent `above` it. No other znodes get a final ACL. */
export type Position = 'within' | 'above';

const MARKER_USERS: Readonly<Record<Position, string>> = { within: 'zkd-unfinished', above: 'zkd-unfinished-parent' };
/** The hash in the marker. It grants nothing, because no password is known to have this hash. */
const UNUSABLE_HASH = `${'A'.repeat(27)}=`;
/** The entry for the writer. The servers replace it with the identities of the session. */
const WRITER_ENTRY: AclEntry = { scheme: 'auth', id: '', permissions: OPEN_ACL[0]?.permissions ?? [] };

/** Whether an entry is the marker. It ignores the hash, which servers hide from clients without `admin` permission. */
const isMarkerOf = ({ scheme, id }: AclEntry, position: Position): boolean =>
  scheme === 'digest' && id.startsWith(`${MARKER_USERS[position]}:`);
const isMarker = (entry: AclEntry): boolean => isMarkerOf(entry, 'within') || isMarkerOf(entry, 'above');

export function isTemporaryAcl(acl: readonly AclEntry[], position?: Position): boolean {
  return acl.some((entry) => (position ? isMarkerOf(entry, position) : isMarker(entry)));
}

export function finalAclOf(acl: readonly AclEntry[]): readonly AclEntry[] {
  const index = acl.findIndex(isMarker);
  return index < 1 ? acl : acl.slice(0, index);
}

/**
 * Returns the temporary form of an ACL. The super user gets no entry, because it needs none, and the hash of its
 * password must not appear in an ACL.
 */
export function temporaryAclOf(
  acl: readonly AclEntry[],
  position: Position = 'within',
  isSuperUser = false,
): readonly AclEntry[] {
  const marker: AclEntry = {
    scheme: 'digest',
    id: `${MARKER_USERS[position]}:${UNUSABLE_HASH}`,
    permissions: ['read'],
  };
  return !isOpenToEverybody(acl) && !isSuperUser ? [...acl, marker, WRITER_ENTRY] : [...acl, marker];
}

/** Whether an ACL grants everybody all permissions, so that the writing session needs no entry of its own. */
export function isOpenToEverybody(acl: readonly AclEntry[]): boolean {
  return WRITER_ENTRY.permissions.every((permission) => allowsEverybody(acl, permission));
}

export function allowsEverybody(acl: readonly AclEntry[], permission: Permission): boolean {
  return acl.some(({ scheme, permissions }) => scheme === 'world' && permissions.includes(permission));
}
