/** Plans the move of a tree, as `znode mv --parents` does. */
import { counterWarnings } from '../../cli/render/znode/counters.js';
import {
  describeAtomicity,
  describeMoveSteps,
  describeUnfinishedMove,
  MOVE_LIMITS,
} from '../../cli/render/znode/move.js';
import { formatNodeCount } from '../../cli/terminal/node-progress.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { applyMove, planMove, type CounterReport } from '../../znodes/index.js';
import { linesOf } from './lines.js';
import type { Plan, PlanContext } from './plan.js';
import { USE_COMMAND } from './risks.js';

export async function planTreeMove(from: string, to: string, context: PlanContext): Promise<Plan> {
  const { session, signal, warn, onProgress } = context;
  const plan = await planMove(session, { from, to, parents: true, signal });
  const { preview, findRisks } = plan;
  const command = cmd`zkd znode mv ${from} ${to} ${preview.parents.length > 0 ? ['--parents'] : []}`;
  const steps = describeMoveSteps(preview);
  const nodes = formatNodeCount(preview.nodes);
  return {
    summary: `Move ${nodes}. The move is ${describeAtomicity(preview)}`,
    count: Math.max(preview.nodes, 1),
    lines: linesOf('~', steps),
    lineCount: steps.length,
    notes: [MOVE_LIMITS],
    command,
    findRisks,
    async apply() {
      // Copying and removing each count as half of the work.
      const reportPhase = (phase: 'copy' | 'remove', done: number): void =>
        onProgress(Math.floor((phase === 'copy' ? done : preview.nodes + done) / 2));
      const move = { hasStarted: false };
      const onStarted = (): void => {
        move.hasStarted = true;
      };
      try {
        const onCounters = (report: CounterReport): void => {
          for (const warning of counterWarnings(report, USE_COMMAND)) warn(warning);
        };
        await applyMove(session, plan, { signal, onStarted, onCounters, onProgress: reportPhase });
      } catch (error) {
        if (move.hasStarted) warn(describeUnfinishedMove(from, to));
        throw error;
      }
      return `Moved to ${to}: ${nodes}`;
    },
  };
}
