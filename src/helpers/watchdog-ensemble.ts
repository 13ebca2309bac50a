/** Lets the watchdog remove the ensemble of a `cluster run` that was killed. */
import { removeAbandoned } from '../cluster/index.js';
import { openEngine } from '../engine/index.js';
import type { StepObserver } from '../runtime/step-observer.js';
import type { WatchedEnsemble } from '../runtime/watchdog/watchdog-messages.js';
import { queryServer } from '../zookeeper/index.js';

/** Nobody reads the watchdog's output after zkd has exited. */
const SILENT_OBSERVER: StepObserver = { start() {}, end() {}, update() {}, warn() {} };

export async function removeEnsemble({ name, engine: options }: WatchedEnsemble): Promise<void> {
  const engine = await openEngine(options);
  const { signal } = new AbortController();
  await removeAbandoned([name], { engine, probe: queryServer, observer: SILENT_OBSERVER, signal });
}
