/** Gives the web UI access to the snapshots and logs of its ensemble. */
import { openData, withProgress, type DataSource } from '../backup/index.js';
import { ZkdError } from '../errors.js';
import { withCleanUp } from '../runtime/async/clean-up.js';
import type { UiContext } from './context.js';

interface ReadOptions {
  readonly signal: AbortSignal;
  readonly warn: (text: string) => void;
}

/** Returns what the module `backup` needs to read the files. Its steps are not shown, but its warnings are. */
export function describeFiles({ managedCluster, probe, engine }: UiContext, { signal, warn }: ReadOptions) {
  if (!managedCluster) {
    throw new ZkdError(
      'usage',
      "The web UI reads the servers' data files only for an ensemble that is selected by name",
      {
        suggestions: ['Start the web UI with --cluster NAME'],
      },
    );
  }
  const observer = { start() {}, end() {}, update() {}, warn };
  return { origin: { cluster: managedCluster.name }, context: { probe, signal, observer, openEngine: engine } };
}

export function withDataFiles<Result>(
  uiContext: UiContext,
  options: ReadOptions,
  read: (source: DataSource) => Promise<Result>,
): Promise<Result> {
  const { origin, context } = describeFiles(uiContext, options);
  return withCleanUp(async (defer) => {
    const { source } = await openData(origin, ['datalog'], { ...context, defer });
    return read(withProgress(source, options.signal, () => undefined));
  });
}
