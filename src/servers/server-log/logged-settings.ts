/** Reads the settings that a server logs at its startup. Pure. */
import type { LogEntry } from './entries.js';
import { splitRuns } from './server-state.js';

const SETTING = /^(tickTime|initLimit|syncLimit|m(?:in|ax)SessionTimeout) set to (\d+)/;
const VERSION = /^Server environment:zookeeper\.(version)=(\d+\.\d+\.\d+)/;

/** Returns the settings of the last startup by their keys in zoo.cfg, and the `version`. It requires the level INFO. */
export function readLoggedSettings(entries: readonly LogEntry[]): ReadonlyMap<string, string> {
  const settings = new Map<string, string>();
  for (const { message } of splitRuns(entries).at(-1) ?? []) {
    const [, key, value] = SETTING.exec(message) ?? VERSION.exec(message) ?? [];
    if (key !== undefined && value !== undefined) settings.set(key, value);
  }
  return settings;
}
