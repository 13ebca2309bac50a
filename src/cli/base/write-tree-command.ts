/** The base class of `znode import`, `cp` and `restore`, which write a tree and report the outcome. */
import { ZkdError } from '../../errors.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { CheckedWriteOptions, CounterReport, NodeAction, Risk, WriteTreeResult } from '../../znodes/index.js';
import { setExitCode } from '../exit-code.js';
import { counterWarnings, describeRaisedCounters, REUSED_NUMBERS } from '../render/counters.js';
import { describeRisk } from '../render/risks.js';
import { describeParent, describeUnfinished, listPaths } from '../render/znode.js';
import { showNodeProgress } from '../terminal/node-progress.js';
import { SessionCommand } from './session-command.js';

interface Step {
  readonly path: string;
  readonly action: NodeAction | 'removed';
}

export interface WriteTreeCommandResult extends WriteTreeResult {
  readonly dryRun: boolean;
  /** The steps that would be taken. Present only with `--dry-run`. */
  readonly plan?: readonly Step[];
  /** The files that were left out because their names start with a dot. Present only for a folder. */
  readonly skipped?: readonly string[];
}

type WriteHooks = Required<
  Pick<CheckedWriteOptions, 'dryRun' | 'signal' | 'onNode' | 'onCounter' | 'onUnfinished' | 'onRisk'>
>;
type Write = (options: WriteHooks & Pick<CheckedWriteOptions, 'onDangers'>) => Promise<WriteTreeResult>;

export abstract class WriteTreeCommand extends SessionCommand<WriteTreeCommandResult> {
  /** Writes the tree without a prompt. With `--dry-run`, shows what would be written. */
  protected async writeTree(
    step: string,
    write: Write,
    warnings: readonly Suggestion[] = [],
  ): Promise<WriteTreeCommandResult> {
    const checkedWrite: Write = (options) => write({ ...options, onDangers: (risks) => this.#announceDangers(risks) });
    const result = await this.execute({
      warnings,
      preview: () => this.#previewWrite(step, checkedWrite),
      apply: () => this.applyWrite(step, checkedWrite),
    });
    if (result.kept > 0)
      this.output.printInfo('Existing nodes that differ were not changed; use --mode overwrite to overwrite them');
    if (result.counters.lowWithSequentialChildren > 0 && !this.isDryRun) {
      this.output.printError(REUSED_NUMBERS);
      setExitCode('partial');
    }
    return result;
  }

  /** Writes the tree with a progress display, and reports the outcome. */
  protected async applyWrite(step: string, write: Write): Promise<WriteTreeCommandResult> {
    const result = await this.#track(step, write);
    for (const parent of result.parents) this.output.printInfo(`Created ${describeParent(parent)}`);
    this.#summarize(result);
    return { ...result, dryRun: false };
  }

  /** Lists the znodes that exist only in the target but are kept: ephemeral or unreadable znodes, and their parents. */
  protected reportKept({ keptEphemerals, keptParents }: WriteTreeResult): void {
    const report = (heading: string, paths: readonly string[]): void => {
      if (paths.length > 0) this.output.printInfo(`${heading}: ${listPaths(paths)}`);
    };
    report('Ephemeral or unreadable znodes are kept', keptEphemerals);
    report('Their parents are kept', keptParents);
  }

  /** Prints the sequence counters that were raised, and warns about those that stay too low. */
  protected reportCounters(counters: CounterReport, isPlan = false): void {
    const verb = isPlan ? 'Will raise' : 'Raised';
    for (const line of describeRaisedCounters(counters, this.isDryRun ? 'Would raise' : verb))
      this.output.printInfo(line);
    for (const warning of counterWarnings(counters)) this.output.printWarning(warning);
  }

  async #announceDangers(risks: readonly Risk[]): Promise<void> {
    for (const risk of risks) this.output.printWarning(describeRisk(risk));
    if (risks.length > 0) await this.changeOptions.allowCancelling?.();
  }

  async #previewWrite(step: string, write: Write): Promise<WriteTreeCommandResult> {
    const steps: Step[] = [];
    const result = await this.#track(step, write, (path, action) => {
      if (action !== 'unchanged') steps.push({ path, action });
    });
    this.output.print(result.parents.map((parent) => `created ${describeParent(parent)}`));
    for (const { path, action } of steps) this.output.print(`${action} ${path}`);
    this.#summarize(result);
    const parents = result.parents.map(({ path }): Step => ({ path, action: 'created' }));
    return { ...result, dryRun: true, plan: [...parents, ...steps] };
  }

  async #track(step: string, write: Write, onNode?: WriteHooks['onNode']): Promise<WriteTreeResult> {
    const { onProgress, done } = showNodeProgress(await this.output.progress(), step);
    let nodes = 0;
    const result = await write({
      dryRun: this.isDryRun,
      signal: this.interruption(),
      onNode: (path, action) => {
        nodes += 1;
        onProgress(nodes);
        onNode?.(path, action);
      },
      onCounter: (path, current, expected) => onProgress(nodes, `counter of ${path} at ${current} of ${expected}`),
      onRisk: (risk) => this.output.printWarning(describeRisk(risk)),
      onUnfinished: (paths) => this.output.printWarning(describeUnfinished(paths, 'Run the same command again')),
    }).catch((error: unknown) => {
      const counters = error instanceof ZkdError ? error.details['counters'] : undefined;
      if (counters) this.reportCounters(counters as CounterReport);
      throw error;
    });
    done();
    this.reportCounters(result.counters);
    return result;
  }

  #summarize(result: WriteTreeResult): void {
    const { target, created, changed, unchanged, kept, removed, leftOut, keptEphemerals, keptParents } = result;
    const counts = {
      created,
      changed,
      removed,
      unchanged,
      'kept as they were': kept,
      'ephemeral, left out': leftOut,
      'extra but kept': keptEphemerals.length + keptParents.length,
    };
    const totals = Object.entries(counts).flatMap(([label, count]) => (count > 0 ? `${count} ${label}` : []));
    const outcome = totals.length > 0 ? totals.join(', ') : 'nothing to do';
    this.output.summarize(`${target}: ${this.isDryRun ? 'dry run, ' : ''}${outcome}`);
    this.reportKept(result);
  }
}
