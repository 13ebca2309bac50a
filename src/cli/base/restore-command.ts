/** The base class of `znode restore`, which shows, confirms and applies a plan, however that plan was made. */
import { ZkdError } from '../../errors.js';
import { inBatches } from '../../runtime/async/in-batches.js';
import {
  hasLowCounters,
  rehearse,
  type CounterReport,
  type RevertPlan,
  type WriteTreeResult,
} from '../../znodes/index.js';
import { counterOptions, type CounterFlagValues, type CounterOptions } from '../flags/znode/write-tree.js';
import { describeRisk, listWarnings } from '../render/risks.js';
import { describeParent, listPaths, renderDifference } from '../render/znode.js';
import { formatNodeCount } from '../terminal/node-progress.js';
import { WriteTreeCommand, type WriteTreeCommandResult } from './write-tree-command.js';

const LINES_PER_WRITE = 500;
const ENSEMBLE_RESTORE =
  'A restore of the whole ensemble would keep all counters, but it loses all later writes and ends all sessions';

export interface RestoreFlagValues extends CounterFlagValues {
  readonly prune: boolean;
  readonly yes: boolean;
}

interface PlanPresentation {
  /** Prints what the user should know before confirming. It follows the list of changes, which may be long. */
  readonly explain?: () => void;
  readonly noTerminalError?: ZkdError;
}

export abstract class RestoreCommand extends WriteTreeCommand {
  /** Exits with 9 if a sequence counter stays too low. */
  protected async executePlan(
    path: string,
    plan: RevertPlan,
    { prune, yes, ...flags }: RestoreFlagValues,
    { explain, noTerminalError }: PlanPresentation = {},
  ): Promise<WriteTreeCommandResult> {
    const { differentCount, changeCount, parents, write } = plan;
    const counters = counterOptions(flags);
    const lowCounterCount = flags['keep-counters'] ? plan.lowCounterCount : 0;
    if (lowCounterCount > 0)
      this.output.printInfo(`Unchanged except for a lower sequence counter: ${formatNodeCount(lowCounterCount)}`);
    const count = changeCount + parents.length + lowCounterCount;
    const newerCount = prune ? 0 : differentCount - changeCount;
    if (newerCount > 0)
      this.output.printInfo(
        `Created after the restore point, and kept unless you use --prune: ${formatNodeCount(newerCount)}`,
      );
    const preview = async (): Promise<WriteTreeCommandResult> => {
      const result = await this.#preview(plan, counters);
      this.output.summarize(`${path}: ${count === 0 ? 'nothing to do' : `${formatNodeCount(count)} would be changed`}`);
      this.reportKept(result);
      return { ...result, dryRun: this.isDryRun };
    };
    const onDrift = (paths: readonly string[], total: number): void =>
      this.output.printWarning(
        `These znodes have changed since the plan was shown, and are skipped: ${listPaths(paths, total)}`,
      );
    // With --yes, the planned paths are restored even if they have changed since the plan was made. Otherwise a
    // frequently changing znode could never be restored.
    const concurrency = yes ? { ignoresRevisions: true } : { onDrift };
    const apply = (): Promise<WriteTreeCommandResult> =>
      this.applyWrite(`restore ${path}`, (options) => write({ ...options, ...counters, ...concurrency }));
    const showSteps = async (): Promise<void> => {
      await this.#printPlan(plan);
      explain?.();
      if (!this.isDryRun) await this.#rehearse(plan, counters);
    };
    // Without changes nothing is confirmed, so the steps would not be shown.
    if (count === 0) explain?.();
    const outcome = await this.execute({
      showSteps: count === 0 ? undefined : showSteps,
      warnings: await listWarnings(plan),
      questions: count === 0 ? [] : [{ text: `Change ${formatNodeCount(count)} in "${path}"?`, noTerminalError }],
      preview,
      apply: count === 0 ? preview : apply,
    });
    if (hasLowCounters(outcome.counters)) this.reportShortfall('A sequence counter is still too low');
    return outcome;
  }

  /** Makes the command exit with 9, unless it is a dry run. */
  protected reportShortfall(reason: string): void {
    if (this.isDryRun) return;
    this.output.printError(`${reason}, so the restore is incomplete`);
    this.setExitCode('partial');
  }

  /** Runs the plan without writing, and rejects if it would fail. */
  async #preview({ write }: RevertPlan, options: CounterOptions): Promise<WriteTreeResult> {
    try {
      const result = await write({ ...options, dryRun: true, signal: this.interruption() });
      this.#reportPlannedCounters(result.counters);
      return result;
    } catch (error) {
      const counters = error instanceof ZkdError ? error.details['counters'] : undefined;
      if (counters) this.#reportPlannedCounters(counters as CounterReport);
      throw error;
    }
  }

  async #rehearse(plan: RevertPlan, options: CounterOptions): Promise<void> {
    const { counters, risks } = await rehearse(plan, { ...options, signal: this.interruption() });
    if (counters) this.#reportPlannedCounters(counters);
    for (const risk of risks) this.output.printWarning(describeRisk(risk));
  }

  #reportPlannedCounters(counters: CounterReport): void {
    this.reportCounters(counters, true);
    if (counters.overLimit > 0) this.output.printInfo(ENSEMBLE_RESTORE);
  }

  /** Prints one line for each change of the plan. */
  async #printPlan({ changes, parents }: RevertPlan): Promise<void> {
    if (this.output.isJson) return;
    const style = this.output.style.stdout;
    const inverseKinds = { missing: 'extra', extra: 'missing', changed: 'changed' } as const;
    this.output.closeProgress();
    this.output.print(parents.map((parent) => style.good(`+ ${describeParent(parent)}`)));
    for await (const batch of inBatches(changes, LINES_PER_WRITE)) {
      const lines = batch.map((change) => renderDifference({ ...change, kind: inverseKinds[change.kind] }, style));
      if (!(await this.output.writeLines(...lines))) return;
    }
  }
}
