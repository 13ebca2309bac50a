/** Delivers signals only to the code under test, because the test runner listens to real signals too. */
import { TERMINATING_SIGNALS } from '../../src/runtime/process/listen-to-signals.js';

const NAMES = [...TERMINATING_SIGNALS, 'SIGWINCH'] as const;
export type SignalName = (typeof NAMES)[number];

/** Returns a function that delivers a signal to the listeners that were added after this call. */
export function signalsFromNow(): (name: SignalName) => void {
  const before = new Set(NAMES.flatMap((name) => process.listeners(name)));
  return (name) => {
    for (const listener of process.listeners(name)) if (!before.has(listener)) listener(name);
  };
}
