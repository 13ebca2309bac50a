/** Reports each change of a key. */
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { eventsBetween, type KeyEvent } from './events.js';
import { followConfiguration } from './follow.js';
import type { Configuration } from './read.js';

/**
 * How long the keys must stay unchanged before events are reported. A short delay is enough, because keys that zkd
 * changes together are always reported together.
 */
const SETTLE_MS = 50;

export interface KeyWatchContext {
  readonly open: () => Promise<ZooKeeperSession>;
  readonly signal: AbortSignal;
  /** Called once with the number of existing keys. */
  readonly onStart: (count: number) => void;
  readonly onConnection: (isConnected: boolean) => void;
  /** Called once for each node that is not readable. */
  readonly onDenied: (path: string) => void;
}

/** Yields the changes of keys below the prefix from now on. Rejects like `followConfiguration`. */
export async function* watchKeys(
  context: KeyWatchContext,
  { root, prefix }: { readonly root: string; readonly prefix?: string },
): AsyncGenerator<KeyEvent, void, undefined> {
  const { open, signal, onConnection } = context;
  const denied = new Set<string>();
  let before: Configuration | undefined;
  const request = { root, settleMs: SETTLE_MS, prefix };
  for await (const current of followConfiguration({ open, signal, onConnection }, request)) {
    for (const path of current.denied) {
      if (!denied.has(path)) context.onDenied(path);
      denied.add(path);
    }
    if (before) yield* eventsBetween(before, current, new Date());
    else context.onStart(current.keys.size);
    before = current;
  }
}
