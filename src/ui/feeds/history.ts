/** The feed for the history of a znode. */
import { VersionReader, type PastChange, type PastValue } from '../../operations/history/index.js';
import { ownerOfChange } from '../../cli/render/undo/history.js';
import { hasCode } from '../../errors.js';
import { systemClock } from '../../runtime/async/retry-until.js';
import { MIB } from '../../runtime/bytes.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { readOwners } from '../../servers/sessions/index.js';
import { readStat } from '../../znodes/index.js';
import { checkPath, formatHex } from '../../zookeeper/index.js';
import { withDataFiles } from '../data-files.js';
import { idOfChange, showAcl, showValue, type ShownValue, type Visibility } from '../past-changes.js';
import { isHidden } from '../secret-filter.js';
import type { FeedContext } from './feed.js';

/** The limit for all texts of one update. The newest changes come first. */
const MAX_TEXT_BYTES = 4 * MIB;
const CHECK_INTERVAL_MS = 500;
/** A deletion deep in the tree does not change the znode's stat, so the logs are also read at this interval. */
const REFRESH_INTERVAL_MS = 60_000;
/** The feed pauses this many times as long as it took to read the logs, so that a busy znode causes little load. */
const PAUSE_FACTOR = 2;
/** Each read of external servers logs in on all of them. */
const MIN_EXTERNAL_PAUSE_MS = 5000;

function showChanges(changes: readonly PastChange[], visibility: Visibility) {
  let remainingBytes = MAX_TEXT_BYTES;
  const show = (path: string, value: PastValue | undefined): ShownValue | null => {
    if (!value) return null;
    const shown = showValue(path, value, visibility, remainingBytes);
    if (shown.state === 'text') remainingBytes -= Buffer.byteLength(shown.text);
    return shown;
  };
  return changes.map((change) => {
    const { type, path, cause, deletedCount, isEphemeral, createsEphemeral, data, acl } = change;
    return {
      id: idOfChange(change),
      zxid: formatHex(change.zxid),
      time: new Date(change.timeMs).toISOString(),
      session: formatHex(change.session),
      type,
      path,
      cause,
      deletedCount,
      isEphemeral,
      createsEphemeral,
      // What a client has declared about itself is the data of some other znode, which may have been secret.
      declared: visibility.showsSecrets ? change.declared : null,
      data: data && { before: show(path, data.before), after: show(path, data.after) },
      acl: acl && {
        before: acl.before?.content && showAcl(acl.before.content),
        after: showAcl(acl.after.content ?? []),
      },
    };
  });
}

async function readHistory(path: string, reader: VersionReader, context: FeedContext) {
  const { signal, showsSecrets } = context;
  const lookup = await context.openLookup();
  const { session, warn } = lookup;
  const [{ changes, isTruncated, sinceMs }, owners] = await Promise.all([
    withDataFiles(context, { signal, warn }, (source) => reader.read(source, ({ message }) => warn(message))),
    readOwners(lookup, []),
  ]);
  const isHiddenNow = await isHidden(session, path, context);
  const ownIds = await context.listOwnSessions();
  return {
    changes: showChanges(changes, { showsSecrets, isHiddenNow }).map(({ declared, ...change }) => ({
      ...change,
      owner: ownerOfChange({ session: change.session, declared }, owners),
      isOwn: ownIds.includes(change.session),
    })),
    isTruncated,
    since: sinceMs === undefined ? null : new Date(sinceMs).toISOString(),
    exists: (await readStat(session, path)) !== null,
  };
}

/** Returns a text that changes with the znode, its list of children, and the visibility of its data. */
async function readRevision(path: string, context: FeedContext): Promise<string> {
  const { session } = await context.openLookup();
  return JSON.stringify(await Promise.all([readStat(session, path), isHidden(session, path, context)]));
}

export const historyFeed = {
  command: (path: string) => cmd`zkd znode history ${path} --recursive --data`,
  // Files that zkd cannot reach stay so for a while, and repeated logins could get the user locked out.
  retryDelayMs: (error: unknown) => (hasCode(error, 'usage', 'denied') ? REFRESH_INTERVAL_MS : 0),
  async *follow(path: string, context: FeedContext) {
    const { signal, managedCluster } = context;
    const minPauseMs = managedCluster ? 0 : MIN_EXTERNAL_PAUSE_MS;
    const { chroot } = await context.connection();
    const reader = new VersionReader(checkPath(path), chroot);
    for (;;) {
      const revision = await readRevision(path, context);
      const startedAt = performance.now();
      const data = await readHistory(path, reader, context);
      const durationMs = performance.now() - startedAt;
      yield data;
      await systemClock.sleep(Math.max(PAUSE_FACTOR * durationMs, minPauseMs), signal);
      const dueAt = performance.now() + Math.max(REFRESH_INTERVAL_MS, 20 * durationMs);
      while (performance.now() < dueAt && revision === (await readRevision(path, context)))
        await systemClock.sleep(CHECK_INTERVAL_MS, signal);
    }
  },
};
