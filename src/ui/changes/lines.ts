/** Produces the lines of a preview lazily, because only the first ones are shown. */
import { describeParent } from '../../cli/render/znode/znode.js';
import type { RevertPlan } from '../../znodes/index.js';
import type { PreviewLine } from './plan.js';

export function* linesOf(sign: PreviewLine['sign'], paths: Iterable<string>): Generator<PreviewLine, void, undefined> {
  for (const text of paths) yield { sign, text };
}

/** Lists what a plan creates and overwrites. It must be a plan that removes nothing. */
export async function* linesOfWrite({ parents, changes }: RevertPlan): AsyncGenerator<PreviewLine, void, undefined> {
  yield* linesOf('+', parents.map(describeParent));
  for await (const { path, kind, fields } of changes)
    yield kind === 'changed' ? { sign: '~', text: `${path}  ${fields.join(', ')}` } : { sign: '+', text: path };
}
