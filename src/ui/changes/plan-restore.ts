/** Plans to bring back a deleted tree, as `znode restore` does. */
import { findUndoPoint, planTreeRestore, type TreeRestorePlan } from '../../operations/backup/index.js';
import { formatNodeCount } from '../../cli/terminal/node-progress.js';
import { invalidValue } from '../../errors.js';
import { cmd, type Advice } from '../../runtime/text/suggestion.js';
import { absolutePath, isWithin, readStat } from '../../znodes/index.js';
import { formatHex, isWorldReadable, type ZooKeeperSession } from '../../zookeeper/index.js';
import { describeFiles, withDataFiles } from '../data-files.js';
import { isSecretUnder } from '../secret-filter.js';
import { exposureError, hasClosedAncestor, wouldOpen } from './exposure.js';
import { linesOfWrite } from './lines.js';
import type { Plan, PlanContext } from './plan.js';
import { writePlan } from './write-plan.js';

/** Rejects if the tree has lost the protection of a parent, or if an old ACL would open a znode that is closed now. */
async function checkSecrets(
  session: ZooKeeperSession,
  root: string,
  { past, parents, changes }: TreeRestorePlan,
  command: Advice,
): Promise<void> {
  await session.sync('/');
  if (isSecretUnder(parents.map(({ acl }) => acl)) || (await hasClosedAncestor(session, root))) return;
  // The current ACLs above a chroot are unknown, so the past ones are not compared with them.
  const pastParents = [...past.parents].filter(([path]) => isWithin(session.chroot ?? '/', path));
  const hadClosedParent = isSecretUnder(pastParents.map(([, { acl }]) => acl ?? undefined));
  const withNewAcl = new Set<string>();
  for await (const { path, fields } of changes) if (fields.includes('acl')) withNewAcl.add(path);
  for await (const { path: relative, acl } of past.readRecords()) {
    const path = absolutePath(root, relative);
    const isOpen = isWorldReadable(acl ?? []);
    if (path === root && !isOpen) return;
    if (hadClosedParent) throw exposureError(root, 'a parent was closed at that time, and is open now', command);
    if (withNewAcl.size === 0) return;
    // Parents come first, so the highest znode that would be opened is found.
    if (withNewAcl.has(path) && (await wouldOpen(session, path, acl ?? [])))
      throw exposureError(path, 'it is closed now, and its earlier ACL is open', command);
  }
}

/** `id` is that of the change that has deleted the root of the tree. */
export async function planRestore(path: string, id: string, context: PlanContext): Promise<Plan> {
  const { session, ui, signal, warn, defer } = context;
  const [, deletedAt] = /^(0x[0-9a-f]{1,16})\.\d+$/.exec(id) ?? [];
  if (deletedAt === undefined) throw invalidValue('Change', id, 'the id of a change in the history');
  const zxid = await withDataFiles(ui, context, (source) =>
    findUndoPoint(source, absolutePath(session.chroot ?? '/', path), BigInt(deletedAt)),
  );
  const before = { text: formatHex(zxid), zxid };
  const files = await describeFiles(ui, context);
  const trackComparison = () => ({ onProgress() {}, done() {} });
  const plan = await planTreeRestore(
    { path, origin: files.origin, before, prune: false, acceptDataLoss: false },
    { ...files.context, session, signal, defer, trackComparison },
  );
  const command = cmd`zkd znode restore ${path} --before ${before.text}`;
  await checkSecrets(session, path, plan, command);
  const count = plan.changeCount + plan.parents.length;
  const newerCount = plan.differentCount - plan.changeCount;
  if (count > 0 && (await readStat(session, path)) !== null)
    warn(`"${path}" exists again. The znodes that are marked with "~" get their earlier data or ACL`);
  return {
    summary: count > 0 ? `Restore ${formatNodeCount(count)}` : 'The tree is already as it was before the deletion',
    count,
    lines: linesOfWrite(plan),
    notes: [
      'Ephemeral znodes, versions and times do not come back.',
      ...(newerCount > 0 ? [`Created since then, and kept: ${formatNodeCount(newerCount)}.`] : []),
    ],
    command,
    async apply() {
      await checkSecrets(session, path, plan, command);
      return `Restored ${formatNodeCount(await writePlan(plan, 'created', context))}`;
    },
  };
}
