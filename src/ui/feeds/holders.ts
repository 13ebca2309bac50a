/** Locks, elections and sessions. */
import { loadInspection } from '../../recipes/index.js';
import { reportSessions } from '../../sessions/index.js';
import { checkPath } from '../../zookeeper/index.js';
import { pollOnTreeChange, poll, type FeedContext } from './feed.js';
import { cmd } from '../../runtime/text/suggestion.js';

export const locks = {
  command: (root: string) => cmd`zkd lock ls ${root}`,
  follow: (root: string, context: FeedContext) =>
    pollOnTreeChange(
      checkPath(root),
      async () => {
        const { reportLocks, graphOf } = await loadInspection();
        const found = await reportLocks(await context.openLookup(), root);
        return { locks: found, graph: graphOf(found) };
      },
      context,
    ),
};

export const leaders = {
  command: (root: string) => cmd`zkd leader ls ${root}`,
  follow: (root: string, context: FeedContext) =>
    pollOnTreeChange(
      checkPath(root),
      async () => (await loadInspection()).reportElections(await context.openLookup(), root),
      context,
    ),
};

export const sessions = {
  command: () => cmd`zkd session ls`,
  follow: (_: string, { openLookup, signal, listOwnSessions }: FeedContext) =>
    poll(
      async () => {
        const { sessions: all, view } = await reportSessions(await openLookup(), false);
        const ownIds = await listOwnSessions();
        return all
          .filter(({ id }) => !ownIds.includes(id))
          .map((entry) => ({ ...entry, paths: view.ephemerals && (view.ephemerals.get(entry.id) ?? []) }));
      },
      { signal, intervalMs: 1000 },
    ),
};
