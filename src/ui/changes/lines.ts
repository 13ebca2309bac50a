/** Produces the lines of a preview lazily, because only the first ones are shown. */
import { describeParent } from '../../cli/render/znode/znode.js';
import type { UndoPlan } from '../../operations/history/index.js';
import type { RevertPlan } from '../../znodes/index.js';
import { isWithin, parentPath } from '../../zookeeper/index.js';
import type { PreviewLine } from './plan.js';

type Writes = Pick<RevertPlan, 'parents' | 'changes'>;

export function* linesOf(sign: PreviewLine['sign'], paths: Iterable<string>): Generator<PreviewLine, void, undefined> {
  for (const text of paths) yield { sign, text };
}

/** Lists what a plan creates and overwrites. It must be a plan that removes nothing. */
export async function* linesOfWrite({ parents, changes }: Writes): AsyncGenerator<PreviewLine, void, undefined> {
  yield* linesOf('+', parents.map(describeParent));
  for await (const { path, kind, fields } of changes)
    yield kind === 'changed' ? { sign: '~', text: `${path}  ${fields.join(', ')}` } : { sign: '+', text: path };
}

/** Lists what an undo creates, without the znodes that stay deleted because their parent takes no children. */
export async function* linesOfUndo(plan: UndoPlan): AsyncGenerator<PreviewLine, void, undefined> {
  const { parents, blockedCount } = plan;
  // All other znodes of the plan are below its missing parents.
  if (parents.length > 0 && blockedCount > 0) return;
  yield* linesOfWrite({ parents, changes: skipBlocked(plan) });
}

async function* skipBlocked({ changes, closedParents }: UndoPlan): Writes['changes'] {
  const closedPaths = new Set(closedParents.map(({ path }) => path));
  let blockedRoot: string | undefined;
  for await (const change of changes) {
    const { path, kind } = change;
    if (kind === 'missing' && closedPaths.has(parentPath(path) ?? '/')) blockedRoot = path;
    if (blockedRoot === undefined || !isWithin(blockedRoot, path)) yield change;
  }
}
