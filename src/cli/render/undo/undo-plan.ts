/** Describes the plan of `znode restore`, for the terminal and the web UI. */
import { formatStamp } from '../../../operations/data/index.js';
import type { UndoPlan } from '../../../operations/history/index.js';
import { formatList, formatCount } from '../../../runtime/text/plural.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { Owner } from '../../../servers/sessions/index.js';
import { absolutePath, type RecreatedNode } from '../../../znodes/index.js';
import { formatHex } from '../../../zookeeper/index.js';
import { formatNodeCount } from '../../terminal/node-progress.js';
import { nameSession, undoCommand, type RestoreArguments } from './undo.js';
import { listPaths } from '../znode/znode.js';

export const MAX_LISTED = 20;
const MAX_LISTED_OTHERS = 3;

interface DeletedTreeDocument {
  readonly path: string;
  readonly count: number;
  /** The first delete in the tree. */
  readonly zxid: string;
  /** Whether the tree may have told the application to delete the others. */
  readonly mayBeRequest: boolean;
}

export interface DeletionDocument {
  readonly zxid: string;
  readonly time: string;
  readonly session: string;
  readonly owner: Owner | null;
  readonly count: number;
  readonly trees: readonly DeletedTreeDocument[];
  readonly treeCount: number;
  readonly recreated: readonly RecreatedNode[];
  readonly recreatedCount: number;
  readonly consumedCount: number;
}

export function deletionDocument(
  { start, past, later }: UndoPlan,
  root: string,
  owner: Owner | null,
): DeletionDocument {
  const { summary } = past;
  const requests = summary.findRequests();
  return {
    zxid: formatHex(start.zxid),
    time: new Date(start.timeMs).toISOString(),
    session: formatHex(start.session),
    owner,
    count: summary.nodeCount,
    trees: summary.trees.map((tree) => ({
      path: absolutePath(root, tree.path),
      count: tree.count,
      zxid: formatHex(tree.firstZxid),
      mayBeRequest: requests.includes(tree),
    })),
    treeCount: summary.treeCount,
    recreated: later.recreated,
    recreatedCount: later.recreatedCount,
    consumedCount: later.consumedCount + countOthers(past),
  };
}

/** Says who has deleted which trees, and when. */
export function describeDeletedTrees({ start, past }: UndoPlan, root: string, owner: Owner | null): string[] {
  const { trees, treeCount, nodeCount } = past.summary;
  const deleter = start.session === 0n ? 'the servers' : `session ${nameSession(start.session, owner)}`;
  return [
    `This undoes the deletion of ${formatNodeCount(nodeCount)} by ${deleter} at ${formatStamp(start)}:`,
    ...trees.slice(0, MAX_LISTED).map(({ path, count }) => `  ${absolutePath(root, path)} (${formatNodeCount(count)})`),
    ...mentionRest(treeCount),
  ];
}

export const mentionRest = (count: number, listed = MAX_LISTED): string[] =>
  count > listed ? [`  and ${count - listed} more`] : [];

/** Explains where the plan differs from the deletion. */
export function describeExceptions({ past, later }: UndoPlan): string[] {
  const counts = [
    ['Missing from the damaged files, and therefore not restored', past.lostCount],
    ['Ephemeral, and therefore not restored', past.ephemeralCount],
    ['Already restored once and removed by a later deletion, and therefore not restored again', later.consumedCount],
    ['Deleted separately, but restored as parents', later.ancestorCount],
  ] as const;
  return counts.filter(([, count]) => count > 0).map(([label, count]) => `${label}: ${formatNodeCount(count)}`);
}

/** A warning, and the lines that say what to do about it. */
export interface UndoWarning {
  readonly text: string;
  readonly details: readonly Suggestion[];
}

export function listUndoWarnings(plan: UndoPlan, restore: RestoreArguments): UndoWarning[] {
  return [warnAboutRequests, warnAboutClosedParents, warnAboutOthers, warnAboutRecreated]
    .map((warn) => warn(plan, restore))
    .filter((one) => one !== undefined);
}

function warnAboutRecreated(plan: UndoPlan, { fileFlags }: RestoreArguments): UndoWarning | undefined {
  const { later, closedParents } = plan;
  // The warning about closed parents already says that these are ephemeral.
  const mentioned = closedParents.slice(0, MAX_LISTED).filter(({ reason }) => reason === 'ephemeral');
  const recreated = later.recreated.filter(({ path }) => !mentioned.some((parent) => parent.path === path));
  const recreatedCount = later.recreatedCount - (later.recreated.length - recreated.length);
  if (recreatedCount === 0) return undefined;
  const describe = ({ path, fields, deletedAt }: RecreatedNode): Suggestion => {
    if (fields.length === 0) return `  ${path} cannot be read, so it may differ`;
    if (fields.includes('kind')) return `  ${path} is ephemeral now`;
    const differences = formatList(fields.map((field) => (field === 'acl' ? 'another ACL' : 'other data')));
    const revert = cmd`zkd znode restore ${path} --no-recursive --before ${deletedAt} ${fileFlags}`;
    return advice`  ${path} has ${differences}. To overwrite it: ${revert}`;
  };
  return {
    text: 'These znodes exist again, and zkd does not overwrite them:',
    details: [...recreated.slice(0, MAX_LISTED).map(describe), ...mentionRest(recreatedCount)],
  };
}

function warnAboutClosedParents({ closedParents }: UndoPlan): UndoWarning | undefined {
  if (closedParents.length === 0) return undefined;
  const reasons = { denied: 'does not let you create children', ephemeral: 'is ephemeral now' };
  const lines = closedParents.slice(0, MAX_LISTED).map(({ path, reason }) => `  ${path} ${reasons[reason]}`);
  return {
    text: 'The znodes below these parents will stay deleted:',
    details: [...lines, ...mentionRest(closedParents.length)],
  };
}

const countOthers = ({ others }: UndoPlan['past']): number => others.reduce((sum, { count }) => sum + count, 0);

function warnAboutOthers({ past }: UndoPlan, restore: RestoreArguments): UndoWarning | undefined {
  if (past.others.length === 0) return undefined;
  const largest = past.others.toSorted((a, b) => b.count - a.count).slice(0, MAX_LISTED_OTHERS);
  return {
    text: `The session also deleted ${formatNodeCount(countOthers(past))} at that time, which zkd takes for its usual work and leaves out. To restore those too:`,
    details: [
      ...largest.map(({ area, zxid }) => undoPart(restore, area, zxid)),
      ...mentionRest(past.others.length, MAX_LISTED_OTHERS),
    ],
  };
}

/** Returns the line with the command that undoes the deletion only in one subtree. */
const undoPart = (restore: RestoreArguments, path: string, zxid: bigint): Suggestion =>
  advice`  ${undoCommand({ ...restore, path: absolutePath(restore.path, path) }, zxid)}`;

function warnAboutRequests({ past, changeCount }: UndoPlan, restore: RestoreArguments): UndoWarning | undefined {
  const requests = past.summary.findRequests();
  if (requests.length === 0 || changeCount === 0) return undefined;
  const paths = listPaths(requests.map(({ path }) => absolutePath(restore.path, path)));
  const others = past.summary.trees.filter((tree) => !requests.includes(tree));
  return {
    text:
      `The deletion includes ${formatCount(requests.length, 'tree')} created just before it: ${paths}. ` +
      'If that was a request to delete the older trees, the application will delete them again. To restore only those:',
    details: others.map(({ path, firstZxid }) => undoPart(restore, path, firstZxid)),
  };
}
