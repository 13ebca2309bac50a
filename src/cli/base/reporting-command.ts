/**
 * The part of every command that faces the terminal. It reads the command line, creates the output, prints the JSON
 * document, and reports anything thrown as one failure with an exit code.
 *
 * It works around three problems of oclif. First, oclif takes the exit code from an error's `exitCode` with `--json`,
 * but from `oclif.exit` without it. Second, a parse error under `--json` prints the whole parser state. Third, oclif
 * parses and reorders everything after `--`.
 */
import { Command } from '@oclif/core/command';
import { ExitError } from '@oclif/core/errors';
import { ZkdError } from '../../errors.js';
import { firstErrorOf } from '../../runtime/async/clean-up.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { maskDocument } from '../../runtime/text/credentials.js';
import { formatJson } from '../../runtime/text/encode-text.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { ChildReport } from '../child-report.js';
import { contextOf, type CommandContext } from '../command-context.js';
import { formatStack, type Failure } from '../failure.js';
import { ownExitBase } from '../flags/common/child.js';
import { hasJsonFlag } from '../flags/common/output.js';
import { hasEnsembleArgument } from '../flags/target/names.js';
import { restoreAccountVariables } from '../input/account-variables.js';
import { normalizeBooleanVariables } from '../input/boolean-variables.js';
import { removeCarriageReturns } from '../input/carriage-returns.js';
import { readInvocation, type FlagDefinitions, type Invocation } from '../input/invocation.js';
import { findRawValue } from '../input/raw-value.js';
import { Output } from '../output/output.js';
import type { CompiledTemplate } from '../output/template/compile.js';
import { asLine } from '../terminal/style.js';
import { Signals } from './signals.js';

export abstract class ReportingCommand extends Command {
  /** Whether the command runs another command, which follows `--`. */
  static takesChild = false;
  /** Whether the last argument is free text, which may follow `--`. In all other commands, `--` is a usage error. */
  static takesText = false;

  protected context: CommandContext = contextOf(this.config);
  protected invocation!: Invocation;
  protected output!: Output;
  protected signals!: Signals;
  protected readonly childReport = new ChildReport();
  /**
   * Whether the command writes its JSON documents itself, one per line. Then the return value of `run()` is not
   * printed, and a failure is also one line.
   */
  protected isStream = false;
  /**
   * Whether a signal is the normal way to stop the command. If so, an interrupted command prints no error, but still
   * exits with the signal's exit code.
   */
  protected runsUntilInterrupted = false;
  #hasFailed = false;
  #hasReportedError = false;
  /** The definition of `--format`, if the command line has a template. */
  #templateFlag: FlagDefinitions | undefined;
  #template: CompiledTemplate | undefined;

  protected abstract get definedFlags(): FlagDefinitions;

  protected abstract get isDryRun(): boolean;

  /** Converts an error to a failure, with the suggestions that fit this command. */
  protected abstract toFailure(error: Error): Promise<Failure<Suggestion>>;

  /** Runs the command as a line of `znode shell`. Like any command, it leaves its exit code in `process.exitCode`. */
  async runInShell(context: CommandContext): Promise<void> {
    this.context = context;
    await this._run();
  }

  /** Prints the result with the template, at the point where oclif prints it for `--json`. */
  protected override async _run<Result>(): Promise<Result> {
    // oclif calls `finally` after `catch`, and would let its error replace the reported one.
    const isAfterReport = (): boolean => this.#hasReportedError;
    const result = await super
      ._run<Result>()
      .catch(ignoreError('An earlier error has been reported', { only: isAfterReport, fallback: undefined as Result }));
    if (!this.#template || !result) return result;
    const chunks = this.#template.render(result, this.output.layout, this.output.templateRows);
    await this.output.writeChunks(chunks).catch((error: unknown) => this.catch(error as Error));
    return result;
  }

  override async init(): Promise<void> {
    restoreAccountVariables();
    const { env, shell } = this.context;
    if (!shell) removeCarriageReturns(env);
    this.invocation = await this.#readCommandLine();
    const { command, child } = this.invocation;
    this.signals = new Signals(shell?.interruption);
    this.output = new Output({
      context: this.context,
      invocation: this.invocation,
      isJson: () => this.jsonEnabled(),
      hasTemplate: this.#templateFlag !== undefined,
      getSignal: () => this.signals.current,
      getUserInput: () => this.#userInput,
    });
    this.output.suggestions.isForShell = shell !== undefined;
    await this.output.loadStyles();
    normalizeBooleanVariables(this.invocation.flags, env);
    const { takesChild, takesText } = this.ctor as typeof ReportingCommand;
    await this.#rejectGarbledArguments(takesText);
    if (child && !takesChild && !takesText) {
      throw new ZkdError('usage', `"--" cannot be used here: "zkd ${command}" does not run another command`, {
        suggestions: [cmd`zkd ${command.split(' ')} --help`],
      });
    }
    // oclif only checks whether the process's own command is deprecated, which takes as long as a read in the shell.
    if (!shell) await super.init();
  }

  async #rejectGarbledArguments(takesText: boolean): Promise<void> {
    const isGarbled = (word: string): boolean => word.includes('\uFFFD');
    const isInChild = this.invocation.child?.some(isGarbled) ?? false;
    if (!isInChild && !this.argv.some(isGarbled)) return;
    const { rejectGarbledArgument } = await import('../input/garbled-arguments.js');
    rejectGarbledArgument({ takesText, isInChild, shell: this.context.shell });
  }

  /** Reduces `argv` to the words before `--`, and replaces the aliases among them. */
  async #readCommandLine(): Promise<Invocation> {
    const { env, shell } = this.context;
    const separatorIndex = this.argv.indexOf('--');
    const child = separatorIndex === -1 ? undefined : this.argv.slice(separatorIndex + 1);
    if (child) this.argv = this.argv.slice(0, separatorIndex);
    const command = (this.id ?? '').replaceAll(':', ' ');
    const mayHaveTemplate = !shell && this.argv.some((word) => word.includes('{{'));
    if (mayHaveTemplate) this.#templateFlag = await this.#findTemplateFlag(command);
    const line = { command, flags: { ...this.definedFlags, ...this.#templateFlag }, env, child };
    const invocation = await readInvocation(this.argv, line);
    // The name of an ensemble has no colon, dot or slash, unlike an address, an image or a file.
    const hasOtherName = hasEnsembleArgument(command) && invocation.rawArguments.some((word) => /[:./]/.test(word));
    const mayHaveAliases = hasOtherName || invocation.hasUnknownWords(Object.keys(this.ctor.args).length);
    // The shell has its own translation, which follows zkCli.sh.
    if (shell || !mayHaveAliases) return invocation;
    const { resolveFlagAliases } = await import('../hints/flag-aliases.js');
    const resolved = resolveFlagAliases(this.argv, invocation);
    this.argv = resolved.argv;
    return readInvocation(this.argv, { ...line, child: resolved.child });
  }

  async #findTemplateFlag(name: string): Promise<FlagDefinitions | undefined> {
    const { passesTemplate, templateFlag } = await import('../output/template/flag.js');
    const flags = this.definedFlags;
    return passesTemplate({ name, flags: Object.keys(flags) }, this.argv, flags) ? templateFlag : undefined;
  }

  /** The top-level fields that the template uses, if the command line has one. */
  protected get templateFields(): readonly string[] {
    return this.#template?.fields ?? [];
  }

  /** Checks the template, if the command line has one. Returns the boolean flags that its fields require. */
  protected async prepareTemplate(isChanging: boolean): Promise<readonly string[]> {
    if (!this.#templateFlag) return [];
    const { compileTemplate } = await import('../output/template/compile.js');
    const { invocation, isStream } = this;
    const text = invocation.explicitValueOf('format') ?? '';
    this.#template = compileTemplate(text, { command: invocation.command, isChanging, isStream });
    return this.#template.requiredFlags;
  }

  /** Whether to print JSON. `--json` counts only before `--`, and is ignored once a child process is using stdout. */
  override jsonEnabled(): boolean {
    return !this.childReport.isStarted && hasJsonFlag(this.argv);
  }

  override logJson(document: object | undefined): void {
    if (document === undefined) return;
    const isOneLine = this.isStream || this.context.shell !== undefined;
    this.context.stdout.write(`${formatJson(document, isOneLine ? undefined : 2)}\n`);
  }

  override toSuccessJson(result: unknown): unknown {
    return this.isStream || this.output.hasWrittenResult ? undefined : result;
  }

  /**
   * Whether the command exits with the exit code of a child process. If so, users need a way to tell that code from
   * zkd's own exit codes.
   */
  protected get exitsAsChild(): boolean {
    return this.invocation.accepts('own-exit-base');
  }

  /**
   * Returns a signal that aborts at the first SIGINT, SIGTERM or SIGHUP. If a second of these arrives, the process
   * exits at once.
   */
  protected interruption(): AbortSignal {
    return this.signals.listen().signal;
  }

  override async catch(error: Error): Promise<void> {
    await this.handleError(firstErrorOf(error) as Error);
    this.#hasReportedError = true;
  }

  /** Prints the error as a failure, and sets the exit code. */
  protected async handleError(error: Error): Promise<void> {
    if (error instanceof ExitError) throw error;
    // Without this, oclif prints a warning for developers on stderr if NODE_ENV is set to anything but `production`.
    this.parsed = true;
    this.#hasFailed = true;
    this.output.closeProgress();
    const unrendered = await this.toFailure(error);
    const exitCode = this.exitCodeOf(unrendered);
    if (this.isDryRun) this.output.suggestions.keepDryRunOf(this.invocation.command);
    const suggestions = this.output.suggestions.render(unrendered.suggestions);
    const line = this.context.shell?.line.number;
    const details = { ...unrendered.details, ...(line !== undefined && { line }) };
    const failure: Failure = maskDocument({ ...unrendered, exitCode, suggestions, details }, this.#userInput);
    const isNormalEnd = this.isNormalEnd(error);
    if (this.jsonEnabled()) this.logJson({ error: failure });
    if (!isNormalEnd) this.output.printFailure(failure, error);
    if (this.context.env['ZKD_DEBUG']) this.context.stderr.write(`${formatStack(failure, error)}\n`);
    process.exitCode = exitCode;
    await this.replaceOldReport(failure);
    if (this.exitsAsChild) await this.reportFailure(failure, isNormalEnd);
  }

  /** Keeps the command's report file from showing an earlier run after a failure. The flags may be unparsed. */
  protected async replaceOldReport(_failure: Failure): Promise<void> {
    if (!this.invocation.accepts('result')) return;
    await this.childReport.openIfOutdated(findRawValue(this.argv, 'result') ?? this.context.env['ZKD_RESULT']);
  }

  override async finally(): Promise<void> {
    await this.childReport.close();
    this.output.closeProgress();
    if (this.isDryRun && !this.#hasFailed) this.output.reportDryRun();
    this.signals.release();
  }

  /** Returns the code with which the command exits after this failure. */
  protected exitCodeOf({ exitCode }: Failure<Suggestion>): number {
    const base = this.invocation.accepts('own-exit-base') ? ownExitBase(this.argv, this.context.env) : 0;
    return base + exitCode;
  }

  /** The words that the user has entered. An error must not repeat the credentials among them. */
  get #userInput(): string[] {
    const { command, child = [], variables } = this.invocation;
    const assignments = variables.map(({ name, value }) => `${name}=${value}`);
    return [...assignments, this.context.shell?.line.text ?? '', command, ...this.argv, ...child];
  }

  /** Whether the user has asked for this outcome. It then keeps its exit code, but is not printed as an error. */
  protected isNormalEnd(error: Error): boolean {
    return this.runsUntilInterrupted && error === this.signals.current?.reason;
  }

  /** Writes the `--result` file and the last line, whose prefix tells scripts that the exit code is zkd's own. */
  protected async reportFailure(failure: Failure, isNormalEnd: boolean): Promise<void> {
    await this.childReport.writeFailure(failure);
    if (failure.exitCode === 0) return;
    const text = isNormalEnd ? failure.message : `exit code ${failure.exitCode} is zkd's own, not the command's`;
    this.context.stderr.write(`zkd: ${asLine(text)}\n`);
  }
}
