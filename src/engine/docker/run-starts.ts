/**
 * Finds out where a later run starts in Docker's log of a terminal. If a program ends in the middle of a line, the time
 * of the next run's first line follows in the same line. A time that the program has printed looks the same.
 */
import { parseLogTime } from '../../runtime/text/log-time.js';
import type { DockerClient } from './client.js';
import type { StartsRun } from './log-lines.js';

/** For each check, the engine decodes the log from its start. After so many times that were text, none is checked. */
const MAX_TEXT_TIMES = 10;

/** Returns the check for one read of a log. It answers yes only if the engine has stored a part with that very time. */
export function createRunCheck(docker: DockerClient, id: string): StartsRun {
  const textTimes = new Set<string>();
  let lastStart: Promise<string> | undefined;

  async function readLastStart(): Promise<string> {
    const { State } = await docker.getContainer(id).inspect();
    return parseLogTime(State.StartedAt)?.time ?? '';
  }

  async function hasPartAt(time: string): Promise<boolean> {
    for await (const line of await docker.openLog('container', id, { since: time })) return line.time === time;
    return false;
  }

  return async (time, lineTime) => {
    if (textTimes.has(time) || textTimes.size >= MAX_TEXT_TIMES) return false;
    // The container may have been removed since. The text then stays as it is.
    lastStart ??= readLastStart().catch(() => '');
    if (lineTime >= (await lastStart)) return false;
    const isStored = await hasPartAt(time).catch(() => false);
    if (!isStored) textTimes.add(time);
    return isStored;
  };
}
