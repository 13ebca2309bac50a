/** Formats ACLs and the plan to replace them. */
import { formatCount } from '../../../runtime/text/plural.js';
import type { AclGroup, TreeAclPlan } from '../../../znodes/index.js';
import { formatAclEntry, type AclEntry } from '../../../zookeeper/index.js';

const MAX_LISTED_GROUPS = 10;

/** Formats an ACL without its digests. Plans end up in logs, and a password can be guessed from its digest. */
export function formatMaskedAcl(acl: readonly AclEntry[]): string {
  const masked = acl.map((entry) =>
    entry.scheme === 'digest' ? { ...entry, id: entry.id.replace(/:.*/, ':...') } : entry,
  );
  return masked.map(formatAclEntry).join(',');
}

/** Lists the present ACLs with `-`, and the new one with `+`. */
export function renderTreeAclPlan({ acl, replaced, changes }: TreeAclPlan): string[] {
  if (changes === 0) return [];
  const lines = replaced.slice(0, MAX_LISTED_GROUPS).map(describeGroup);
  const omitted = replaced.length - lines.length;
  if (omitted > 0) lines.push(`- ${formatCount(omitted, 'other ACL')}`);
  return [...lines, `+ ${formatMaskedAcl(acl)}`];
}

function describeGroup({ acl, nodes, firstPath }: AclGroup): string {
  const others = nodes > 1 ? ` and ${formatCount(nodes - 1, 'other znode')}` : '';
  return `- ${acl ? formatMaskedAcl(acl) : '(not readable)'}  ${firstPath}${others}`;
}
