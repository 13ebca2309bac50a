/** Plans to bring back a deleted tree, as `znode restore --deleted` does. */
import { findDeletionOf, planUndo, type UndoPlan } from '../../operations/history/index.js';
import type { DataSource } from '../../operations/data/index.js';
import { describeRaisedCounters } from '../../cli/render/znode/counters.js';
import { describeExceptions, listUndoWarnings } from '../../cli/render/undo/undo-plan.js';
import { describeStarts, undoCommand } from '../../cli/render/undo/undo.js';
import { describeRaisedVersions, versionWarnings } from '../../cli/render/undo/versions.js';
import { findUndoShortfall, listRestoreShortfalls } from '../../cli/shared/shortfalls.js';
import { formatNodeCount } from '../../cli/terminal/node-progress.js';
import { invalidValue } from '../../errors.js';
import { absolutePath } from '../../znodes/index.js';
import { describeFiles } from '../data-files.js';
import { linesOfUndo } from './lines.js';
import type { Plan, PlanContext } from './plan.js';
import { explainOverride, USE_COMMAND } from './risks.js';
import { concludeWrite, rehearsePlan, warnOfFollowUps, writePlan } from './write-plan.js';

const UNCLEAR_START = 'The start of this deletion is unclear, and the plan uses the most likely one. For the others:';

/** Counts as the outcome does: a znode that exists again is not restored, even if its counter or version is raised. */
function describeCounts(plan: UndoPlan): Pick<Plan, 'summary' | 'count' | 'lineCount'> {
  const plannedCount = plan.changeCount + plan.parents.length;
  const lineCount = plannedCount - plan.blockedCount;
  if (plannedCount > 0) {
    const part = plan.blockedCount > 0 ? `${lineCount.toLocaleString('en')} of ` : '';
    return { summary: `Restore ${part}${formatNodeCount(plannedCount)}`, count: lineCount, lineCount };
  }
  const count = plan.countLowCounters('written') + plan.lowVersionCount;
  const remainder = count > 0 ? ', but a sequence counter or a version is too low' : '';
  return { summary: `No deleted znode is left to restore${remainder}`, count, lineCount };
}

/** `id` is that of the change that has deleted the root of the tree. */
export async function planRestore(path: string, id: string, context: PlanContext): Promise<Plan> {
  const { session, ui, signal, warn, defer } = context;
  const [, deletedAt] = /^(0x[0-9a-f]{1,16})\.\d+$/.exec(id) ?? [];
  if (deletedAt === undefined) throw invalidValue('Change', id, 'the id of a change in the history');
  const restore = { path, fileFlags: [] };
  let start = BigInt(deletedAt);
  const findStart = async (source: DataSource): Promise<bigint> => {
    const deletion = await findDeletionOf(source, absolutePath(session.chroot ?? '/', path), start);
    if (!deletion) return start;
    const [, ...others] = ui.renderSuggestions(describeStarts(deletion, restore));
    if (others.length > 0) warn([UNCLEAR_START, ...others].join('\n'));
    start = deletion.starts[0].zxid;
    return start;
  };
  const files = await describeFiles(ui, context);
  const trackComparison = () => ({ onProgress() {}, done() {} });
  const plan = await planUndo(
    { path, origin: files.origin, findStart, acceptDataLoss: false },
    { ...files.context, session, signal, defer, trackComparison },
  ).catch((error: unknown) => {
    throw explainOverride(error, { command: undoCommand(restore, start) });
  });
  const command = undoCommand(restore, plan.start.zxid);
  for (const { text, details } of listUndoWarnings(plan, restore))
    warn([text, ...ui.renderSuggestions(details)].join('\n'));
  const counters = await rehearsePlan(plan, 'written', context);
  const versions = plan.previewVersions();
  for (const warning of versionWarnings(versions, USE_COMMAND)) warn(warning);
  const raisedCounters = counters ? describeRaisedCounters(counters, 'Will raise') : [];
  const raised = [...describeRaisedVersions(versions, 'Will raise'), ...raisedCounters];
  return {
    ...describeCounts(plan),
    lines: linesOfUndo(plan),
    notes: [
      'Ephemeral znodes, times and most versions do not come back.',
      ...[...describeExceptions(plan), ...raised].map((note) => `${note}.`),
    ],
    command,
    findRisks: plan.findRisks,
    async apply() {
      const written = await writePlan(plan, 'written', context);
      warnOfFollowUps(await plan.listFollowUps(), context);
      const shortfalls = [...listRestoreShortfalls(written.counters, written.versions), findUndoShortfall(plan)];
      const summary = plan.changeCount > 0 ? `Restored ${formatNodeCount(written.count)}` : 'Finished the restore';
      return concludeWrite(summary, shortfalls);
    },
  };
}
