/** Passes signals on to another process instead of ending this one. */
import { ZkdError } from '../../errors.js';
import { listenToSignals, type TerminatingSignal } from './listen-to-signals.js';

/** Signals that ask any program to end. The meaning of all others depends on the program. */
const ENDING = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;
export type ShutdownSignal = (typeof ENDING)[number];
export type ForwardedSignal = TerminatingSignal;

/** Whether the signal normally asks a program to end. */
export const isShutdownSignal = (signal: NodeJS.Signals): signal is ShutdownSignal =>
  ENDING.some((name) => name === signal);

/**
 * After this many signals in quick succession, the sender means this process, too. A command may survive occasional
 * ones, such as a reload, or a Ctrl-C in a shell.
 */
const PATIENCE = 3;
const SOON_MS = 10_000;
/**
 * How long a command that this process may not signal has to end after a signal: the sender may have signalled it
 * directly.
 */
const UNHEARD_MS = 5000;

export interface SignalForwarder {
  /**
   * Rejects with `interrupted` or `terminated` if passing signals on does not help: at the third signal in a row, or
   * soon after one that could not be passed on.
   */
  readonly exhausted: Promise<never>;
  /** Restores the default action of the signals. */
  release(): void;
}

/**
 * Calls `pass` for every signal that would end this process, until `release()`. `pass` returns false if it could not
 * pass the signal on.
 */
export function forwardSignals(pass: (signal: ForwardedSignal) => unknown): SignalForwarder {
  let count = 0;
  let lastAt = 0;
  let giveUp: (error: ZkdError) => void = () => undefined;
  const exhausted = new Promise<never>((_, reject) => (giveUp = reject));
  exhausted.catch(() => undefined);
  let unheard: NodeJS.Timeout | undefined;
  const end = (signal: ForwardedSignal, why: string): void =>
    giveUp(
      new ZkdError(
        signal === 'SIGINT' ? 'interrupted' : 'terminated',
        `${signal} ${why}: zkd exits, and the command keeps running`,
      ),
    );
  const onSignal = (signal: ForwardedSignal): void => {
    const isPassed = pass(signal) !== false;
    if (!isShutdownSignal(signal)) return;
    // Many programs reload their settings on SIGHUP.
    if (!isPassed && signal !== 'SIGHUP') unheard ??= setTimeout(() => end(signal, 'cannot be passed on'), UNHEARD_MS);
    const now = performance.now();
    count = now - lastAt > SOON_MS ? 1 : count + 1;
    lastAt = now;
    if (count >= PATIENCE) end(signal, `was received ${count} times`);
  };
  const leave = listenToSignals(onSignal);
  return {
    exhausted,
    release() {
      clearTimeout(unheard);
      leave();
    },
  };
}

/** Calls `listener` whenever the terminal's size changes. Returns a function that stops that. */
export function onResize(listener: () => void): () => void {
  process.on('SIGWINCH', listener);
  return () => process.off('SIGWINCH', listener);
}
