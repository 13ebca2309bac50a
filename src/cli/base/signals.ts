/** The signals that interrupt one command. They are handled from the first use until the end of the command. */
import { listenForInterruption, type Interruption } from '../../runtime/process/interruption.js';

export class Signals {
  readonly #ofShell: Interruption | undefined;
  #interruption: Interruption | undefined;

  /** A line of `znode shell` gets its interruption from the shell. */
  constructor(ofShell: Interruption | undefined) {
    this.#ofShell = ofShell;
  }

  /** The abort signal, or undefined if the command does not handle signals at the moment. */
  get current(): AbortSignal | undefined {
    return this.#interruption?.signal;
  }

  /** Starts to handle signals, if the command has not done so yet. */
  listen(): Interruption {
    this.#interruption ??= this.#ofShell ?? listenForInterruption();
    return this.#interruption;
  }

  /** Ignores SIGINT while `work` runs a program in the foreground of the terminal. That program handles it itself. */
  withForegroundProgram<T>(work: () => Promise<T>): Promise<T> {
    return this.listen().ignoreTerminalSignals(work);
  }

  /** Stops handling signals in this command, because the caller handles them from now on. */
  handOver(): void {
    this.current?.throwIfAborted();
    this.release();
    this.#interruption = undefined;
  }

  release(): void {
    this.#interruption?.release();
  }
}
