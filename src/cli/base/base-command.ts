/**
 * The base class of every command. It implements the output contract: stdout carries the result (text, or exactly one
 * JSON document with `--json`), and stderr everything else. Anything thrown becomes one failure with its exit code.
 * Clients open at first use and are always closed.
 *
 * It also works around oclif: with `--json` oclif respects only the `exitCode` of an error, and without it only
 * `oclif.exit`; a parse error under `--json` prints the whole parser state; everything after `--` is parsed and
 * reordered.
 */
import { setImmediate } from 'node:timers/promises';
import { Command } from '@oclif/core/command';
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
import { asShellWord, formatJson } from '../../runtime/text/encode-text.js';
import { listenForInterruption, unlessAborted, type Interruption } from '../../runtime/process/interruption.js';
import { returnAccountVariables } from '../account-variables.js';
import { ChildReport } from '../child-report.js';
import { formatFailure, toFailure, unknownFlagsOf, type Failure } from '../failure.js';
import { booleanOf } from '../../runtime/text/yes-or-no.js';
import { settleBooleanVariables } from '../flags/boolean.js';
import { ownExitBase } from '../flags/child.js';
import { engineChoice, type EngineFlagValues } from '../flags/engine.js';
import { yieldVariables } from '../flags/exclusive.js';
import { asksForJson, type OutputFormat } from '../flags/output.js';
import { readTarget, type CommandTarget } from '../flags/target.js';
import { isTyped } from '../flags/typed.js';
import type { FailedCommand } from '../pointers/table.js';
import { renderSuggestion } from '../suggestion.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { removeCarriageReturns, topicVariables } from '../flags/topic-variables.js';
import { written } from '../terminal/flow.js';
import { contextOf, type CommandContext } from '../command-context.js';
import { createLineProgress, createLiveProgress, SILENT_PROGRESS, type Progress } from '../terminal/progress.js';
import { summaryLines, VERBOSE_LINES } from '../terminal/progress-lines.js';
import type { EmptyList } from '../render/empty-list.js';
import type { ListView } from '../render/list.js';
import { askConsent } from '../terminal/prompt.js';
import { asLine, asTalk, loadStyle, PLAIN_STYLE, type Style } from '../terminal/style.js';
import type { TableLayout } from '../terminal/table.js';
import { describeTerminal, widthOf, type Terminal } from '../terminal/terminal.js';
import { wrapLine, wrapMessage } from '../terminal/wrap.js';

type Values = Record<string, unknown>;

/** How long an interrupted command waits for the reader of its last output, which may include an error. */
const UNREAD_MS = 500;

/** `Result` is the type of the command's JSON document: `--json` prints what `run()` returns. */
export abstract class ZkdCommand<Result extends object> extends Command {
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
  protected terminal!: Terminal;
  protected style: { stdout: Style; stderr: Style } = { stdout: PLAIN_STYLE, stderr: PLAIN_STYLE };
  protected context!: CommandContext;
  /**
   * Whether the command writes its JSON documents itself, one per line. Then the return value of `run()` is not
   * printed, and a failure is also one line.
   */
  protected isStream = false;
  /** Whether a signal is the normal way to end the command. Then it prints no error, but keeps its exit code. */
  protected runsUntilInterrupted = false;
  protected readonly report = new ChildReport();

  #target: CommandTarget = { topic: '', typed: {}, implied: {} };
  #quiet = false;
  /** The parsed flags and arguments. */
  #input: Values = {};
  #targetName: string | undefined;
  #hasFailed = false;
  readonly #readerGone = new AbortController();
  readonly #engine = new Lazy<Engine>();
  #interruption: Interruption | undefined;
  #progress: Progress | undefined;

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
    const { env, stdin, stdout, stderr } = this.context;
    removeCarriageReturns(env);
    this.#quiet =
      this.argv.some((arg) => arg === '--quiet' || arg === '-q') || booleanOf(env['ZKD_QUIET'] ?? '') === true;
    const noColor = this.argv.includes('--no-color');
    this.terminal = describeTerminal({
      env,
      stdin,
      stdout,
      stderr,
      json: this.jsonEnabled(),
      noColor,
      quiet: this.#quiet,
    });
    const { color } = this.terminal;
    const [stdoutStyle, stderrStyle] = await Promise.all([loadStyle(color.stdout), loadStyle(color.stderr)]);
    this.style = { stdout: stdoutStyle, stderr: stderrStyle };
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
    return parsed;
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

  protected isTyped(name: string, letter?: string): boolean {
    return isTyped(this.argv, name, letter);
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
      return askConsent(target === undefined || question.includes(target) ? question : `On ${target}: ${question}`);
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
    const cause = this.isTyped('dry-run') ? '' : ', because ZKD_DRY_RUN is set';
    this.talk(`Dry run${target}: nothing was changed${cause}.`);
  }

  /** Runs work until the reader of stdout has gone, or until a signal, which rejects with its reason. */
  protected async stream(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    this.runsUntilInterrupted = true;
    const interruption = this.interruption();
    const signal = AbortSignal.any([interruption, this.#readerGone.signal]);
    await work(signal).catch((error: unknown) => {
      if (error !== signal.reason && error !== interruption.reason) throw error;
    });
    interruption.throwIfAborted();
  }

  override logJson(document: object | undefined): void {
    if (document === undefined) return;
    this.context.stdout.write(`${formatJson(document, this.isStream ? undefined : 2)}\n`);
  }

  override toSuccessJson(result: unknown): unknown {
    return this.isStream ? undefined : result;
  }

  /**
   * Writes the result for people on stdout, after ending the progress display. Writes nothing with `--json`. Each text
   * becomes exactly one line, whatever it contains: pass several lines as several texts.
   */
  protected print(lines: string | readonly string[]): void {
    if (this.jsonEnabled() || lines.length === 0) return;
    this.#progress?.close();
    this.#progress = undefined;
    this.context.stdout.write(`${(typeof lines === 'string' ? [lines] : lines).map(asLine).join('\n')}\n`);
  }

  /** Prints like {@link print}, and wraps the lines on a terminal. Not for data, because wrapping adds spaces. */
  protected printReport(lines: readonly string[]): void {
    this.print(lines.map((line) => this.wrap(line)));
  }

  /** Wraps a line between words if stdout is a terminal. */
  protected wrap(line: string): string {
    return wrapLine(line, widthOf(this.context.stdout));
  }

  /** The colours and the width for a table on stdout. */
  protected get layout(): TableLayout {
    return { style: this.style.stdout, width: widthOf(this.context.stdout) };
  }

  /**
   * Writes a list in the requested format, as fast as the reader takes it. Writes nothing with `--json`. `document` is
   * the form for programs.
   */
  protected async printList<Row>(
    rows: readonly Row[],
    document: object,
    view: ListView<Row>,
    format: OutputFormat,
  ): Promise<void> {
    if (this.jsonEnabled()) return;
    this.#progress?.close();
    if (format === 'json') {
      await this.#write(`${formatJson(document, 2)}\n`);
      return;
    }
    const { listParts } = await import('../render/list.js');
    const signal = this.#interruption?.signal;
    const dropped: string[] = [];
    const layout: TableLayout = { ...this.layout, onDropped: (titles) => dropped.push(...titles) };
    for await (const lines of listParts(rows, document, view, format, layout)) {
      await setImmediate();
      signal?.throwIfAborted();
      if (!(await this.writeLines(...lines))) return;
    }
    if (dropped.length > 0) this.talk(this.style.stderr.faint(`Use -o wide to also see ${dropped.join(', ')}.`));
  }

  /**
   * Writes one part of a continuous result: its JSON document with `--json`, else a line. Returns false once the reader
   * has gone.
   */
  protected writePart(document: object, line: () => string): Promise<boolean> {
    return this.writeParts([document], line);
  }

  protected writeParts<Part extends object>(
    documents: readonly Part[],
    line: (part: Part) => string,
  ): Promise<boolean> {
    return this.#write(
      documents.map((part) => `${this.jsonEnabled() ? formatJson(part) : asLine(line(part))}\n`).join(''),
    );
  }

  /**
   * Writes lines of a continuous result, no faster than the reader takes them. Returns false once the reader has gone.
   */
  protected async writeLines(...lines: readonly string[]): Promise<boolean> {
    return lines.length === 0 || this.#write(`${lines.map(asLine).join('\n')}\n`);
  }

  /**
   * Writes a file on stdout: byte for byte, except on a terminal, where control characters are escaped. Returns false
   * once the reader has gone.
   */
  protected writeFile(content: string | Uint8Array): Promise<boolean> {
    if (this.context.stdout.isTTY !== true) return this.#write(content);
    return this.#write(Buffer.from(content).toString().split(/\r?\n/).map(asLine).join('\n'));
  }

  /** If the reader has stopped reading, a signal ends the wait: this rejects with the signal's reason. */
  async #write(data: string | Uint8Array): Promise<boolean> {
    const writing = written(this.context.stdout, data);
    const isRead = await (this.#interruption ? unlessAborted(writing, this.#interruption.signal) : writing);
    if (!isRead) this.#readerGone.abort();
    return isRead;
  }

  /** Writes a message on stderr, unless `--quiet` is given. */
  protected talk(text: string): void {
    if (this.#quiet) return;
    const message = wrapMessage(text, widthOf(this.context.stderr));
    if (this.#progress) this.#progress.say(message);
    else this.context.stderr.write(`${asTalk(message)}\n`);
  }

  /** Writes an error message on stderr, even with `--quiet`. */
  protected complain(text: string): void {
    const message = wrapMessage(`Error: ${text}`, widthOf(this.context.stderr));
    this.context.stderr.write(`${asTalk(message)}\n`);
  }

  protected caution(warning: Suggestion): void {
    const texts = typeof warning === 'string' ? [warning] : this.onTarget([warning]);
    for (const text of texts) this.talk(`${this.style.stderr.warning('Warning:')} ${text}`);
  }

  /**
   * Suggests the next useful command as the last line of a success, ready for a shell. Pass text from outside as
   * `words`, so that it is quoted.
   */
  protected next(command: Suggestion, ...words: readonly string[]): void {
    if (this.jsonEnabled()) return;
    const whole = typeof command === 'string' ? [command, ...words.map(asShellWord)].join(' ') : command;
    for (const text of this.onTarget([whole])) this.talk(this.style.stderr.faint(`next: ${text}`));
  }

  /** Says why a list may be empty, and what comes next. */
  protected ifEmpty(list: readonly unknown[], { why, next }: EmptyList): void {
    if (list.length > 0 || this.jsonEnabled()) return;
    this.talk(why);
    this.next(next);
  }

  /** Notes a part of the target that no flag has named. */
  protected implyTarget(flag: string, value: string): void {
    this.#target = { ...this.#target, implied: { ...this.#target.implied, [flag]: value } };
  }

  /** Adds the flags that let suggested commands work where this one does. */
  protected onTarget(suggestions: readonly Suggestion[]): string[] {
    return suggestions.flatMap((text) => renderSuggestion(text, this.#target));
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

  /** Aborts at the first SIGINT, SIGTERM or SIGHUP. A second one ends the process at once. */
  protected interruption(): AbortSignal {
    this.#interruption ??= listenForInterruption();
    return this.#interruption.signal;
  }

  /** Leaves SIGINT to a program in the foreground of the terminal while `work` runs. */
  protected inFront<T>(work: () => Promise<T>): Promise<T> {
    this.#interruption ??= listenForInterruption();
    return this.#interruption.leaveTo(work);
  }

  /** Stops handling signals in this command, because the caller handles them from now on. */
  protected leaveSignals(): void {
    this.#interruption?.signal.throwIfAborted();
    this.#interruption?.release();
    this.#interruption = undefined;
  }

  protected async progress(): Promise<Progress> {
    if (this.#quiet) return SILENT_PROGRESS;
    const isSummary = 'verbose' in { ...this.ctor.flags } && !this.isTyped('verbose');
    const lines = isSummary ? summaryLines() : VERBOSE_LINES;
    this.#progress ??= this.terminal.animated
      ? await createLiveProgress(this.context.stderr, this.style.stderr)
      : createLineProgress((line) => void this.context.stderr.write(`${asTalk(line)}\n`), lines);
    return this.#progress;
  }

  /** The observer for modules that report their progress. */
  protected async observer(): Promise<StepObserver> {
    const progress = await this.progress();
    return {
      start: (step, summary) => progress.start(step, summary),
      end: (step, outcome, note) => progress.end(step, outcome, note),
      update: (step, note) => progress.update(step, note),
      caution: (text) => this.caution(text),
    };
  }

  override async catch(error: Error): Promise<void> {
    if (error instanceof ExitError) throw error;
    // Otherwise oclif prints a warning for developers on stderr if NODE_ENV is set and not `production`.
    this.parsed = true;
    this.#hasFailed = true;
    this.#progress?.close();
    const bare = await this.#toFailure(error);
    const exitCode = bare.exitCode + (this.endsAsChild ? ownExitBase(this.argv, this.context.env) : 0);
    const failure: Failure = { ...bare, exitCode, suggestions: this.onTarget(bare.suggestions) };
    const isNormalEnd = this.runsUntilInterrupted && error === this.#interruption?.signal.reason;
    const { stderr } = this.context;
    if (this.jsonEnabled()) this.logJson({ error: failure });
    else if (!isNormalEnd) stderr.write(`${formatFailure(failure, error, this.style.stderr, widthOf(stderr))}\n`);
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
    this.#progress?.close();
    this.#progress = undefined;
    if (this.isDryRun && !this.#hasFailed) this.#reportDryRun();
    this.#interruption?.release();
    await (await this.#engine.find())?.close();
    // After a signal, do not wait for a reader that has stopped reading.
    const isUnread = (this.context.stdout.writableLength ?? 0) > 0;
    if (this.#interruption?.signal.aborted && isUnread) setTimeout(() => process.exit(), UNREAD_MS).unref();
  }

  /** The command as it is typed, e.g. `cluster up`. */
  protected get words(): string {
    return (this.id ?? '').replaceAll(':', ' ');
  }
}
