/**
 * The base class of `cluster exec` and `cluster shell`. Both run a command in a member's container, attached to zkd's
 * stdin, stdout and stderr.
 */
import type { ExecTarget } from '../../cluster/index.js';
import type { AttachedExec } from '../../engine/index.js';
import { childFlags } from '../flags/common/child.js';
import { chooseAttachment, runAttached, terminalSize } from '../terminal/attach.js';
import type { ChildResult } from '../child-report.js';
import { ClusterCommand } from './cluster-command.js';

export interface ExecResult extends ChildResult {
  readonly cluster: string;
  readonly member: number;
  readonly container: string;
  /** Why the command could not be started; null if it was started. */
  readonly startError: string | null;
  readonly tookMs: number;
}

/** The command to run, with its options. */
export interface ExecRequest {
  readonly cluster: string;
  readonly command: readonly string[];
  readonly user: string | undefined;
  readonly tty: boolean | undefined;
  readonly input: boolean;
}

export abstract class ExecCommand extends ClusterCommand<ExecResult> {
  static override baseFlags = { ...ClusterCommand.baseFlags, ...childFlags };

  /** Runs a command in a member, waits until it exits, and adopts its exit code. */
  protected async runInMember(
    target: ExecTarget,
    { cluster, command, user, tty, input }: ExecRequest,
  ): Promise<ExecResult> {
    const attachment = chooseAttachment({ tty, input }, this.context);
    const startedAt = performance.now();
    const term = this.context.env['TERM'];
    const start = async (): Promise<AttachedExec> => {
      const exec = await target.start({
        command,
        hasInput: attachment.hasInput,
        user,
        ...(attachment.isTerminal && {
          terminal: terminalSize(this.context),
          ...(term !== undefined && { env: { TERM: term } }),
        }),
      });
      this.childReport.isStarted = true;
      return exec;
    };
    const { exitCode, startError } = await runAttached(start, this.context, attachment);
    if (startError !== null) {
      this.output.printError(`Cannot run ${JSON.stringify(command[0])} in member ${target.member}: ${startError}`);
    }
    return this.childReport.exitAsChild({
      source: 'child',
      code: exitCode,
      cluster,
      member: target.member,
      container: target.container,
      startError,
      tookMs: Math.round(performance.now() - startedAt),
    });
  }
}
