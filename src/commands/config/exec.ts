import { string as stringArg } from '@oclif/core/args';
import { boolean, custom } from '@oclif/core/flags';
import { type ChildResult } from '../../cli/child-report.js';
import { childFlags } from '../../cli/flags/common/child.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { parseSignal } from '../../runtime/process/signal-number.js';
import { settleFlag } from '../../cli/flags/common/settle.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { DisposableAbortController } from '../../runtime/async/disposable-abort-controller.js';
import {
  describeLoneProfile,
  followDespiteErrors,
  parseKey,
  readConfiguration,
  runWithKeys,
  type Configuration,
  type OnChange,
  type RunListener,
  type RunWithKeysRequest,
} from '../../services/configuration/index.js';
import { rejectOnWindows } from '../../cli/native-windows.js';
import { messageOf } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { describeOtherUserProcesses } from '../../runtime/process/other-user-processes.js';
import { durationFlag } from '../../cli/flags/common/duration.js';
import { retryStartFlag } from '../../cli/flags/common/unattended.js';
import type { InferredFlags } from '@oclif/core/interfaces';
import { PREFIXES_DESCRIPTION } from '../../cli/flags/config/keys.js';

/** The JSON document that `--result` writes. */
interface ExecResult extends ChildResult {
  /** The last of the prefixes. */
  readonly prefix: string;
  /** The revision of the configuration with which the command was last started. */
  readonly revision: number;
  readonly restarts: number;
}

type ExecFlags = InferredFlags<typeof ConfigExec.flags>;

export default class ConfigExec extends SessionCommand<ExecResult> {
  static override takesChild = true;
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'denied',
    'refused',
  ];
  static override summary = 'Run a command with keys as environment variables.';
  static override usage = 'config exec PREFIX... -- COMMAND...';
  static override description = `Each key below PREFIX becomes a variable: with the prefix shop, the key shop/db.url becomes db_url. When a key changes, zkd restarts the command. zkd exits with the command's exit code.`;
  static override examples = [
    {
      description: 'Run a server with DB_URL, and restart it when a key changes',
      command: '<%= config.bin %> config exec shop --upcase -- node server.js',
    },
    {
      description: 'Run a script that must not be restarted',
      command: '<%= config.bin %> config exec shop --on-change ignore -- ./migrate.sh',
    },
    {
      description: 'Show the variables that a command would get',
      command: '<%= config.bin %> config exec shop --pristine -- env',
    },
  ];
  static override args = {
    prefix: stringArg({
      description: PREFIXES_DESCRIPTION,
      multiple: true,
      required: true,
      ignoreStdin: true,
    }),
  };
  static override baseFlags = { ...SessionCommand.baseFlags, ...childFlags };
  static override flags = {
    upcase: boolean({ env: 'ZKD_UPCASE', summary: 'Convert the variable names to upper case.' }),
    'on-change': custom<OnChange | 'ignore'>({
      env: 'ZKD_ON_CHANGE',
      helpValue: 'restart|ignore|SIGNAL',
      default: 'restart',
      parse: async (input) => (input === 'restart' || input === 'ignore' ? input : parseSignal(input)),
      summary: 'What to do when a key changes.',
    })(),
    pristine: boolean({ env: 'ZKD_PRISTINE', summary: 'Pass only the keys, not the current environment.' }),
    ...advanced({
      grace: durationFlag({
        env: 'ZKD_GRACE',
        label: 'Grace',
        summary: 'Time between SIGTERM and SIGKILL when the command is restarted.',
        default: '10s',
      }),
      ...retryStartFlag(),
      ...settleFlag,
      ...configurationRootFlag,
    }),
  };
  /** Replaces zkd's signal handling once the child command is running. It aborts only when the child has exited. */
  #running: AbortController | undefined;

  async run(): Promise<ExecResult> {
    const { args, flags } = await this.parse(ConfigExec);
    const command = this.invocation.requireChild();
    const prefixes = args.prefix.map(parseKey);
    await this.childReport.open(flags.result);
    rejectOnWindows(this.context.platform, '"zkd config exec"', 'process-tree');
    return this.sessions.retryStart(() => this.#start(flags, prefixes, command));
  }

  async #start(
    flags: ExecFlags,
    prefixes: readonly string[],
    command: RunWithKeysRequest['command'],
  ): Promise<ExecResult> {
    const { root, upcase, pristine, grace: graceMs, settle: settleMs, 'on-change': onChange } = flags;
    const prefix = prefixes.at(-1) ?? '';
    this.childReport.failureFields = { prefix };
    const open = this.sessions.createOpener();
    const warning = await describeLoneProfile(open, root, prefixes);
    if (warning !== undefined) this.output.printWarning(warning);
    const onError = (error: unknown): void =>
      this.output.printWarning(`The command keeps running unchanged: ${messageOf(error)}; retrying`);
    using finished = new DisposableAbortController();
    const signal = AbortSignal.any([this.interruption(), finished.signal]);
    const onConnection = (isConnected: boolean): void =>
      this.output.printInfo(
        isConnected ? 'Connected again' : 'The connection to ZooKeeper was lost; the command keeps running',
      );
    const configurations =
      onChange === 'ignore'
        ? this.#readOnce(flags, prefixes)
        : followDespiteErrors({ open, signal, onConnection }, { root, prefix: prefixes, settleMs }, onError);
    const { context } = this;
    const request: RunWithKeysRequest = {
      command,
      env: pristine ? {} : context.env,
      isPristine: pristine,
      hasOwnGroup: context.stdin.isTTY !== true,
      prefix: prefixes,
      upcase,
      graceMs,
      onChange: onChange === 'ignore' ? 'restart' : onChange,
    };
    const outcome = await runWithKeys(request, configurations, this.#createListener(request.onChange, finished));
    if (outcome.startError !== null)
      context.stderr.write(`Error: Cannot run ${JSON.stringify(command[0])}: ${outcome.startError}\n`);
    const { exitCode: code, revision, restarts } = outcome;
    return await this.childReport.exitAsChild({ prefix, revision, restarts, source: 'child', code });
  }

  #createListener(onChange: OnChange, finished: AbortController): RunListener {
    const action = onChange === 'restart' ? 'restarting the command' : `sending ${onChange}`;
    return {
      onStart: () => {
        this.signals.handOver();
        this.#running = finished;
        this.childReport.isStarted = true;
      },
      onOtherUser: (processes) =>
        this.output.printWarning(
          `zkd has no permission to signal ${describeOtherUserProcesses(processes)}, so it cannot stop or restart the command: run zkd as ${processes[0]?.user}`,
        ),
      onChange: () => this.output.printInfo(`The keys have changed: ${action}`),
      onError: (message) => this.output.printWarning(`The command keeps running unchanged: ${message}`),
    };
  }

  async *#readOnce(flags: ExecFlags, prefix: readonly string[]): AsyncGenerator<Configuration> {
    const configuration = await this.sessions.run(async (session, signal) => {
      const read = await readConfiguration(session, { root: flags.root, prefix, signal });
      await session.close();
      return read;
    });
    yield configuration;
  }

  /**
   * Returns the signal that aborts zkd's work. While the child command runs, signals are forwarded to it, so opening a
   * new session must not install zkd's own signal handlers again.
   */
  protected override interruption(): AbortSignal {
    return this.#running?.signal ?? super.interruption();
  }
}
