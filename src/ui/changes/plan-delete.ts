/** Plans the deletion of a tree, as `znode rm --recursive` does. */
import { describeRemovalCount } from '../../cli/render/znode/znode.js';
import { formatNodeCount } from '../../cli/terminal/node-progress.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { planTreeRemoval, removeTree } from '../../znodes/index.js';
import { linesOf } from './lines.js';
import type { Plan, PlanContext } from './plan.js';

export async function planDelete(path: string, { session, signal, onProgress, ui }: PlanContext): Promise<Plan> {
  const plan = await planTreeRemoval(session, path, { signal, withRevisions: true });
  const { nodes, revisions, findRisks } = plan;
  return {
    summary: `Delete ${describeRemovalCount(plan)}`,
    count: nodes,
    lines: linesOf('-', revisions?.keys() ?? []),
    notes: ui.managedCluster
      ? []
      : ["An undo is possible only if zkd can read the servers' logs, which History shows."],
    command: cmd`zkd znode rm ${path} --recursive`,
    findRisks,
    async apply() {
      const { removed } = await removeTree(session, path, { signal, onProgress, planned: revisions });
      return `Deleted ${formatNodeCount(removed)}`;
    },
  };
}
