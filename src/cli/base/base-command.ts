/**
 * The base class of every command. It parses the input, keeps the target, and runs the plan of a change. Anything
 * thrown becomes one failure with its exit code. Clients open at first use and are always closed.
 *
 * It also works around oclif: with `--json` oclif respects only the `exitCode` of an error, and without it only
 * `oclif.exit`; a parse error under `--json` prints the whole parser state; everything after `--` is parsed and
 * reordered.
 */
import { ExitError } from '@oclif/core/errors';
import { boolean } from '@oclif/core/flags';
import type { Input, ParserOutput } from '@oclif/core/interfaces';
import type { Engine } from '../../engine/index.js';
import { Lazy } from '../../runtime/async/lazy.js';
import { executeChange, type ChangeOptions, type ChangePlan } from '../../runtime/change.js';
import type { Consent } from '../../runtime/consent.js';
import type { StepObserver } from '../../runtime/step-observer.js';
import { hasReason, ZkdError } from '../../errors.js';
import { exitNumber, type ExitCodeName } from '../../exit-codes.js';
import { returnAccountVariables } from '../account-variables.js';
import { ChildReport } from '../child-report.js';
import { formatFailure, toFailure, unknownFlagsOf, type Failure } from '../failure.js';
import { booleanOf } from '../../runtime/text/yes-or-no.js';
import { explainFlags } from '../flags/explained.js';
import { settleBooleanVariables } from '../flags/boolean.js';
import { ownExitBase } from '../flags/child.js';
import { engineChoice, type EngineFlagValues } from '../flags/engine.js';
import { yieldVariables } from '../flags/exclusive.js';
import { asksForJson } from '../flags/output.js';
import { describeSharedVariable, findSharedVariables, type SharedVariable } from '../flags/shared-variables.js';
import { readTarget, type CommandTarget } from '../flags/target.js';
import type { FailedCommand } from '../pointers/table.js';
import { withRaisedLimit } from '../probe-limit.js';
import { rejectSettingsFile } from '../settings-file-guard.js';
import { renderSuggestion } from '../suggestion.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { removeCarriageReturns, topicVariables } from '../flags/topic-variables.js';
import { contextOf } from '../command-context.js';
import type { EmptyList } from '../render/empty-list.js';
import { asTalk } from '../terminal/style.js';
import { widthOf } from '../terminal/terminal.js';
import { OutputCommand } from './output-command.js';
import type { ActionContext } from '../../action-context.js';

type Values = Record<string, unknown>;

/** `Result` is the type of the command's JSON document: `--json` prints what `run()` returns. */
export abstract class ZkdCommand<Result extends object> extends OutputCommand {
  static override enableJsonFlag = true;
  static override baseFlags = {
    quiet: boolean({ char: 'q', env: 'ZKD_QUIET', summary: 'Print only errors on stderr.', helpGroup: 'GLOBAL' }),
    'no-color': boolean({ summary: 'Print without colours and animation (like NO_COLOR=1).', helpGroup: 'GLOBAL' }),
  };
  /** Exit codes of this command in addition to those of every command; help prints them. */
  static exits: readonly ExitCodeName[] = [];
  /** Whether the command runs a child, given after `--`. For all other commands `--` is a usage error. */
  static takesChild = false;
  /** Whether the command changes something. A list names the flags and arguments with which it does. */
  static changes: boolean | readonly string[] = false;

  /** The arguments after the first `--`, unchanged. */
  protected childArgv: readonly string[] = [];
  /** Whether there was a `--`. */
  protected isChildTyped = false;
  protected readonly report = new ChildReport();

  #target: CommandTarget = { topic: '', typed: {}, implied: {} };
  /** The parsed flags and arguments. */
  #input: Values = {};
  #sharedVariables: readonly SharedVariable[] = [];
  #targetName: string | undefined;
  #hasFailed = false;
  readonly #engine = new Lazy<Engine>();

  abstract override run(): Promise<Result>;

  override async init(): Promise<void> {
    returnAccountVariables();
    this.context = contextOf(this.config);
    const cut = this.argv.indexOf('--');
    this.isChildTyped = cut !== -1;
    if (this.isChildTyped) {
      this.childArgv = this.argv.slice(cut + 1);
      this.argv = this.argv.slice(0, cut);
    }
    const { env } = this.context;
    removeCarriageReturns(env);
    await this.openOutput();
    settleBooleanVariables(this.#withVariables({ ...this.ctor.baseFlags, ...this.ctor.flags }), env);
    if (cut !== -1 && !(this.ctor as typeof ZkdCommand).takesChild) {
      throw new ZkdError('usage', `"--" cannot be used here: "zkd ${this.words}" does not run another command`, {
        suggestions: [cmd`zkd ${this.words.split(' ')} --help`],
      });
    }
    await super.init();
  }

  protected override async parse<F extends Values, B extends Values, A extends Values>(
    options: Input<F, B, A>,
    argv: string[] = this.argv,
  ): Promise<ParserOutput<F, B, A>> {
    const { flags, baseFlags, enableJsonFlag = false } = options;
    // oclif finds a class's static properties through inheritance, but a copy of the options loses inherited ones, so
    // they are copied explicitly.
    const inherited = { ...(baseFlags && { baseFlags }), enableJsonFlag };
    const own = flags && yieldVariables(this.#withVariables(flags), argv);
    const input = { ...options, ...inherited, ...(own && { flags: own }) };
    const parsed = await super.parse(input, argv).catch(async (error: unknown) => {
      if (!hasReason(error, 'invalid-path')) throw error;
      // oclif takes the value of an unknown flag for the path, and rejects it before it reports the flag.
      const earlier = await super.parse({ ...input, args: {}, strict: false }, argv).catch((other: unknown) => other);
      throw unknownFlagsOf(earlier).length > 0 ? earlier : error;
    });
    this.#target = readTarget(this.#topic, parsed.raw, { ...baseFlags, ...own }, this.context.env);
    this.#input = { ...parsed.args, ...parsed.flags };
    this.#sharedVariables = findSharedVariables({ ...own }, parsed, this.context.env);
    this.#raiseProbeLimit(parsed.metadata.flags['timeout']?.setFromDefault === true);
    if (this.isChanging) await this.#checkVariables();
    for (const { text, isWarning } of explainFlags({ ...own }, parsed.flags)) {
      if (isWarning) this.printWarning(text);
      else this.printInfo(text);
    }
    return parsed;
  }

  /** All probes of the command go through its context, so an explicit `--timeout` reaches each of them. */
  #raiseProbeLimit(isDefault: boolean): void {
    const { timeout } = this.#input;
    if (isDefault || typeof timeout !== 'number') return;
    this.context = { ...this.context, queryServer: withRaisedLimit(this.context.queryServer, timeout) };
  }

  /** Rejects or reports the variables that may have been set for another command. */
  async #checkVariables(): Promise<void> {
    const file = this.#sharedVariables.find(({ name }) => name === 'ZKD_FILE');
    if (file && this.#topic !== 'cluster') await rejectSettingsFile(file.value, this.#topic);
    for (const variable of this.#sharedVariables) this.printInfo(describeSharedVariable(variable, this.#topic));
    const isRehearsal = booleanOf(this.context.env['ZKD_DRY_RUN'] ?? '') === true;
    if (isRehearsal && !('dry-run' in this.#input))
      this.printWarning(`ZKD_DRY_RUN has no effect on "zkd ${this.words}": this is not a dry run`);
  }

  /** Whether a variable that several topics read has set this flag. */
  protected isFromSharedVariable(flag: string): boolean {
    return this.#sharedVariables.some((variable) => variable.flag === flag);
  }

  #withVariables<Flags extends object>(flags: Flags): Flags {
    return topicVariables(flags as Flags & Record<string, object>, this.#topic, this.context.env);
  }

  get #topic(): string {
    return this.words.split(' ')[0] ?? '';
  }

  /** `--json` counts only before `--`, and has no variable. Once a child runs, stdout is the child's. */
  override jsonEnabled(): boolean {
    return !this.report.isStarted && asksForJson(this.argv);
  }

  /** Whether the command ends with the exit code of a child, which must differ from zkd's own. */
  protected get endsAsChild(): boolean {
    return 'own-exit-base' in { ...this.ctor.baseFlags, ...this.ctor.flags };
  }

  /** Asks the user at the terminal; undefined without a terminal. */
  protected get confirm(): Consent['confirm'] {
    if (!this.terminal.interactive) return undefined;
    return (question) => {
      const target = this.#targetName;
      const isNamed = target === undefined || question.includes(target);
      return this.context.askConsent(isNamed ? question : `On ${target}: ${question}`);
    };
  }

  protected get isChanging(): boolean {
    const { changes } = this.ctor as typeof ZkdCommand;
    return typeof changes === 'boolean' ? changes : changes.some((name) => Boolean(this.#input[name]));
  }

  protected get isDryRun(): boolean {
    return this.isChanging && this.#input['dry-run'] === true;
  }

  /** For modules that call `executeChange` themselves. */
  protected get changeOptions(): ChangeOptions {
    const yes = this.#input['yes'] === true;
    return { dryRun: this.isDryRun, yes, confirm: this.confirm, show: (steps) => this.print(steps) };
  }

  /** Shows, confirms and applies a plan. With `--dry-run` it only shows it. */
  protected execute<Outcome>(plan: ChangePlan<Outcome>): Promise<Outcome> {
    return executeChange(plan, this.changeOptions);
  }

  /** Sets how prompts and summaries call the target, such as `ensemble "zk"`. */
  protected nameTarget(name: string): void {
    this.#targetName = name;
  }

  /** Adds the name of the target to the summary of a change. */
  protected withTarget(summary: string): string {
    return this.#targetName === undefined ? summary : `${summary} (on ${this.#targetName})`;
  }

  /** Prints the summary of a change or of its dry run, with the name of the target. */
  protected summarize(summary: string): void {
    this.print(this.withTarget(summary));
  }

  #reportDryRun(): void {
    const target = this.#targetName === undefined ? '' : ` on ${this.#targetName}`;
    const cause = this.isExplicit('dry-run') ? '' : ', because ZKD_DRY_RUN is set';
    this.printInfo(`Dry run${target}: nothing was changed${cause}.`);
  }

  protected printWarning(warning: Suggestion): void {
    for (const text of this.onTarget([warning])) this.printInfo(`${this.style.stderr.warning('Warning:')} ${text}`);
  }

  /** Suggests the next useful command as the last line of a success, ready for a shell. */
  protected next(suggestion: Suggestion): void {
    if (this.jsonEnabled()) return;
    for (const text of this.onTarget([suggestion])) this.printInfo(this.style.stderr.faint(`next: ${text}`));
  }

  /** Says why a list may be empty, and what comes next. */
  protected ifEmpty(list: readonly unknown[], { why, next }: EmptyList): void {
    if (list.length > 0 || this.jsonEnabled()) return;
    this.printInfo(why);
    this.next(next);
  }

  /** Notes a part of the target that no flag has named. */
  protected implyTarget(flag: string, value: string): void {
    this.#target = { ...this.#target, implied: { ...this.#target.implied, [flag]: value } };
  }

  /** Adds the flags that let suggested commands work where this one does. */
  protected onTarget(suggestions: readonly Suggestion[]): string[] {
    return suggestions.flatMap((suggestion) => renderSuggestion(suggestion, this.#target));
  }

  /** Ends with another exit code than 0 although there is a result, e.g. `negative` for "no". */
  protected endWith(code: ExitCodeName): void {
    process.exitCode = exitNumber(code);
  }

  /**
   * Returns the engine that the flags select, opened once. `typed`: the arguments in which a typed flag overrides an
   * environment variable.
   */
  protected async engine(flags: EngineFlagValues, typed: readonly string[] = this.argv): Promise<Engine> {
    const { timeout: answerMs } = flags;
    const choice = { ...engineChoice(flags, typed), ...(answerMs === undefined ? {} : { answerMs }) };
    return this.#engine.get(() => this.context.openEngine(choice));
  }

  /** The observer for modules that report their progress. */
  protected async observer(): Promise<StepObserver> {
    const progress = await this.progress();
    return {
      start: (step, summary) => progress.start(step, summary),
      end: (step, outcome, note) => progress.end(step, outcome, note),
      update: (step, note) => progress.update(step, note),
      warn: (text) => this.printWarning(text),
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
    // Otherwise oclif prints a warning for developers on stderr if NODE_ENV is set and not `production`.
    this.parsed = true;
    this.#hasFailed = true;
    this.closeProgress();
    const bare = await this.#toFailure(error);
    const exitCode = bare.exitCode + (this.endsAsChild ? ownExitBase(this.argv, this.context.env) : 0);
    if (this.isDryRun) this.#target = { ...this.#target, dryRunOf: this.words };
    const failure: Failure = { ...bare, exitCode, suggestions: this.onTarget(bare.suggestions) };
    const { stderr } = this.context;
    if (this.jsonEnabled()) this.logJson({ error: failure });
    else if (!this.isNormalEnd(error))
      stderr.write(`${formatFailure(failure, error, this.style.stderr, widthOf(stderr))}\n`);
    if (this.context.env['ZKD_DEBUG'] && error.stack) stderr.write(`${asTalk(error.stack)}\n`);
    process.exitCode = exitCode;
    if (this.endsAsChild) await this.reportFailure(failure);
  }

  /** Converts an error, and adds pointers. Their modules load only for the errors that they can explain. */
  async #toFailure(error: Error): Promise<Failure<Suggestion>> {
    const name = this.words;
    const flags = Object.keys({ ...this.ctor.flags, ...this.ctor.baseFlags, json: true });
    const failure = toFailure(error, name, flags);
    if (failure.code !== 'usage' && failure.code !== 'not-found') return failure;
    const explained = await this.#pointToEnsemble(error, { name, flags });
    if (failure.code === 'not-found') return toFailure(explained, name, flags);
    const { findPointers } = await import('../pointers/usage-error.js');
    return toFailure(explained, name, flags, findPointers(error, { name, flags }, this.argv));
  }

  async #pointToEnsemble(error: Error, command: FailedCommand): Promise<Error> {
    if (!(error instanceof ZkdError) || !('cluster' in error.details)) return error;
    const engine = await this.#engine.find();
    if (!engine) return error;
    const { pointToEnsemble } = await import('../pointers/member-container.js');
    return pointToEnsemble(error, command, engine);
  }

  protected async reportFailure(failure: Failure): Promise<void> {
    await this.report.failed(failure);
    this.context.stderr.write(`zkd: exit code ${failure.exitCode} is zkd's own, not the command's\n`);
  }

  override async finally(): Promise<void> {
    await this.report.close();
    this.closeProgress();
    if (this.isDryRun && !this.#hasFailed) this.#reportDryRun();
    this.releaseSignals();
    await (await this.#engine.find())?.close();
    this.abandonUnreadOutput();
  }

  /** The command as it is typed, e.g. `cluster up`. */
  protected get words(): string {
    return (this.id ?? '').replaceAll(':', ' ');
  }
}
