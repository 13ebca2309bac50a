/**
 * Parses the response of a log call with timestamps. The engine stores a line in one or more parts, and sends each with
 * a time before it: as a frame, or without any separator if the container has a terminal.
 */
import { MIB } from '../../runtime/bytes.js';
import { parseLogTime } from '../../runtime/text/log-time.js';
import { LOG_PART_BYTES, type LogLine } from '../container-io.js';
import { decodeLine, framesByChunk, isFrameStart, NEWLINE, splitAfterNewlines } from './streams.js';

interface Part {
  readonly stream: LogLine['stream'];
  readonly time: string;
  readonly text: Buffer;
  /** Whether the program has ended here, in the middle of a line. */
  readonly isCutOff: boolean;
}

interface PartialLine {
  readonly time: string;
  readonly texts: Buffer[];
  size: number;
}

/** Longer lines are split, so that a log without line ends does not fill the memory. */
const MAX_LINE_BYTES = MIB;
const SPACE = 0x20;
/** Podman writes the time in its machine's zone, and in whole seconds before 5.8. */
const LEADING_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)(?= |\n|$)/;
const TIME_IN_TEXT = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}(?:Z|[+-]\d\d:\d\d) /g;
const UTC_TIME_LENGTH = '2000-01-01T00:00:00.000000000Z'.length;
const MAX_TIME_BYTES = 40;

/** Yields the lines. Each has the time of its first part. */
export async function* readLogLines(
  source: AsyncIterable<Buffer>,
  { isPodman = false } = {},
): AsyncGenerator<LogLine, void, undefined> {
  const partialLines = new Map<LogLine['stream'], PartialLine>();
  for await (const parts of readParts(source, isPodman)) {
    for (const { stream, time, text, isCutOff } of parts) {
      const line = partialLines.get(stream) ?? { time, texts: [], size: 0 };
      line.texts.push(text);
      line.size += text.length;
      if (text.at(-1) === NEWLINE || isCutOff || line.size >= MAX_LINE_BYTES) {
        partialLines.delete(stream);
        yield { time: line.time, stream, line: decodeLine(line.texts) };
      } else {
        partialLines.set(stream, line);
      }
    }
  }
  for (const [stream, { time, texts }] of partialLines)
    yield { time, stream, line: decodeLine(texts), isUnfinished: true };
}

/**
 * Yields the parts in batches. The first byte shows whether the log has frames. This saves an inspect request; before
 * API version 1.42, no response header reports the format.
 */
async function* readParts(source: AsyncIterable<Buffer>, isPodman: boolean): AsyncGenerator<Iterable<Part>> {
  const iterator = source[Symbol.asyncIterator]();
  try {
    const first = await iterator.next();
    if (first.done === true) return;
    const chunks = prepend(first.value, iterator);
    yield* isFrameStart(first.value) ? readFramedParts(chunks, isPodman) : readTerminalParts(chunks);
  } finally {
    await iterator.return?.();
  }
}

async function* prepend(first: Buffer, rest: AsyncIterator<Buffer>): AsyncGenerator<Buffer, void, undefined> {
  yield first;
  for (let next = await rest.next(); next.done !== true; next = await rest.next()) yield next.value;
}

/** Podman stores whatever a program has written at once. Docker stores a short part only when the program ends. */
async function* readFramedParts(chunks: AsyncIterable<Buffer>, isPodman: boolean): AsyncGenerator<Iterable<Part>> {
  for await (const frames of framesByChunk(chunks)) {
    yield (function* (): Generator<Part> {
      for (const { stream, data } of frames) {
        for (const part of splitAfterNewlines(data)) {
          const { time, text } = splitTime(part);
          yield { stream, time, text, isCutOff: !isPodman && text.length < LOG_PART_BYTES };
        }
      }
    })();
  }
}

/** Splits Docker's log of a terminal, in which only a line end or the next time shows where a part ends. */
async function* readTerminalParts(chunks: AsyncIterable<Buffer>): AsyncGenerator<Iterable<Part>> {
  let pending: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const parts: Part[] = [];
    for (const piece of splitAfterNewlines(Buffer.concat([pending, chunk]))) {
      pending = piece;
      for (let next = findNextPart(pending); next; next = findNextPart(pending)) {
        parts.push(toTerminalPart(pending.subarray(0, next.offset), next.isNewLine));
        pending = pending.subarray(next.offset);
      }
      if (pending.at(-1) !== NEWLINE && pending.length < MAX_LINE_BYTES) continue;
      parts.push(toTerminalPart(pending, false));
      pending = Buffer.alloc(0);
    }
    yield parts;
  }
  if (pending.length > 0) yield [toTerminalPart(pending, false)];
}

const toTerminalPart = (part: Buffer, isCutOff: boolean): Part => ({ stream: 'stdout', ...splitTime(part), isCutOff });

/**
 * Finds the time that starts the next part. The parts of one line repeat its time, and a line of the next run has a
 * later one. An earlier time is text, because a program prints its own time before the engine receives the line.
 */
function findNextPart(bytes: Buffer): { offset: number; isNewLine: boolean } | undefined {
  const { time, text } = splitTime(bytes);
  if (time === '') return undefined;
  for (const { 0: match, index } of text.toString('latin1').matchAll(TIME_IN_TEXT)) {
    const nextTime = toUtc(match.trimEnd());
    const isFullPart = index >= LOG_PART_BYTES;
    if (nextTime > time || (nextTime === time && isFullPart))
      return { offset: bytes.length - text.length + index, isNewLine: !isFullPart };
  }
  return undefined;
}

function splitTime(part: Buffer): { time: string; text: Buffer } {
  const time = LEADING_TIME.exec(part.toString('latin1', 0, MAX_TIME_BYTES))?.[0];
  if (time === undefined) return { time: '', text: part };
  const skipped = time.length + (part[time.length] === SPACE ? 1 : 0);
  return { time: toUtc(time), text: part.subarray(skipped) };
}

/** Converts a time to UTC with nanoseconds, so that times can be compared as strings. */
function toUtc(time: string): string {
  if (time.length === UTC_TIME_LENGTH && time.endsWith('Z')) return time;
  return parseLogTime(time)?.time ?? '';
}
