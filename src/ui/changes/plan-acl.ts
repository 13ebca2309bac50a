/** Plans a new ACL for a znode or a tree, as `znode acl set` does. */
import { renderTreeAclPlan } from '../../cli/render/znode/acl.js';
import { formatNodeCount } from '../../cli/terminal/node-progress.js';
import { ZkdError } from '../../errors.js';
import { cmd, type Advice } from '../../runtime/text/suggestion.js';
import { checkSameNode, planNodeAcl, planTreeAcl, setTreeAcl, writeAcl } from '../../znodes/index.js';
import { formatAclEntry, isUnmaskedAcl, parseAcl, type AclEntry } from '../../zookeeper/index.js';
import { showAcl } from '../past-changes.js';
import { HIDDEN_HASH } from '../secret-filter.js';
import type { Plan, PlanContext, PreviewLine } from './plan.js';

const HIDDEN_DIGEST = new RegExp(`^digest:([^:]*):${HIDDEN_HASH}:([^:]*)$`);

/** Returns the id of the present entry that a line with a hidden hash stands for. */
function findDigestId(line: string, user: string, current: readonly AclEntry[]): string {
  const ofUser = current.filter(({ scheme, id }) => scheme === 'digest' && id.startsWith(`${user}:`));
  const unchanged = ofUser.filter((entry) => showAcl([entry])[0] === line);
  const ids = new Set((unchanged.length > 0 ? unchanged : ofUser).map(({ id }) => id));
  const [id] = ids;
  if (id !== undefined && ids.size === 1) return id;
  const problem = id === undefined ? 'has no entry' : 'has several passwords';
  throw new ZkdError(
    'usage',
    `The present ACL ${problem} for "${user}", so "${HIDDEN_HASH}" must be replaced by a hash`,
  );
}

/** Parses one entry per line. An entry whose hash is hidden keeps the hash that it has in the present ACL. */
function parseEditedAcl(text: string, current: readonly AclEntry[]): AclEntry[] {
  const lines = text.split('\n').map((line) => line.trim());
  const entries = lines
    .filter((line) => line !== '')
    .flatMap((line) => {
      const [, user, permissions] = HIDDEN_DIGEST.exec(line) ?? [];
      if (user === undefined) return parseAcl(line);
      // During a rotation, a user has two passwords with the same permissions, which look the same.
      const lookalikes = current.filter((entry) => showAcl([entry])[0] === line);
      if (lookalikes.length > 1 && lookalikes.length === lines.filter((other) => other === line).length)
        return lookalikes;
      return parseAcl(`digest:${findDigestId(line, user, current)}:${permissions}`);
    });
  return [...new Map(entries.map((entry) => [formatAclEntry(entry), entry])).values()];
}

const aclCommand = (path: string, acl: readonly AclEntry[], flags: readonly string[]): Advice =>
  cmd`zkd znode acl set ${path} ${showAcl(acl).join(',')} ${flags}`;

const notesOnHashes = (acl: readonly AclEntry[]): string[] =>
  acl.some(({ scheme }) => scheme === 'digest')
    ? [`In the command, replace "${HIDDEN_HASH}" with the hash, which "zkd znode acl get" shows.`]
    : [];

/** Plans to replace the ACL of one znode, provided that the ACL is still the one that the preview has shown. */
export async function planSingleAcl(path: string, acl: readonly AclEntry[], context: PlanContext): Promise<Plan> {
  const { session } = context;
  const { current, stat, findRisks } = await planNodeAcl(session, path, acl);
  const findMissing = (entries: readonly AclEntry[], others: readonly AclEntry[]): string[] =>
    showAcl(entries.filter((entry) => !others.map(formatAclEntry).includes(formatAclEntry(entry))));
  const lines: PreviewLine[] = [
    ...findMissing(current, acl).map((text) => ({ sign: '-', text }) as const),
    ...findMissing(acl, current).map((text) => ({ sign: '+', text }) as const),
  ];
  const count = lines.length > 0 ? 1 : 0;
  return {
    summary: count > 0 ? 'Replace the ACL of this znode' : 'The znode already has this ACL',
    count,
    lines,
    lineCount: lines.length,
    findRisks,
    commandNotes: notesOnHashes(acl),
    command: aclCommand(path, acl, ['--version', String(stat.aversion)]),
    async apply() {
      await checkSameNode(session, path, stat.czxid);
      await writeAcl(session, path, acl, { version: stat.aversion });
      return 'Replaced the ACL';
    },
  };
}

async function planRecursiveAcl(path: string, acl: readonly AclEntry[], context: PlanContext): Promise<Plan> {
  const { session, signal, onProgress } = context;
  const plan = await planTreeAcl(session, path, acl, { signal });
  const { changes, findRisks } = plan;
  const lines = renderTreeAclPlan(plan).map((line): PreviewLine => ({
    sign: line.startsWith('+') ? '+' : '-',
    text: line.slice(2),
  }));
  return {
    summary: changes > 0 ? `Replace the ACL of ${formatNodeCount(changes)}` : 'All znodes already have this ACL',
    count: changes,
    lines,
    lineCount: lines.length,
    findRisks,
    commandNotes: notesOnHashes(acl),
    command: aclCommand(path, acl, ['--recursive']),
    async apply() {
      const changed = await setTreeAcl(session, plan, { signal, onProgress, checksRevisions: true });
      return `Replaced the ACL of ${formatNodeCount(changed)}`;
    },
  };
}

export async function planAcl(path: string, text: string, recursive: boolean, context: PlanContext): Promise<Plan> {
  const { acl: current } = await context.session.getAcl(path);
  // Without the admin permission, the hidden hashes are unknown. The plan reports that, whatever the new ACL is.
  const acl = isUnmaskedAcl(current) ? parseEditedAcl(text, current) : current;
  return recursive ? planRecursiveAcl(path, acl, context) : planSingleAcl(path, acl, context);
}
