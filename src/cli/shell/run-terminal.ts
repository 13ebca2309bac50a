/** Runs the shell at a terminal. */
import { closeSync } from 'node:fs';
import { isatty } from 'node:tty';
import { ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import type { Interruption } from '../../runtime/process/interruption.js';
import { formatCount } from '../../runtime/text/plural.js';
import type { CommandContext } from '../command-context.js';
import type { Catalog } from './catalog.js';
import { completeLine } from './complete.js';
import { History } from './history.js';
import type { Interpreter } from './interpreter.js';
import { LineEditor } from './line-editor.js';
import { startsWithCommand } from './plan-line.js';
import type { ShellSession } from './shell-session.js';

export interface TerminalOptions {
  readonly context: CommandContext;
  readonly interpreter: Interpreter;
  readonly session: ShellSession;
  readonly catalog: Catalog;
  /** Aborts when a signal ends the shell. SIGINT does not. */
  readonly termination: AbortSignal;
  readonly abandonment: AbortSignal;
  readonly promptFor: (currentPath: string) => string;
  readonly warn: (text: string) => void;
}

/** How often an idle shell checks whether its session has expired. */
const SESSION_CHECK_INTERVAL_MS = 1000;

export class TerminalShell {
  readonly editor: LineEditor;
  readonly #options: TerminalOptions;
  readonly #history = new History();
  /** Handles Ctrl-C while a command runs. */
  #cancel: (() => void) | undefined;

  constructor(options: TerminalOptions) {
    const { context, catalog, session, interpreter, termination } = options;
    this.#options = options;
    this.editor = new LineEditor({
      input: context.stdin,
      output: context.stderr.isTTY !== true && context.stdout.isTTY === true ? context.stdout : context.stderr,
      history: this.#history,
      complete: (line) => completeLine(line, { catalog, session: session.connected, ...interpreter.state }),
      signal: termination,
    });
  }

  /** Runs lines until the user exits. Rejects with the reason of `termination`. */
  async run(): Promise<void> {
    const { context, interpreter, catalog, termination } = this.#options;
    await this.#history.load(context.env);
    const onInterrupt = (): void => this.#cancel?.();
    process.on('SIGINT', onInterrupt);
    try {
      while (!interpreter.state.hasExited) {
        const text = await this.#readLine();
        termination.throwIfAborted();
        if (text === undefined) return;
        await this.#history.add(text, startsWithCommand(text, catalog));
        if ((await this.#runLine(text)) !== 0) this.#skipPastedLines();
        termination.throwIfAborted();
      }
    } finally {
      process.off('SIGINT', onInterrupt);
      if (process.stdin.isTTY) process.once('exit', closeLostTerminal);
    }
  }

  async #readLine(): Promise<string | undefined> {
    const { interpreter, promptFor } = this.#options;
    this.#reportLoss();
    const timer = setInterval(() => this.#reportLoss(), SESSION_CHECK_INTERVAL_MS);
    const text = await this.editor.read(promptFor(interpreter.state.currentPath)).finally(() => clearInterval(timer));
    this.#reportLoss();
    return text;
  }

  #reportLoss(): void {
    const loss = this.#options.session.takeLoss();
    if (loss) this.#options.warn(`${loss.message}. The next command opens a new session`);
  }

  /** Runs a line. The first Ctrl-C interrupts its command, and the second stops waiting for it. */
  async #runLine(text: string): Promise<number | undefined> {
    const { context, interpreter, termination } = this.#options;
    const cancellation = new AbortController();
    const secondCancellation = new AbortController();
    let hasForegroundProgram = false;
    this.#cancel = () => {
      if (hasForegroundProgram) return;
      // The terminal has printed "^C" without a line end.
      context.stderr.write('\n');
      const next = cancellation.signal.aborted ? secondCancellation : cancellation;
      next.abort(new ZkdError('interrupted', 'Interrupted by SIGINT'));
    };
    const interruption: Interruption = {
      signal: AbortSignal.any([cancellation.signal, termination]),
      async ignoreTerminalSignals(work) {
        hasForegroundProgram = true;
        try {
          return await work();
        } finally {
          hasForegroundProgram = false;
        }
      },
      release: () => undefined,
    };
    const abandonment = AbortSignal.any([secondCancellation.signal, this.#options.abandonment]);
    const isAbandonment = (error: unknown): boolean => error === abandonment.reason;
    return interpreter
      .run({ text, history: this.#history.lines, interruption, abandonment })
      .catch(ignoreError('The command can no longer use the session', { only: isAbandonment }))
      .finally(() => {
        this.#cancel = undefined;
      });
  }

  /** The lines after a failed `cd` would work on the wrong znodes. */
  #skipPastedLines(): void {
    const count = this.editor.discardPending();
    if (count > 0) this.#options.warn(`Skipped ${formatCount(count, 'pasted line')} after the failed command`);
  }
}

/** At its exit, Node resets the mode of the terminal, and aborts with a core dump if the terminal was closed. */
function closeLostTerminal(): void {
  for (const { isTTY, fd } of [process.stdin, process.stdout, process.stderr]) if (isTTY && !isatty(fd)) closeSync(fd);
}
