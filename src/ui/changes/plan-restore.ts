/** Plans to bring back a deleted tree, as `znode restore --deleted` does. */
import { findDeletionOf, planUndo, type UndoPlan } from '../../operations/history/index.js';
import type { DataSource } from '../../operations/data/index.js';
import { counterWarnings, describeRaisedCounters } from '../../cli/render/counters.js';
import { describeExceptions, describeResetVersions, listUndoWarnings } from '../../cli/render/undo-plan.js';
import { describeStarts, undoCommand } from '../../cli/render/undo.js';
import { formatNodeCount } from '../../cli/terminal/node-progress.js';
import { invalidValue } from '../../errors.js';
import type { Advice } from '../../runtime/text/suggestion.js';
import { absolutePath, isWithin, readStat } from '../../znodes/index.js';
import { isWorldReadable, type ZooKeeperSession } from '../../zookeeper/index.js';
import { describeFiles } from '../data-files.js';
import { isSecret, isSecretUnder } from '../secret-filter.js';
import { exposureError, hasClosedAncestor } from './exposure.js';
import { linesOfWrite } from './lines.js';
import type { Plan, PlanContext } from './plan.js';
import { writePlan } from './write-plan.js';

const UNCLEAR_START = 'The start of this deletion is unclear, and the plan uses the most likely one. For the others:';

/** Rejects if a znode would come back without the protection that the ACL of a parent gave it. */
async function checkSecrets(
  session: ZooKeeperSession,
  root: string,
  { past, parents }: UndoPlan,
  command: Advice,
): Promise<void> {
  await session.sync('/');
  if (isSecretUnder(parents.map(({ acl }) => acl)) || (await hasClosedAncestor(session, root))) return;
  // The current ACLs above a chroot are unknown, so the past ones are not compared with them.
  const pastParents = [...past.parents].filter(([path]) => isWithin(session.chroot ?? '/', path));
  const hadClosedParent = isSecretUnder(pastParents.map(([, { acl }]) => acl ?? undefined));
  /** The highest znode of the current branch that was closed, and one that will be closed after the restore. */
  let wasClosed = hadClosedParent ? root : undefined;
  let willBeClosed: string | undefined;
  for await (const { path: relative, acl } of past.readRecords()) {
    const path = absolutePath(root, relative);
    if (willBeClosed !== undefined && isWithin(willBeClosed, path)) continue;
    const isOpen = isWorldReadable(acl ?? []);
    if (wasClosed === undefined || !isWithin(wasClosed, path)) wasClosed = isOpen ? undefined : path;
    if (wasClosed === undefined) continue;
    // A znode that exists again keeps its current ACL.
    const exists = (await readStat(session, path)) !== null;
    if (exists ? await isSecret(session, path) : !isOpen) willBeClosed = path;
    else if (!exists) throw exposureError(path, 'a parent was closed at that time, and is open now', command);
  }
}

/** `id` is that of the change that has deleted the root of the tree. */
export async function planRestore(path: string, id: string, context: PlanContext): Promise<Plan> {
  const { session, ui, signal, warn, defer } = context;
  const [, deletedAt] = /^(0x[0-9a-f]{1,16})\.\d+$/.exec(id) ?? [];
  if (deletedAt === undefined) throw invalidValue('Change', id, 'the id of a change in the history');
  const restore = { path, fileFlags: [] };
  const findStart = async (source: DataSource): Promise<bigint> => {
    const deletion = await findDeletionOf(source, absolutePath(session.chroot ?? '/', path), BigInt(deletedAt));
    if (!deletion) return BigInt(deletedAt);
    const [, ...others] = ui.renderSuggestions(describeStarts(deletion, restore));
    if (others.length > 0) warn([UNCLEAR_START, ...others].join('\n'));
    return deletion.starts[0].zxid;
  };
  const files = await describeFiles(ui, context);
  const trackComparison = () => ({ onProgress() {}, done() {} });
  const plan = await planUndo(
    { path, origin: files.origin, findStart, acceptDataLoss: false },
    { ...files.context, session, signal, defer, trackComparison },
  );
  const command = undoCommand(restore, plan.start.zxid);
  await checkSecrets(session, path, plan, command);
  const count = plan.changeCount + plan.parents.length + plan.lowCounterCount;
  for (const { text, details } of listUndoWarnings(plan, restore))
    warn([text, ...ui.renderSuggestions(details)].join('\n'));
  const { counters } = await plan.write({ counters: 'all', dryRun: true, signal });
  for (const text of counterWarnings(counters)) warn(text);
  const resetVersions = describeResetVersions(plan);
  if (resetVersions !== undefined) warn(resetVersions);
  return {
    summary: count > 0 ? `Restore ${formatNodeCount(count)}` : 'No deleted znode is left to restore',
    count,
    lines: linesOfWrite(plan),
    notes: [
      'Ephemeral znodes, versions and times do not come back.',
      ...[...describeExceptions(plan), ...describeRaisedCounters(counters, 'Will raise')].map((note) => `${note}.`),
    ],
    command,
    async apply() {
      await checkSecrets(session, path, plan, command);
      return `Restored ${formatNodeCount(await writePlan(plan, 'all', context))}`;
    },
  };
}
