/**
 * Parses the response of a log call with timestamps. The engine stores a line in one or more parts, and sends each with
 * a time before it: as a frame, or without any separator if the container has a terminal.
 */
import { MIB } from '../../runtime/bytes.js';
import { parseLogTime } from '../../runtime/text/log-time.js';
import { LINE_END_BYTES, LOG_PART_BYTES, type LogLine } from '../container-io.js';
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

/** Returns whether a time in the text of a terminal's line is the engine's, and starts a later run of the container. */
export type StartsRun = (time: string, lineTime: string) => Promise<boolean>;

export interface LogFormat {
  readonly isPodman?: boolean;
  /** Without this check, no time starts a run. */
  readonly startsRun?: StartsRun;
}

/** A time in a terminal's log that may be the engine's. */
interface InnerTime {
  readonly offset: number;
  readonly time: string;
  readonly lineTime: string;
  readonly followsFullPart: boolean;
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
  format: LogFormat = {},
): AsyncGenerator<LogLine, void, undefined> {
  const partialLines = new Map<LogLine['stream'], PartialLine>();
  for await (const parts of readParts(source, format)) {
    for (const { stream, time, text, isCutOff } of parts) {
      const line = partialLines.get(stream) ?? { time, texts: [], size: 0 };
      line.texts.push(text);
      line.size += text.length;
      while (line.size > MAX_LINE_BYTES + LINE_END_BYTES) yield { time: line.time, stream, line: takeStart(line) };
      if (text.at(-1) === NEWLINE || isCutOff) {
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

/** Removes the longest allowed start from a line, and returns it. */
function takeStart(line: PartialLine): string {
  const bytes = Buffer.concat(line.texts.splice(0));
  line.texts.push(bytes.subarray(MAX_LINE_BYTES));
  line.size -= MAX_LINE_BYTES;
  return decodeLine([bytes.subarray(0, MAX_LINE_BYTES)]);
}

/**
 * Yields the parts in batches. The first byte shows whether the log has frames. This saves an inspect request; before
 * API version 1.42, no response header reports the format.
 */
async function* readParts(
  source: AsyncIterable<Buffer>,
  { isPodman = false, startsRun }: LogFormat,
): AsyncGenerator<Iterable<Part>> {
  const iterator = source[Symbol.asyncIterator]();
  try {
    const first = await iterator.next();
    if (first.done === true) return;
    const chunks = prepend(first.value, iterator);
    yield* isFrameStart(first.value) ? readFramedParts(chunks, isPodman) : readTerminalParts(chunks, startsRun);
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
async function* readTerminalParts(
  chunks: AsyncIterable<Buffer>,
  startsRun?: StartsRun,
): AsyncGenerator<Iterable<Part>> {
  let pending: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const parts: Part[] = [];
    const pieces = [...splitAfterNewlines(Buffer.concat([pending, chunk]))];
    for (const [index, piece] of pieces.entries()) {
      pending = piece;
      let next = findInnerTime(pending, 0, pieces[index + 1]);
      while (next) {
        const { offset, time, lineTime, followsFullPart } = next;
        const startsPart = followsFullPart || (await startsRun?.(time, lineTime)) === true;
        if (startsPart) {
          parts.push(toTerminalPart(pending.subarray(0, offset), !followsFullPart));
          pending = pending.subarray(offset);
        }
        next = findInnerTime(pending, startsPart ? 0 : offset + 1, pieces[index + 1]);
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
 * Finds the first time from the offset `from` on that may start a part. A full part is followed by the time of its line
 * again. It exceeds the usual size if Docker has replaced invalid bytes. The time of a later run lies between that of
 * this line and that of the next one.
 */
function findInnerTime(bytes: Buffer, from: number, nextLine: Buffer | undefined): InnerTime | undefined {
  const { time: lineTime, text } = splitTime(bytes);
  if (lineTime === '') return undefined;
  const textStart = bytes.length - text.length;
  const start = Math.max(from, textStart);
  // A part can be three times as long as usual, because U+FFFD has three bytes.
  const end = textStart + 3 * LOG_PART_BYTES + MAX_TIME_BYTES;
  for (const { 0: match, index } of bytes.toString('latin1', start, end).matchAll(TIME_IN_TEXT)) {
    const time = toUtc(match.trimEnd());
    const offset = start + index;
    const size = offset - textStart;
    const followsFullPart = time === lineTime ? size >= LOG_PART_BYTES : time > lineTime && size === LOG_PART_BYTES;
    if (followsFullPart || (time > lineTime && !isAfterLine(time, nextLine)))
      return { offset, time, lineTime, followsFullPart };
  }
  return undefined;
}

function isAfterLine(time: string, line: Buffer | undefined): boolean {
  const lineTime = line ? splitTime(line).time : '';
  return lineTime !== '' && time > lineTime;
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
