/**
 * The base class of commands that wait for a lock, run a child command while they hold the lock, and exit with the
 * child's exit code.
 */
import { hasReason, ZkdError } from '../../errors.js';
import {
  lockReportFields,
  lockLostError,
  type HolderContext,
  type LockGrant,
  type RunOutcome,
} from '../../services/recipes/index.js';
import { findProcessTableError } from '../../runtime/process/process-table.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { type ChildResult } from '../child-report.js';
import type { Failure } from '../failure.js';
import { rejectOnWindows } from '../native-windows.js';
import { createHolder } from './holder.js';
import { SessionCommand } from './session-command.js';

/** The document that `--result` writes. */
export interface HoldResult extends ChildResult {
  readonly path: string;
  readonly node: string;
  readonly acquiredMs: number;
  readonly heldMs: number;
  /** The fencing token. */
  readonly token: string;
  readonly reason: 'ended' | 'revoked';
}

export abstract class HoldCommand<Result extends object> extends SessionCommand<Result> {
  readonly #holders: HolderContext[] = [];
  #skipsIfHeld = false;
  #hasConflict = false;
  protected override runsUntilInterrupted = true;
  /** The exit code if another holder has the lock. With 0, neither the wait nor the skipped run is reported. */
  protected conflictExitCode: number | undefined;

  /** `waitMs` limits the wait in the queue, or is null if there is no limit. */
  protected holder(waitMs: number | null): HolderContext {
    this.#skipsIfHeld = this.exitsAsChild && waitMs === 0;
    const { context, sessions, signals, output, childReport } = this;
    const holder = createHolder({
      context,
      sessions,
      signals,
      output,
      childReport,
      interruption: () => this.interruption(),
      isSilent: this.conflictExitCode === 0,
      onWait: () => this.#explainTimeout(waitMs),
      onConflict: () => {
        this.#hasConflict = true;
      },
    });
    this.#holders.push(holder);
    return holder;
  }

  /** Users of other tools expect `--timeout` to limit the wait for the leadership, as it does for a lock. */
  #explainTimeout(waitMs: number | null): void {
    if (!this.invocation.isExplicit('timeout') || waitMs !== null) return;
    this.output.printInfo('--timeout limits only the wait for ZooKeeper. To limit the wait in the queue, use --wait');
  }

  /** Throws `refused` if zkd would be unable to stop the command's processes after losing the lock. */
  protected checkCanStopWork(feature: string, { runsCommand }: { readonly runsCommand: boolean }): void {
    rejectOnWindows(this.context.platform, feature, 'process-tree');
    const error = runsCommand ? findProcessTableError() : null;
    if (error === null) return;
    const cause = `zkd cannot list processes (there is no /proc, and ${error})`;
    // The child command gets its own process group only if stdin is not a terminal.
    if (this.context.stdin.isTTY === true) {
      throw new ZkdError('refused', `${cause}, so it would be unable to stop the processes that the command starts`, {
        suggestions: ['Run the same command with </dev/null, so that zkd can stop its process group'],
        details: { override: null },
      });
    }
    this.output.printWarning(`${cause}, so it can stop only the command's process group`);
  }

  /** Adopts the child command's exit code. Rejects with `lost` if the child was stopped because the lock was lost. */
  protected async finishRun(
    topic: 'lock' | 'leader',
    { acquired }: LockGrant,
    outcome: RunOutcome,
  ): Promise<HoldResult> {
    // If there is no fencing token, the child command was never started.
    if (outcome.loss !== null)
      throw lockLostError(topic, acquired, outcome.loss, outcome.token === null ? undefined : outcome);
    const reason = outcome.wasRevoked ? 'revoked' : 'ended';
    return this.childReport.exitAsChild({
      ...lockReportFields(acquired),
      heldMs: outcome.heldMs,
      token: outcome.token,
      source: 'child',
      code: outcome.exitCode,
      reason,
    });
  }

  protected override exitCodeOf(failure: Failure<Suggestion>): number {
    const isConflict = this.#hasConflict && failure.code === 'timeout';
    const chosenCode = isConflict ? this.conflictExitCode : undefined;
    return chosenCode ?? super.exitCodeOf(failure);
  }

  protected override isNormalEnd(error: Error): boolean {
    if (this.#hasConflict && this.conflictExitCode === 0) return true;
    return super.isNormalEnd(error) || (this.#skipsIfHeld && hasReason(error, 'held'));
  }

  protected override reportFailure(failure: Failure, isNormalEnd: boolean): Promise<void> {
    this.childReport.failureFields = { ...this.childReport.failureFields, reason: failure.code };
    return super.reportFailure(failure, isNormalEnd);
  }

  override async finally(): Promise<void> {
    await super.finally();
    for (const holder of this.#holders) holder.closeWatchdogs();
  }
}
