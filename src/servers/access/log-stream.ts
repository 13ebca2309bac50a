/** Helpers for the implementations of {@link ServerAccess.streamLog}. */
import type { LogLine } from '../../engine/index.js';
import { splitIntoLines } from '../../runtime/streams/line-batches.js';
import { decodeChunks } from '../../runtime/text/decode-text.js';
import { LogPosition } from '../../runtime/text/log-position.js';
import type { LogCursor, LogStream } from './server-access.js';
import { Unavailable } from './unavailable.js';

/** Longer lines are split, so that a file without line ends cannot fill the memory. */
const MAX_LINE_LENGTH = 1024 * 1024;

/** The time between two reads of a log that is followed through a shell. */
export const POLL_INTERVAL_MS = 500;

export const createLogCursor = (): LogCursor => ({ position: new LogPosition() });

/** Returns all lines of a stream that does not follow its log. */
export async function collectLog(stream: LogStream): Promise<LogLine[] | Unavailable> {
  const lines: LogLine[] = [];
  for await (const item of stream) {
    if (item instanceof Unavailable) return item;
    lines.push(item);
  }
  return lines;
}

/** Yields the lines of a log, without their line ends. */
export async function* decodeLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string, void, undefined> {
  const options = { maxLength: MAX_LINE_LENGTH, keepsCarriageReturns: true };
  for await (const lines of splitIntoLines(decodeChunks(chunks), options)) yield* lines;
}
