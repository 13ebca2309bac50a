/** Defines the signals that end a program, and lets one listener take over from another without losing a signal. */

/**
 * All signals that end a program by default and that Node can handle. Node cannot handle real-time signals
 * (`SIGRTMIN+3`), ignores `SIGPIPE`, and uses `SIGPROF` for its profiler. Signals raised by faults in the program
 * itself are left out.
 */
export const TERMINATING_SIGNALS = [
  'SIGINT',
  'SIGTERM',
  'SIGHUP',
  'SIGQUIT',
  'SIGUSR1',
  'SIGUSR2',
  'SIGALRM',
  'SIGVTALRM',
  'SIGXCPU',
  'SIGXFSZ',
  'SIGIO',
  'SIGPWR',
  'SIGSTKFLT',
] as const satisfies readonly NodeJS.Signals[];
export type TerminatingSignal = (typeof TERMINATING_SIGNALS)[number];

/**
 * Passes all terminating signals to `listener` until the returned function is called. A listener that takes over has to
 * be registered in the same turn of the event loop. Otherwise the signals have their default action again.
 *
 * When the last listener is removed, Node drops any signal that the system has delivered but Node has not reported yet.
 * A Ctrl-C at that moment would have no effect. So the listener stays registered for one more turn of the event loop,
 * and raises such signals again.
 */
export function listenToSignals(listener: (name: TerminatingSignal) => void): () => void {
  let isReleased = false;
  const removeListeners = (): void => {
    for (const name of TERMINATING_SIGNALS) process.off(name, onSignal);
  };
  const onSignal = (name: NodeJS.Signals): void => {
    if (!isReleased) {
      listener(name as TerminatingSignal);
      return;
    }
    if (process.listenerCount(name) > 1) return;
    removeListeners();
    process.kill(process.pid, name);
  };
  for (const name of TERMINATING_SIGNALS) process.on(name, onSignal);
  return () => {
    isReleased = true;
    setImmediate(removeListeners);
  };
}
