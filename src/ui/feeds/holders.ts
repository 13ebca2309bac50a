/** Locks, elections and sessions. */
import { loadInspection } from '../../recipes/index.js';
import { reportSessions } from '../../sessions/index.js';
import { checkPath } from '../../zookeeper/index.js';
import { onTreeChange, repeat, type FeedContext } from './feed.js';
import { cmd } from '../../runtime/text/suggestion.js';

export const locks = {
  command: (root: string) => cmd`zkd lock ls ${root}`,
  follow: (root: string, context: FeedContext) =>
    onTreeChange(
      checkPath(root),
      async () => {
        const { reportLocks, graphOf } = await loadInspection();
        const found = await reportLocks(await context.inquire(), root);
        return { locks: found, graph: graphOf(found) };
      },
      context,
    ),
};

export const leaders = {
  command: (root: string) => cmd`zkd leader ls ${root}`,
  follow: (root: string, context: FeedContext) =>
    onTreeChange(
      checkPath(root),
      async () => (await loadInspection()).reportElections(await context.inquire(), root),
      context,
    ),
};

export const sessions = {
  command: () => cmd`zkd session ls`,
  follow: (_: string, { inquire, signal, ownSessions }: FeedContext) =>
    repeat(
      async () => {
        const { sessions: all, view } = await reportSessions(await inquire(), false);
        const own = await ownSessions();
        return all
          .filter(({ id }) => !own.includes(id))
          .map((entry) => ({ ...entry, paths: view.ephemerals && (view.ephemerals.get(entry.id) ?? []) }));
      },
      { signal, everyMs: 1000 },
    ),
};
