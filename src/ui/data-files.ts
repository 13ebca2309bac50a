/** Gives the web UI access to the snapshots and logs of its ensemble. */
import { openData, withProgress, type DataSource } from '../operations/data/index.js';
import { withCleanUp } from '../runtime/async/clean-up.js';
import type { UiContext } from './context.js';

interface ReadOptions {
  readonly signal: AbortSignal;
  readonly warn: (text: string) => void;
}

/** Returns what the module `data` needs to read the files. Its steps are not shown, but its warnings are. */
export async function describeFiles(uiContext: UiContext, { signal, warn }: ReadOptions) {
  const { findDataOrigin, probe, engine } = uiContext;
  const origin = await findDataOrigin();
  const observer = { start() {}, end() {}, update() {}, warn };
  return { origin, context: { probe, signal, observer, openEngine: engine } };
}

export async function withDataFiles<Result>(
  uiContext: UiContext,
  options: ReadOptions,
  read: (source: DataSource) => Promise<Result>,
): Promise<Result> {
  const { origin, context } = await describeFiles(uiContext, options);
  return withCleanUp(async (defer) => {
    const { source } = await openData(origin, ['datalog'], { ...context, defer });
    return read(withProgress(source, options.signal, () => undefined));
  });
}
