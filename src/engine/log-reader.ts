/** Reads a container's log in several requests, each of which continues where the one before has ended. */
import { takeLast } from '../runtime/async/take-last.js';
import type { LogPosition } from '../runtime/text/log-position.js';
import { LINE_END_BYTES, LOG_PART_BYTES } from './container-io.js';
import type { Engine, LogLine, LogOptions } from './engine.js';

export interface LogReadOptions extends LogOptions {
  /** Leaves a line that is still being written to the next read. */
  readonly postponesUnfinished?: boolean;
}

type Lines = AsyncIterable<LogLine, void>;

/** What a read has returned. The count and the times are those of the finished lines. */
interface Extent {
  lines: number;
  /** At most this many parts were stored for all lines. */
  maxParts: number;
  firstTime: string;
  lastTime: string;
}

/** A longer tail is not kept in memory, but passed on as the engine sends it. */
const MAX_BUFFERED_LINES = 10_000;
/** The number of lines before the tail that are requested at first. */
const LEADING_LINES = 64;
const GROWTH_FACTOR = 8;

/** Yields the lines after the position, and advances it. `tail` and `since` only apply to the first read. */
export async function* readLogFrom(
  engine: Engine,
  id: string,
  position: LogPosition,
  { postponesUnfinished = false, needsWholeLines = true, ...options }: LogReadOptions,
): Lines {
  async function* keepNew(lines: Lines): Lines {
    for await (const line of lines) {
      if (line.isUnfinished && postponesUnfinished) {
        position.postpone(line);
        continue;
      }
      const newLine = position.advance(line);
      if (newLine) yield newLine;
    }
  }

  const read = (request: LogOptions): Lines => engine.logs(id, { ...request, needsWholeLines });
  const { tail, follow = false, signal } = options;
  const { since } = position;
  position.reopen();
  if (since !== undefined) return yield* keepNew(read({ follow, signal, since, isNearEnd: true }));
  if (follow) return yield* keepNew(read({ ...options, isNearEnd: true }));
  if (tail === undefined || tail > MAX_BUFFERED_LINES) return yield* keepNew(read(options));
  // More than the tail is read, because Docker counts each part of a long line, and because the position has to count
  // all lines that have the time of the last one.
  for (let count = tail + LEADING_LINES; ; count *= GROWTH_FACTOR) {
    const extent: Extent = { lines: 0, maxParts: 0, firstTime: '', lastTime: '' };
    const lines = await takeLast(keepNew(measure(read({ ...options, tail: count }), extent)), tail);
    const hasEarlierLine = extent.lines > tail && extent.firstTime < extent.lastTime;
    const isEntireLog = extent.maxParts < count;
    if (hasEarlierLine || isEntireLog) return yield* lines;
    position.reset();
  }
}

/** Passes the lines on, and adds them to `extent`. */
async function* measure(lines: Lines, extent: Extent): Lines {
  for await (const line of lines) {
    extent.maxParts += Math.ceil((Buffer.byteLength(line.line) + LINE_END_BYTES) / LOG_PART_BYTES);
    if (!line.isUnfinished) {
      extent.lines += 1;
      extent.firstTime ||= line.time;
      extent.lastTime = line.time;
    }
    yield line;
  }
}
