/** Renders the users of a secure ensemble. */
import type { UserState } from '../../../cluster/index.js';
import { formatMemberIds } from '../../../runtime/text/member-ids.js';
import type { Style } from '../../terminal/style.js';
import type { ListView } from '../common/list.js';

export const userList = (style: Style): ListView<UserState> => ({
  name: ({ name, id }) => name ?? id,
  columns: [
    { title: 'NAME', cell: ({ name }) => name ?? 'unknown' },
    { title: 'CERTIFICATE', dropOrder: 1, cell: ({ id }) => id },
    { title: 'EXPIRES', cell: ({ expiresAt }) => formatExpiry(expiresAt, style) },
    { title: 'STATE', cell: (user) => (user.state === 'active' ? formatState(user) : style.bad(formatState(user))) },
  ],
});

function formatExpiry(expiresAt: string | null, style: Style): string {
  if (expiresAt === null) return 'unknown';
  return Date.parse(expiresAt) < Date.now() ? style.bad(`${expiresAt} (expired)`) : expiresAt;
}

function formatState({ state, pendingMembers, unknownMembers }: UserState): string {
  const description = {
    active: 'active',
    expired: 'expired',
    renewing: 'renewing: key not delivered',
    adding: `adding: not yet on ${formatMemberIds(pendingMembers)}`,
    removing: `removing: still on ${formatMemberIds(pendingMembers)}`,
    unknown: 'removed',
  }[state];
  return unknownMembers.length > 0 ? `${description}; unknown on ${formatMemberIds(unknownMembers)}` : description;
}
