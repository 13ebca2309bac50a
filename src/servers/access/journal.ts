/** Reads the log of a systemd unit through a shell. It polls journald, so that nothing keeps running on the host. */
import type { LogLine } from '../../engine/index.js';
import { pause } from '../../runtime/async/pause.js';
import { parseStoredObject } from '../../runtime/stored-format.js';
import { asShellWord } from '../../runtime/text/encode-text.js';
import { toLogTime } from '../../runtime/text/log-time.js';
import { decodeLines, POLL_INTERVAL_MS } from './log-stream.js';
import type { LogCursor, LogOptions, LogStream, LogStreamOptions } from './server-access.js';
import type { Shell } from './shell.js';

export async function* readJournal(
  shell: Shell,
  unit: string,
  cursor: LogCursor,
  options: LogStreamOptions,
): LogStream {
  const { since = '', follow, signal } = options;
  for (;;) {
    const isOnlyForCursor = options.tail === 0 && cursor.journal === undefined;
    const words = [`--unit=${unit}`, selectEntries(cursor, options)].map(asShellWord).join(' ');
    for await (const json of decodeLines(shell.run(`journalctl --quiet --all --output=json ${words} </dev/null`))) {
      const entry = parseStoredObject(json);
      if (typeof entry?.['__CURSOR'] !== 'string') continue;
      cursor.journal = entry['__CURSOR'];
      if (!isOnlyForCursor) yield* toLines(entry).filter(({ time }) => time >= since);
    }
    if (!follow) return;
    await pause(POLL_INTERVAL_MS, signal);
  }
}

function selectEntries({ journal }: LogCursor, { tail, since }: LogOptions): string {
  if (journal !== undefined) return `--after-cursor=${journal}`;
  if (tail !== undefined) return `--lines=${Math.max(tail, 1)}`;
  return since === undefined ? '--no-tail' : `--since=@${Math.floor(Date.parse(since) / 1000)}`;
}

function toLines({
  MESSAGE: message,
  __REALTIME_TIMESTAMP: microseconds,
}: Readonly<Record<string, unknown>>): LogLine[] {
  // A message with control characters is an array of bytes.
  const text = Array.isArray(message) ? Buffer.from(message as number[]).toString() : message;
  if (typeof text !== 'string') return [];
  const time = toLogTime(Number(microseconds) / 1000);
  return text.split('\n').map((line) => ({ time, stream: 'stdout', line }));
}
