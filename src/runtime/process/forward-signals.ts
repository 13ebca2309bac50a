/** Forwards signals to another process instead of letting them terminate this one. */
import { ZkdError } from '../../errors.js';
import { listenToSignals, type TerminatingSignal } from './listen-to-signals.js';
import { markHandled } from '../ignore-error.js';

/** The signals that ask any program to exit. The meaning of all others depends on the program. */
const SHUTDOWN_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;
export type ShutdownSignal = (typeof SHUTDOWN_SIGNALS)[number];
export type ForwardedSignal = TerminatingSignal;

/** Whether the signal normally asks a program to exit. */
export const isShutdownSignal = (signal: NodeJS.Signals): signal is ShutdownSignal =>
  SHUTDOWN_SIGNALS.some((name) => name === signal);

/**
 * After this many signals in quick succession, zkd stops forwarding them and exits. Occasional signals do not add up,
 * because a command may survive them, as with a request to reload or a Ctrl-C in a shell.
 */
const MAX_REPEATED_SIGNALS = 3;
const REPEAT_WINDOW_MS = 10_000;
/**
 * How long zkd waits for a command to exit after a signal that could not be forwarded. The sender may have signalled
 * the command directly.
 */
const UNDELIVERED_GRACE_MS = 5000;

export interface SignalForwarder {
  /**
   * Rejects with `interrupted` or `terminated` when zkd should stop waiting for the command. This happens at the third
   * signal in quick succession, or soon after a signal that could not be forwarded.
   */
  readonly exhausted: Promise<never>;
  /** Restores the default action of the signals. */
  release(): void;
}

/**
 * Calls `forward` for every signal that would terminate this process, until `release()`. `forward` returns false if it
 * could not deliver the signal.
 */
export function forwardSignals(forward: (signal: ForwardedSignal) => unknown): SignalForwarder {
  let count = 0;
  let lastAt = 0;
  const { promise: exhausted, reject: giveUp } = Promise.withResolvers<never>();
  void markHandled(exhausted);
  let undeliveredTimer: NodeJS.Timeout | undefined;
  const stopWaiting = (signal: ForwardedSignal, reason: string): void => {
    const code = signal === 'SIGINT' ? 'interrupted' : 'terminated';
    giveUp(new ZkdError(code, `${signal} ${reason}: zkd is exiting, but the command keeps running`));
  };
  const onSignal = (signal: ForwardedSignal): void => {
    const wasForwarded = forward(signal) !== false;
    if (!isShutdownSignal(signal)) return;
    // Many programs reload their settings on SIGHUP.
    if (!wasForwarded && signal !== 'SIGHUP')
      undeliveredTimer ??= setTimeout(() => stopWaiting(signal, 'could not be forwarded'), UNDELIVERED_GRACE_MS);
    const now = performance.now();
    count = now - lastAt > REPEAT_WINDOW_MS ? 1 : count + 1;
    lastAt = now;
    if (count >= MAX_REPEATED_SIGNALS) stopWaiting(signal, `was received ${count} times`);
  };
  const stopListening = listenToSignals(onSignal);
  return {
    exhausted,
    release() {
      clearTimeout(undeliveredTimer);
      stopListening();
    },
  };
}

/** Calls `listener` whenever the terminal's size changes. Returns a function that removes the listener. */
export function onResize(listener: () => void): () => void {
  process.on('SIGWINCH', listener);
  return () => process.off('SIGWINCH', listener);
}
