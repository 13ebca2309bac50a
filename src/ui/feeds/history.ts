/** The feed for the history of a znode. */
import { History, openData, withProgress, type HistoryEntry } from '../../backup/index.js';
import { ensembleOrigin } from '../../cli/flags/data-origin.js';
import { historyDocument } from '../../cli/render/history.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { readOwners } from '../../sessions/index.js';
import { checkPath } from '../../zookeeper/index.js';
import type { FeedContext } from './feed.js';

const MAX_RESULTS = 200;

export const history = {
  command: (path: string) => cmd`zkd znode history ${path}`,
  async *follow(path: string, { managedCluster, probe, signal, engine, openLookup }: FeedContext) {
    const lookup = await openLookup();
    const { warn } = lookup;
    const observer = { start() {}, end() {}, update() {}, warn };
    yield await withCleanUp(async (defer) => {
      const { source } = await openData(ensembleOrigin(managedCluster?.name), ['datalog'], {
        probe,
        signal,
        observer,
        defer,
        openEngine: engine,
      });
      let last: HistoryEntry[] = [];
      const reading = new History({ path: checkPath(path), recursive: false }).read(
        withProgress(source, signal, () => undefined),
        ({ message }) => warn(message),
      );
      for await (const entries of reading) last = [...last, ...entries].slice(-MAX_RESULTS);
      if (last.length === MAX_RESULTS) warn(`Only the last ${MAX_RESULTS} changes are shown`);
      const owners = await readOwners(lookup, []);
      return last.reverse().map((entry) => historyDocument(entry, false, owners));
    });
  },
};
