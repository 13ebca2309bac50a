/**
 * The global setup that ends a run after a signal. vitest itself would exit at once, and leave its workers and their
 * servers running. Here the run ends normally instead, so that `engine-setup.ts` removes its containers.
 */
import type { TestProject } from 'vitest/node';
import { ProcessTree } from '../../../src/runtime/process/process-tree.js';

export default function setup({ vitest }: TestProject): void {
  if (vitest.config.watch) return;
  const tree = new ProcessTree();
  Object.assign(process.env, tree.withMark({}));
  const stop = (): void => {
    // The deaths of the workers are no errors to report.
    vitest.state.onUnhandledError = () => false;
    void vitest.cancelCurrentRun('keyboard-input');
    tree.kill();
  };
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.removeAllListeners(signal);
    process.on(signal, stop);
  }
}
