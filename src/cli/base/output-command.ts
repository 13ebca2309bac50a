/**
 * Implements the output contract: stdout carries the result (text, or exactly one JSON document with `--json`), and
 * stderr everything else. It also handles signals, because they have to interrupt a write that is waiting for a slow
 * reader.
 */
import { setImmediate } from 'node:timers/promises';
import { Command } from '@oclif/core/command';
import { formatJson } from '../../runtime/text/encode-text.js';
import { listenForInterruption, unlessAborted, type Interruption } from '../../runtime/process/interruption.js';
import { parseBoolean } from '../../runtime/text/parse-boolean.js';
import type { OutputFormat } from '../flags/output.js';
import type { Invocation } from '../input/invocation.js';
import { writeAndWait } from '../terminal/write-and-wait.js';
import { contextOf, type CommandContext } from '../command-context.js';
import { createLineProgress, createLiveProgress, SILENT_PROGRESS, type Progress } from '../terminal/progress.js';
import { summaryLines, VERBOSE_LINES } from '../terminal/progress-lines.js';
import type { ListView } from '../render/list.js';
import { asLine, asMessage, loadStyle, PLAIN_STYLE, type Style } from '../terminal/style.js';
import type { TableLayout } from '../terminal/table.js';
import { describeTerminal, widthOf, type Terminal } from '../terminal/terminal.js';
import { wrapLine, wrapMessage } from '../terminal/wrap.js';

/** The result of a command that has already written its JSON documents, one per line. */
export type Streamed = Record<string, never>;

/** How long an interrupted command waits until its remaining output has been read. That output may include an error. */
const UNREAD_OUTPUT_TIMEOUT_MS = 500;

export abstract class OutputCommand extends Command {
  protected invocation!: Invocation;
  protected terminal!: Terminal;
  protected style: { stdout: Style; stderr: Style } = { stdout: PLAIN_STYLE, stderr: PLAIN_STYLE };
  protected context: CommandContext = contextOf(this.config);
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

  #quiet = false;
  #hasWrittenResult = false;
  readonly #readerGone = new AbortController();
  #interruption: Interruption | undefined;
  #progress: Progress | undefined;

  /** Examines the terminal and loads the colours. Call this before any output. */
  protected async openOutput(): Promise<void> {
    const { env, stdin, stdout, stderr } = this.context;
    this.#quiet = this.isExplicit('quiet') || parseBoolean(env['ZKD_QUIET'] ?? '') === true;
    const noColor = this.isExplicit('no-color');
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
  }

  /** Returns whether a flag is on the command line, rather than set by a variable or a default. */
  protected isExplicit(flag: string): boolean {
    return this.invocation.isExplicit(flag) || this.context.shell?.target.explicitFlags.has(flag) === true;
  }

  /** Runs `work` until stdout is closed by its reader. If a signal arrives first, rejects with the signal's reason. */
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
    const isOneLine = this.isStream || this.context.shell !== undefined;
    this.context.stdout.write(`${formatJson(document, isOneLine ? undefined : 2)}\n`);
  }

  override toSuccessJson(result: unknown): unknown {
    return this.isStream || this.#hasWrittenResult ? undefined : result;
  }

  /**
   * With `--json`, writes the result to stdout before `run()` returns it, and only as fast as it is read. Use this for
   * lists that may not fit in memory: fields that are asynchronous iterables are written as arrays.
   */
  protected async writeLongResult(result: object): Promise<void> {
    if (!this.jsonEnabled()) return;
    this.closeProgress();
    this.#hasWrittenResult = true;
    const { jsonParts } = await import('../render/json-parts.js');
    for await (const part of jsonParts(result)) {
      // The shell prints each document on one line, and ends that line itself.
      const text = this.context.shell ? part.replace(/\n */g, '') : part;
      if (!(await this.#write(text))) return;
    }
  }

  /**
   * Closes the progress display, and writes the human-readable result to stdout. Writes nothing with `--json`. Each
   * string becomes exactly one line, whatever it contains, so pass several lines as an array.
   */
  protected print(lines: string | readonly string[]): void {
    if (this.jsonEnabled() || lines.length === 0) return;
    this.closeProgress();
    const texts = typeof lines === 'string' ? [lines] : lines;
    this.context.stdout.write(`${texts.map(asLine).join('\n')}\n`);
  }

  /**
   * Prints like {@link print}, and wraps the lines on a terminal. Do not use it for data, because wrapping adds spaces.
   */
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
   * Writes a list to stdout in the requested format, only as fast as it is read. Writes nothing with `--json`. The
   * formats `json` and `yaml` print `document` instead of `rows`.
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
    if (dropped.length > 0) this.printInfo(this.style.stderr.faint(`Use -o wide to also see ${dropped.join(', ')}.`));
  }

  /**
   * Writes one part of a streamed result: its JSON document with `--json`, otherwise a line. Returns false once the
   * reader has closed stdout.
   */
  protected writePart(document: object, line: () => string): Promise<boolean> {
    return this.writeParts([document], line);
  }

  protected writeParts<Part extends object>(
    documents: readonly Part[],
    line: (part: Part) => string,
  ): Promise<boolean> {
    const format = (part: Part): string => (this.jsonEnabled() ? formatJson(part) : asLine(line(part)));
    return this.#write(documents.map((part) => `${format(part)}\n`).join(''));
  }

  /**
   * Writes lines of a streamed result, and waits until they are flushed. Returns false once the reader has closed
   * stdout.
   */
  protected async writeLines(...lines: readonly string[]): Promise<boolean> {
    return lines.length === 0 || this.#write(`${lines.map(asLine).join('\n')}\n`);
  }

  /**
   * Writes a file to stdout byte for byte, except that control characters are escaped on a terminal. Returns false once
   * the reader has closed stdout.
   */
  protected writeFile(content: string | Uint8Array): Promise<boolean> {
    if (this.context.stdout.isTTY !== true) return this.#write(content);
    return this.#write(Buffer.from(content).toString().split(/\r?\n/).map(asLine).join('\n'));
  }

  /** Writes to stdout and waits for the reader. If a signal arrives meanwhile, rejects with the signal's reason. */
  async #write(data: string | Uint8Array): Promise<boolean> {
    const pendingWrite = writeAndWait(this.context.stdout, data);
    const signal = this.#interruption?.signal;
    const wasWritten = await (signal ? unlessAborted(pendingWrite, signal) : pendingWrite);
    if (!wasWritten) this.#readerGone.abort();
    return wasWritten;
  }

  /** Writes a message to stderr, unless `--quiet` is set. */
  protected printInfo(text: string): void {
    if (!this.#quiet) this.printDespiteQuiet(text);
  }

  /** Writes a message to stderr, even with `--quiet`. */
  protected printDespiteQuiet(text: string): void {
    const message = wrapMessage(text, widthOf(this.context.stderr));
    if (this.#progress) this.#progress.printLine(message);
    else this.context.stderr.write(`${asMessage(message)}\n`);
  }

  /** Writes an error message to stderr, even with `--quiet`. */
  protected printError(text: string): void {
    const message = wrapMessage(`Error: ${text}`, widthOf(this.context.stderr));
    this.context.stderr.write(`${asMessage(message)}\n`);
  }

  /**
   * Returns a signal that aborts at the first SIGINT, SIGTERM or SIGHUP. If a second of these arrives, the process
   * exits at once.
   */
  protected interruption(): AbortSignal {
    return this.#listenForInterruption().signal;
  }

  /**
   * Ignores SIGINT while `work` runs a program in the foreground of the terminal. That program handles SIGINT itself.
   */
  protected withForegroundProgram<T>(work: () => Promise<T>): Promise<T> {
    return this.#listenForInterruption().ignoreTerminalSignals(work);
  }

  #listenForInterruption(): Interruption {
    this.#interruption ??= this.context.shell?.interruption ?? listenForInterruption();
    return this.#interruption;
  }

  /** Stops handling signals in this command, because the caller handles them from now on. */
  protected handOverSignals(): void {
    this.#interruption?.signal.throwIfAborted();
    this.#interruption?.release();
    this.#interruption = undefined;
  }

  protected async progress(): Promise<Progress> {
    if (this.#quiet) return SILENT_PROGRESS;
    const isSummary = this.invocation.accepts('verbose') && !this.isExplicit('verbose');
    const lines = isSummary ? summaryLines() : VERBOSE_LINES;
    this.#progress ??= this.terminal.animated
      ? await createLiveProgress(this.context.stderr, this.style.stderr)
      : createLineProgress((line) => void this.context.stderr.write(`${asMessage(line)}\n`), lines);
    return this.#progress;
  }

  protected closeProgress(): void {
    this.#progress?.close();
    this.#progress = undefined;
  }

  /** Whether the error comes from the signal that normally stops this command. */
  protected isNormalInterruption(error: unknown): boolean {
    return this.runsUntilInterrupted && error === this.#interruption?.signal.reason;
  }

  protected releaseSignals(): void {
    this.#interruption?.release();
  }

  /** After a signal, exits the process soon even if the reader has not read the remaining output. */
  protected abandonUnreadOutput(): void {
    const isUnread = (this.context.stdout.writableLength ?? 0) > 0;
    if (this.#interruption?.signal.aborted && isUnread && !this.context.shell)
      setTimeout(() => process.exit(), UNREAD_OUTPUT_TIMEOUT_MS).unref();
  }
}
