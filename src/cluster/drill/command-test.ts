/** Decides when the fault starts for the user's command, and whether the scenario has tested that command. */
import { ZkdError } from '../../errors.js';
import { pause } from '../../runtime/async/pause.js';
import { retryUntil } from '../../runtime/async/retry-until.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import type { FaultContext } from '../faults/targets.js';
import type { ApplicationMonitor } from './application-monitor.js';
import type { Scenario } from './scenarios.js';
import type { RunningCommand } from './tested-command.js';
import { ignoreError } from '../../runtime/ignore-error.js';

interface TestOptions {
  readonly scenario: Scenario;
  /** The name of the program, for error messages. */
  readonly program: string;
  readonly timeoutMs: number;
  /** Whether the command reports that it is ready, instead of zkd waiting for its session. */
  readonly waitsForReady: boolean;
}

export interface CommandOutcome {
  readonly exitCode: number | null;
  readonly causes: readonly string[];
}

const POLL_INTERVAL_MS = 200;
/** After this time, zkd explains what it is waiting for. */
const HINT_DELAY_MS = 30_000;
/** How long a client with short sessions may take to resume after an outage. */
const RESUME_TIMEOUT_MS = 10_000;

const NOTHING_TESTED = 'nothing was tested';

/** Returns the cause of a scenario's failure which says that the fault has not tested the command, if there is one. */
export const findUntestedCause = (causes: readonly string[]): string | undefined =>
  causes.find((cause) => cause.startsWith(NOTHING_TESTED));

export class CommandTest {
  readonly application: ApplicationMonitor;
  readonly #command: RunningCommand;
  readonly #options: TestOptions;
  readonly #context: Pick<FaultContext, 'signal' | 'observer'>;
  #hasTimedOut = false;
  #hasExitedBeforeFault = false;

  constructor(
    command: RunningCommand,
    application: ApplicationMonitor,
    options: TestOptions,
    context: Pick<FaultContext, 'signal' | 'observer'>,
  ) {
    this.#command = command;
    this.application = application;
    this.#options = options;
    this.#context = context;
  }

  /**
   * Waits until the fault may start. Returns a failed outcome if the fault must not start. Rejects with `usage` if the
   * command cannot be run.
   */
  async waitForStart(): Promise<CommandOutcome | undefined> {
    const { timeoutMs, waitsForReady, program } = this.#options;
    const hint = setTimeout(() => this.#explainWait(), HINT_DELAY_MS);
    const options = { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal: this.#context.signal };
    const isReady = await retryUntil(() => this.#pollReadiness(), options).finally(() => clearTimeout(hint));
    this.#hasTimedOut = isReady === undefined;
    const exit = this.#command.getEnd();
    if (exit?.startError) throw new ZkdError('usage', `Cannot run ${JSON.stringify(program)}: ${exit.startError}`);
    // Without --wait-ready, the fault starts even if no session was seen. The command may have started a program that
    // connects later, or may use a program that is already connected.
    if (isReady || !waitsForReady) return undefined;
    const cause = exit
      ? `the command exited with code ${exit.exitCode} before it created $ZKD_DRILL_READY`
      : `the command did not create $ZKD_DRILL_READY within ${formatDurationMs(timeoutMs)} (--timeout)`;
    return { exitCode: exit?.exitCode ?? null, causes: [`${cause}, so the fault was not started`] };
  }

  async recordStartOfFault(): Promise<void> {
    await this.application.recordStartOfFault();
    this.#hasExitedBeforeFault = this.#command.getEnd() !== undefined;
  }

  /** Polls for a new session until `hold` resolves. `skipped` are the members that cannot respond. */
  async watchDuring(hold: Promise<void>, skipped: readonly number[]): Promise<void> {
    const holdEnded = new AbortController();
    const { signal } = holdEnded;
    const watch = async (): Promise<void> => {
      while (!signal.aborted && this.application.presence !== 'new') {
        await this.application.pollDuringFault({ skipped, signal });
        await pause(POLL_INTERVAL_MS, signal);
      }
    };
    const watching = watch().catch(
      ignoreError('The end of the fault aborts the last poll', { only: () => signal.aborted }),
    );
    await Promise.all([hold.finally(() => holdEnded.abort()), watching]);
  }

  /** Signals to the command that the ensemble is healed, and waits until it exits. The writers must have stopped. */
  async finish(): Promise<CommandOutcome> {
    const { timeoutMs } = this.#options;
    const untested = await this.#explainUntested();
    const causes = untested === undefined ? [] : [untested];
    if (untested === undefined && this.#command.getEnd()?.exitCode === 0)
      this.#warn('The command exited before the ensemble had recovered');
    const exitCode = await this.#command.finish(timeoutMs);
    if (exitCode === null) causes.push(`the command did not exit within ${formatDurationMs(timeoutMs)}`);
    else if (exitCode !== 0) causes.push(`the command exited with code ${exitCode}`);
    return { exitCode, causes };
  }

  /** Returns false if the command has ended without being ready, and undefined while it may still become ready. */
  async #pollReadiness(): Promise<boolean | undefined> {
    // This is read first, so that a command that becomes ready and then exits counts as ready.
    const hasExited = this.#command.getEnd() !== undefined;
    const hasSession = await this.application.pollBeforeFault();
    const isReady = this.#options.waitsForReady ? this.#command.isReady() : hasSession;
    if (isReady) return true;
    return hasExited ? false : undefined;
  }

  #explainWait(): void {
    const { timeoutMs, waitsForReady } = this.#options;
    const goal = waitsForReady ? 'create $ZKD_DRILL_READY' : 'open a session';
    const advice = this.#adviseWaitReady();
    this.#warn(`Still waiting for the command to ${goal}, for up to ${formatDurationMs(timeoutMs)}${advice}`);
  }

  #adviseWaitReady(): string {
    if (this.#options.waitsForReady || !this.application.hasOldSessions) return '';
    return '. If it tests an application that is already connected, use --wait-ready';
  }

  /** Returns why the fault has not tested the command, or undefined if it has. */
  async #explainUntested(): Promise<string | undefined> {
    const { presence } = this.application;
    const { timeoutMs, waitsForReady } = this.#options;
    if (presence === 'new') return undefined;
    if (await this.#resumesAfterOutage()) {
      this.#warn('No session was seen during the outage, but a client opened short sessions before and after it');
      return undefined;
    }
    if (presence === 'old') {
      if (!waitsForReady)
        this.#warn('Only sessions older than the command existed during the fault, and they may be unrelated to it');
      return undefined;
    }
    if (this.#hasExitedBeforeFault)
      return `${NOTHING_TESTED}: the command exited before the fault and left no session. It must keep running until $ZKD_DRILL_HEALED exists`;
    const reason =
      this.#hasTimedOut && !this.application.hasConnected
        ? `The command did not open one within ${formatDurationMs(timeoutMs)} (--timeout)`
        : 'The command must stay connected until $ZKD_DRILL_HEALED exists';
    return `${NOTHING_TESTED}: no application session existed during the fault. ${reason}`;
  }

  /**
   * Returns whether a client opens short sessions again after the outage. Such a client could not open any session
   * while the ensemble had no leader.
   */
  async #resumesAfterOutage(): Promise<boolean> {
    const { scenario } = this.#options;
    const causesOutage = scenario.kind !== 'expire' && scenario.target !== 'follower';
    if (!causesOutage || !this.application.hasConnected || this.#hasExitedBeforeFault) return false;
    await this.application.restartCount();
    const poll = async (): Promise<boolean | undefined> => {
      if (await this.application.pollAfterFault()) return true;
      return this.#command.getEnd() ? false : undefined;
    };
    const options = { timeoutMs: RESUME_TIMEOUT_MS, intervalMs: POLL_INTERVAL_MS, signal: this.#context.signal };
    return (await retryUntil(poll, options)) ?? false;
  }

  #warn(text: string): void {
    this.#context.observer.warn(text);
  }
}
