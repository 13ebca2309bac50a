/**
 * The base class of every command. It parses the input, and executes planned changes. It reports anything thrown as one
 * failure with an exit code. Clients are opened at first use and are always closed.
 *
 * It also works around three problems of oclif. First, oclif takes the exit code from an error's `exitCode` with
 * `--json`, but from `oclif.exit` without it. Second, a parse error under `--json` prints the whole parser state.
 * Third, oclif parses and reorders everything after `--`.
 */
import { ExitError } from '@oclif/core/errors';
import { boolean } from '@oclif/core/flags';
import type { Input, ParserOutput } from '@oclif/core/interfaces';
import type { Engine } from '../../engine/index.js';
import { Lazy } from '../../runtime/async/lazy.js';
import { executeChange, type ChangeOptions, type ChangePlan } from '../../runtime/change.js';
import type { StepObserver } from '../../runtime/step-observer.js';
import { hasReason, ZkdError } from '../../errors.js';
import { exitNumber, type ExitCodeName } from '../../exit-codes.js';
import { restoreAccountVariables } from '../account-variables.js';
import { ChildReport } from '../child-report.js';
import { formatFailure, toFailure, unknownFlagsOf, type Failure } from '../failure.js';
import { parseBoolean } from '../../runtime/text/parse-boolean.js';
import { explainFlags } from '../flags/explained.js';
import { normalizeBooleanVariables } from '../flags/boolean.js';
import { ownExitBase } from '../flags/child.js';
import { engineChoice, type EngineFlagValues } from '../flags/engine.js';
import { readInvocation, type FlagDefinitions, type UsedVariable } from '../input/invocation.js';
import { hasJsonFlag } from '../flags/output.js';
import { describeSharedVariable, findSharedVariables } from '../flags/shared-variables.js';
import { readTarget, type CommandTarget } from '../flags/target.js';
import type { FailedCommand } from '../hints/table.js';
import { withRaisedLimit } from '../probe-limit.js';
import { rejectSettingsFile } from '../settings-file-guard.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { removeCarriageReturns } from '../flags/topic-variables.js';
import type { CommandContext } from '../command-context.js';
import { asMessage } from '../terminal/style.js';
import { widthOf } from '../terminal/terminal.js';
import { TargetCommand } from './target-command.js';
import type { ActionContext } from '../../action-context.js';

type Values = Record<string, unknown>;

/** `Result` is the type of the command's JSON document: `--json` prints what `run()` returns. */
export abstract class ZkdCommand<Result extends object> extends TargetCommand {
  static override enableJsonFlag = true;
  static override baseFlags = {
    quiet: boolean({ char: 'q', env: 'ZKD_QUIET', summary: 'Print only errors on stderr.', helpGroup: 'GLOBAL' }),
    'no-color': boolean({ summary: 'Turn off colours and animation, like NO_COLOR=1.', helpGroup: 'GLOBAL' }),
  };
  /** The exit codes that this command can return, besides those that all commands share. The help text lists them. */
  static exits: readonly ExitCodeName[] = [];
  /** Whether the command runs another command, which follows `--`. Otherwise `--` is a usage error. */
  static takesChild = false;
  /**
   * Whether the command makes changes. If this is a list of flags or arguments, the command makes changes only when one
   * of them is set.
   */
  static changes: boolean | readonly string[] = false;

  protected readonly childReport = new ChildReport();

  /** The parsed flags and arguments. */
  protected input: Values = {};
  #sharedVariables: readonly UsedVariable[] = [];
  #hasFailed = false;
  readonly #engine = new Lazy<Engine>();

  abstract override run(): Promise<Result>;

  /** Runs the command as a line of `znode shell`. Like any command, it leaves its exit code in `process.exitCode`. */
  async runInShell(context: CommandContext): Promise<void> {
    this.context = context;
    await this._run();
  }

  override async init(): Promise<void> {
    restoreAccountVariables();
    const { env, shell } = this.context;
    if (!shell) removeCarriageReturns(env);
    const separatorIndex = this.argv.indexOf('--');
    const child = separatorIndex === -1 ? undefined : this.argv.slice(separatorIndex + 1);
    if (child) this.argv = this.argv.slice(0, separatorIndex);
    this.invocation = await readInvocation(this.argv, {
      command: this.commandName,
      flags: this.definedFlags,
      env,
      child,
    });
    await this.openOutput();
    normalizeBooleanVariables(this.invocation.flags, env);
    if (child && !(this.ctor as typeof ZkdCommand).takesChild) {
      throw new ZkdError('usage', `"--" cannot be used here: "zkd ${this.commandName}" does not run another command`, {
        suggestions: [cmd`zkd ${this.commandName.split(' ')} --help`],
      });
    }
    // oclif only checks whether the process's own command is deprecated, which takes as long as a read in the shell.
    if (!shell) await super.init();
  }

  protected override async parse<F extends Values, B extends Values, A extends Values>(
    options: Input<F, B, A>,
    argv: string[] = this.argv,
  ): Promise<ParserOutput<F, B, A>> {
    const { invocation } = this;
    const { shell } = this.context;
    const { args = {}, strict, enableJsonFlag } = options;
    const input = {
      args: shell ? shell.adaptArguments({ ...args }, invocation) : args,
      flags: invocation.flags,
      strict,
      enableJsonFlag,
    };
    const parsed = await this.#parseInput(input as unknown as Input<F, B, A>, argv);
    if (shell) {
      Object.assign(parsed.flags, shell.target.flags);
      this.setTarget(mergeTargets(shell.target.forSuggestions, readTarget(invocation)));
      this.setTargetName(shell.target.name);
    } else {
      this.setTarget(readTarget(invocation));
    }
    this.input = { ...parsed.args, ...parsed.flags };
    this.#sharedVariables = findSharedVariables(invocation.variables, parsed);
    if (!shell) this.#raiseProbeLimit(parsed.metadata.flags['timeout']?.setFromDefault === true);
    if (this.isChanging) await this.#checkVariables();
    for (const { text, isWarning } of explainFlags({ ...this.ctor.flags }, parsed.flags)) {
      if (isWarning) this.printWarning(text);
      else this.printInfo(text);
    }
    return parsed;
  }

  /**
   * Runs oclif's parser, and reports an unknown flag in preference to an invalid path. oclif treats the value of an
   * unknown flag as the path argument, and rejects that before it reports the flag.
   */
  async #parseInput<F extends Values, B extends Values, A extends Values>(
    input: Input<F, B, A>,
    argv: string[],
  ): Promise<ParserOutput<F, B, A>> {
    try {
      return await super.parse(input, argv);
    } catch (error) {
      if (!hasReason(error, 'invalid-path')) throw error;
      const withoutArguments = { ...input, args: {}, strict: false };
      const flagError = await super.parse(withoutArguments, argv).catch((parseError: unknown) => parseError);
      throw unknownFlagsOf(flagError).length > 0 ? flagError : error;
    }
  }

  /**
   * Raises the time limit of `context.queryServer` to an explicit `--timeout`. All probes of the command use that
   * function.
   */
  #raiseProbeLimit(isDefault: boolean): void {
    const { timeout } = this.input;
    if (isDefault || typeof timeout !== 'number') return;
    this.context = { ...this.context, queryServer: withRaisedLimit(this.context.queryServer, timeout) };
  }

  /** Rejects or reports environment variables that the user may have set for another command. */
  async #checkVariables(): Promise<void> {
    const file = this.#sharedVariables.find(({ name }) => name === 'ZKD_FILE');
    if (file && this.invocation.topic !== 'cluster') await rejectSettingsFile(file.value, this.invocation.topic);
    for (const variable of this.#sharedVariables)
      this.printInfo(describeSharedVariable(variable, this.invocation.topic));
    const isDryRunSet = parseBoolean(this.context.env['ZKD_DRY_RUN'] ?? '') === true;
    if (isDryRunSet && !('dry-run' in this.input))
      this.printWarning(`ZKD_DRY_RUN has no effect on "zkd ${this.commandName}": this is not a dry run`);
  }

  /** Whether this flag was set by an environment variable that the commands of several topics read. */
  protected isFromSharedVariable(flag: string): boolean {
    return this.#sharedVariables.some((variable) => variable.flag === flag);
  }

  /** The definitions of all flags. A line of `znode shell` has none for the target, which the shell has selected. */
  protected get definedFlags(): FlagDefinitions {
    const baseFlags = this.context.shell ? ZkdCommand.baseFlags : this.ctor.baseFlags;
    return { ...baseFlags, ...this.ctor.flags };
  }

  /** Whether to print JSON. `--json` counts only before `--`, and is ignored once a child process is using stdout. */
  override jsonEnabled(): boolean {
    return !this.childReport.isStarted && hasJsonFlag(this.argv);
  }

  /**
   * Whether the command exits with the exit code of a child process. If so, users need a way to tell that code from
   * zkd's own exit codes.
   */
  protected get exitsAsChild(): boolean {
    return this.invocation.accepts('own-exit-base');
  }

  protected get isChanging(): boolean {
    const { changes } = this.ctor as typeof ZkdCommand;
    return typeof changes === 'boolean' ? changes : changes.some((name) => Boolean(this.input[name]));
  }

  protected get isDryRun(): boolean {
    return this.isChanging && this.input['dry-run'] === true;
  }

  /** The options for modules that call `executeChange` themselves. */
  protected get changeOptions(): ChangeOptions {
    const yes = this.input['yes'] === true;
    return { dryRun: this.isDryRun, yes, confirm: this.confirm, show: (steps) => this.print(steps) };
  }

  /** Shows, confirms and applies a plan. With `--dry-run`, only shows it. */
  protected execute<Outcome>(plan: ChangePlan<Outcome>): Promise<Outcome> {
    return executeChange(plan, this.changeOptions);
  }

  /** Sets a non-zero exit code for a command that still has a result, such as `negative` for the answer "no". */
  protected setExitCode(code: ExitCodeName): void {
    process.exitCode = exitNumber(code);
  }

  /**
   * Returns the engine that the flags select, which is opened only once. Flags for which `isExplicit` is true
   * override environment variables.
   */
  protected async engine(flags: EngineFlagValues, isExplicit = this.invocation.isExplicit): Promise<Engine> {
    const { timeout: managerTimeoutMs } = flags;
    const choice = {
      ...engineChoice(flags, isExplicit),
      ...(managerTimeoutMs === undefined ? {} : { managerTimeoutMs }),
    };
    return this.#engine.get(() => this.context.openEngine(choice));
  }

  /** Returns the observer for modules that report their progress. */
  protected async observer(): Promise<StepObserver> {
    const progress = await this.progress();
    return {
      start: (step, summary) => progress.start(step, summary),
      end: (step, outcome, note) => progress.end(step, outcome, note),
      update: (step, note) => progress.update(step, note),
      warn: (text, urgency) => (urgency ? this.printUrgentWarning(text) : this.printWarning(text)),
    };
  }

  /** Opens the engine and the progress display, and starts to handle signals. */
  protected async actionContext(flags: EngineFlagValues): Promise<ActionContext> {
    const signal = this.interruption();
    const [engine, observer] = await Promise.all([this.engine(flags), this.observer()]);
    return { engine, probe: this.context.queryServer, observer, signal };
  }

  override async catch(error: Error): Promise<void> {
    if (error instanceof ExitError) throw error;
    // Without this, oclif prints a warning for developers on stderr if NODE_ENV is set to anything but `production`.
    this.parsed = true;
    this.#hasFailed = true;
    this.closeProgress();
    const unrendered = await this.#toFailure(error);
    const exitCodeBase = this.exitsAsChild ? ownExitBase(this.argv, this.context.env) : 0;
    const exitCode = exitCodeBase + unrendered.exitCode;
    if (this.isDryRun) this.keepDryRunInSuggestions();
    const rendered: Failure = { ...unrendered, exitCode, suggestions: this.renderSuggestions(unrendered.suggestions) };
    const { stderr, shell } = this.context;
    const failure = shell?.adaptFailure(rendered) ?? rendered;
    if (this.jsonEnabled()) this.logJson({ error: failure });
    else if (!this.isNormalInterruption(error))
      stderr.write(`${formatFailure(failure, error, this.style.stderr, widthOf(stderr))}\n`);
    if (this.context.env['ZKD_DEBUG'] && error.stack) stderr.write(`${asMessage(error.stack)}\n`);
    process.exitCode = exitCode;
    if (this.exitsAsChild) await this.reportFailure(failure);
  }

  /** Converts an error into a failure with hints. The hint modules load only for the errors that they can explain. */
  async #toFailure(error: Error): Promise<Failure<Suggestion>> {
    const name = this.commandName;
    const flags = Object.keys({ ...this.ctor.flags, ...this.ctor.baseFlags, json: true });
    const failure = toFailure(error, name, flags);
    if (failure.code !== 'usage' && failure.code !== 'not-found') return failure;
    const explained = await this.#explainMissingEnsemble(error, { name, flags });
    if (failure.code === 'not-found') return toFailure(explained, name, flags);
    const { findHints } = await import('../hints/usage-error.js');
    return toFailure(explained, name, flags, findHints(error, { name, flags }, this.argv));
  }

  async #explainMissingEnsemble(error: Error, command: FailedCommand): Promise<Error> {
    if (!(error instanceof ZkdError) || !('cluster' in error.details)) return error;
    const engine = await this.#engine.peek();
    if (!engine) return error;
    const { explainContainerName } = await import('../hints/member-container.js');
    const { explainCopiedVolumes } = await import('../hints/copied-volumes.js');
    return explainCopiedVolumes(await explainContainerName(error, command, engine), engine);
  }

  protected async reportFailure(failure: Failure): Promise<void> {
    await this.childReport.writeFailure(failure);
    this.context.stderr.write(`zkd: exit code ${failure.exitCode} is zkd's own, not the command's\n`);
  }

  override async finally(): Promise<void> {
    await this.childReport.close();
    this.closeProgress();
    if (this.isDryRun && !this.#hasFailed) this.reportDryRun();
    this.releaseSignals();
    const engine = await this.#engine.peek();
    await engine?.close();
    this.abandonUnreadOutput();
  }
}

function mergeTargets(first: CommandTarget, second: CommandTarget): CommandTarget {
  const explicit = { ...first.explicit, ...second.explicit };
  return { ...first, explicit, implied: { ...first.implied, ...second.implied } };
}
