/** Determines the events between two versions of a configuration. Pure. */
import type { Configuration } from './read.js';
import { compare } from '../../../runtime/compare.js';

export interface KeyEvent {
  readonly type: 'created' | 'changed' | 'deleted';
  readonly key: string;
  /** When the znode was written; for a deleted key or a change of only the type, when that was noticed. */
  readonly time: string;
  /** The key's version. It is null, like `dataLength`, if the key was deleted. */
  readonly version: number | null;
  readonly dataLength: number | null;
}

/** Returns the events between two configurations, sorted by key. Writing the same value again is not an event. */
export function eventsBetween(before: Configuration, after: Configuration, now: Date): KeyEvent[] {
  const events: KeyEvent[] = [];
  for (const [key, { value, type, mtime, version }] of after.keys) {
    const old = before.keys.get(key);
    const hasSameValue = old?.value.equals(value) ?? false;
    if (hasSameValue && old?.type === type) continue;
    const time = hasSameValue ? now.toISOString() : mtime;
    events.push({ type: old ? 'changed' : 'created', key, time, version, dataLength: value.length });
  }
  for (const key of before.keys.keys()) {
    if (!after.keys.has(key))
      events.push({ type: 'deleted', key, time: now.toISOString(), version: null, dataLength: null });
  }
  return events.sort((a, b) => compare(a.key, b.key));
}
