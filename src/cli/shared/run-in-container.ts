/** Runs a user's command in a container, attached to zkd's stdin, stdout and stderr. */
import type { ExecTarget } from '../../cluster/index.js';
import type { AttachedExec } from '../../engine/index.js';
import type { ChildReport, ChildResult } from '../child-report.js';
import type { CommandContext } from '../command-context.js';
import type { Output } from '../output/output.js';
import { chooseAttachment, runAttached, terminalSize } from '../terminal/attach.js';

export interface ContainerExecResult extends ChildResult {
  readonly container: string;
  /** Why the command could not be started; null if it was started. */
  readonly startError: string | null;
  readonly tookMs: number;
}

export interface ExecResult extends ContainerExecResult {
  readonly cluster: string;
  readonly member: number;
}

/** The command to run, with its options. */
interface ExecRequest {
  readonly command: readonly string[];
  readonly user: string | undefined;
  readonly tty: boolean | undefined;
  readonly input: boolean;
  readonly env?: Readonly<Record<string, string>>;
  readonly workingDirectory?: string;
}

interface ExecContext {
  readonly context: CommandContext;
  readonly output: Output;
  readonly childReport: ChildReport;
}

/** Waits until the command exits. `label` names the container in an error. */
export async function runInContainer(
  target: Pick<ExecTarget, 'container' | 'start'> & { readonly label: string },
  { command, user, env, workingDirectory, ...requested }: ExecRequest,
  { context, output, childReport }: ExecContext,
): Promise<ContainerExecResult> {
  const attachment = chooseAttachment(requested, context);
  const startedAt = performance.now();
  const term = context.env['TERM'];
  const start = async (): Promise<AttachedExec> => {
    const exec = await target.start({
      command,
      hasInput: attachment.hasInput,
      user,
      env,
      workingDirectory,
      ...(attachment.isTerminal && {
        terminal: terminalSize(context),
        ...(term !== undefined && { env: { TERM: term, ...env } }),
      }),
    });
    childReport.isStarted = true;
    return exec;
  };
  const { exitCode, startError } = await runAttached(start, context, attachment);
  if (startError !== null)
    output.printError(`Cannot run ${JSON.stringify(command[0])} in ${target.label}: ${startError}`);
  const tookMs = Math.round(performance.now() - startedAt);
  return { source: 'child', code: exitCode, container: target.container, startError, tookMs };
}

/** Runs the command in a member, and adopts its exit code. */
export async function runInMember(
  target: ExecTarget,
  { cluster, ...request }: ExecRequest & { readonly cluster: string },
  context: ExecContext,
): Promise<ExecResult> {
  const { member } = target;
  const { source, code, ...others } = await runInContainer({ ...target, label: `member ${member}` }, request, context);
  return context.childReport.exitAsChild({ source, code, cluster, member, ...others });
}
