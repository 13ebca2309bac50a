/** Reads lines at a terminal, with editing, history and Tab. */
import { createInterface, type CompleterResult, type Interface } from 'node:readline';
import { ignoreError } from '../../runtime/ignore-error.js';
import type { InputStream, OutputStream } from '../command-context.js';
import { asLine } from '../terminal/style.js';
import { MAX_HISTORY_LINES, type History } from './history.js';

export interface LineEditorOptions {
  readonly input: InputStream;
  readonly output: OutputStream;
  readonly history: History;
  /** Completes the text before the cursor. Never rejects. */
  readonly complete: (line: string) => Promise<CompleterResult>;
  /** Ends the input. */
  readonly signal: AbortSignal;
}

/**
 * Owns the terminal only while it reads a line. In between, the terminal is in its normal mode, so that Ctrl-C is a
 * signal, and prompts and editors get the keys.
 */
export class LineEditor {
  readonly #options: LineEditorOptions;
  /** The lines that were pasted together with an earlier one. */
  #pendingLines: string[] = [];
  /** The text after the last pasted line end. */
  #unfinishedLine = '';
  #hasEnded = false;
  #reader: Interface | undefined;

  constructor(options: LineEditorOptions) {
    this.#options = options;
    options.input.on('error', ignoreError('A terminal that was closed also sends SIGHUP'));
  }

  /** Returns the next line, or undefined after Ctrl-D. */
  async read(prompt: string): Promise<string | undefined> {
    const [pasted] = this.#pendingLines;
    // Repeat a pasted line, so that the user knows which one a question or an error refers to.
    if (pasted !== undefined) this.#options.output.write(`${prompt}${asLine(pasted)}\n`);
    while (this.#pendingLines.length === 0 && !this.#hasEnded && !this.#options.signal.aborted)
      await this.#edit(prompt);
    return this.#pendingLines.shift();
  }

  /** Drops what was pasted but has not run. Returns the number of complete lines. */
  discardPending(): number {
    const count = this.#pendingLines.length;
    this.#pendingLines = [];
    this.#unfinishedLine = '';
    return count;
  }

  /** Calls `print`, and keeps its output from mixing with the line that is being edited. */
  printAbove(print: () => void): void {
    if (this.#reader) this.#options.output.write('\n');
    print();
    this.#reader?.prompt(true);
  }

  /** Shows the prompt until a line is entered or cancelled, or the input ends. */
  #edit(prompt: string): Promise<void> {
    const { output, signal } = this.#options;
    const reader = this.#createReader(prompt);
    this.#reader = reader;
    let isLineOver = false;
    let isClosing = false;
    const close = (): void => {
      // Closing resets the terminal's mode, and that reports another error if the terminal is gone.
      if (isClosing) return;
      isClosing = true;
      reader.close();
    };
    reader.on('line', (line) => {
      this.#pendingLines.push(line);
      isLineOver = true;
      // Pasted lines arrive together, and would be lost if the reader closed at the first one.
      queueMicrotask(close);
    });
    reader.on('SIGINT', () => {
      reader.write(null, { ctrl: true, name: 'e' });
      output.write('^C\n');
      isLineOver = true;
      close();
      this.discardPending();
    });
    reader.on('SIGCONT', () => reader.prompt(true));
    // A terminal that was closed reports an error.
    reader.on('error', close);
    signal.addEventListener('abort', close);
    return new Promise((resolve) => {
      reader.once('close', () => {
        signal.removeEventListener('abort', close);
        this.#reader = undefined;
        this.#unfinishedLine = reader.line;
        this.#hasEnded = !isLineOver;
        if (this.#hasEnded) output.write('\n');
        resolve();
      });
      reader.prompt();
      if (this.#unfinishedLine !== '') reader.write(this.#unfinishedLine);
    });
  }

  #createReader(prompt: string): Interface {
    const { input, output, history, complete } = this.#options;
    return createInterface({
      input: input as NodeJS.ReadStream,
      output: output as NodeJS.WriteStream,
      prompt,
      history: history.lines.toReversed(),
      historySize: MAX_HISTORY_LINES,
      completer: (line: string, done: (error: null, result: CompleterResult) => void) =>
        void complete(line).then((result) => done(null, result)),
    });
  }
}
