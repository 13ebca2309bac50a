/**
 * Parses the byte streams of a Docker engine: multiplexed frames, log lines and NDJSON. The functions only transform
 * async iterables and open nothing. Ending an iteration also ends its source. Formats: "Stream format" of the container
 * attach call, `docker logs --timestamps`, one JSON document per line.
 */
import type { LogLine, OutputChunk } from '../engine.js';
import { EngineApiError } from './errors.js';
import { MIB } from '../../runtime/bytes.js';

export type Frame = OutputChunk;

const HEADER_BYTES = 8;
const NEWLINE = 0x0a;
const CARRIAGE_RETURN = 0x0d;
/** The stream types in the first byte of a frame's header. */
const STDERR_FRAME = 2;
const ERROR_FRAME = 3;
/** Longer lines are split, so that a log without line ends does not fill the memory. */
const MAX_LINE_BYTES = MIB;

/**
 * Splits a multiplexed stream into frames, wherever its chunks begin and end. Frames larger than `maxBufferedBytes` are
 * yielded in parts as they arrive, so that they are not copied. Rejects if the engine sends an error frame.
 */
export async function* readFrames(
  source: AsyncIterable<Buffer>,
  maxBufferedBytes = Number.POSITIVE_INFINITY,
): AsyncGenerator<Frame, void, undefined> {
  for await (const batch of framesByChunk(source, maxBufferedBytes)) yield* batch;
}

/**
 * Yields one batch of frames for each chunk. Each batch must be consumed before the next one is requested. Batches are
 * used for speed: a log has a frame for each line, and one step of an async generator costs more than parsing a frame.
 */
async function* framesByChunk(
  source: AsyncIterable<Buffer>,
  maxBufferedBytes = Number.POSITIVE_INFINITY,
): AsyncGenerator<Iterable<Frame>, void, undefined> {
  let pending: Buffer = Buffer.alloc(0);
  let stream: Frame['stream'] = 'stdout';
  /** How much of the last frame is still to come. */
  let remainingBytes = 0;
  function* split(chunk: Buffer): Generator<Frame, void, undefined> {
    if (remainingBytes > 0) yield { stream, data: chunk.subarray(0, remainingBytes) };
    const next = chunk.subarray(remainingBytes);
    remainingBytes = Math.max(remainingBytes - chunk.length, 0);
    pending = pending.length === 0 ? next : Buffer.concat([pending, next]);
    while (pending.length >= HEADER_BYTES) {
      const kind = pending[0];
      const end = HEADER_BYTES + pending.readUInt32BE(4);
      const mustBeComplete = kind === ERROR_FRAME || end - HEADER_BYTES <= maxBufferedBytes;
      if (pending.length < end && mustBeComplete) break;
      const data = pending.subarray(HEADER_BYTES, end);
      if (kind === ERROR_FRAME) throw new EngineApiError(500, data.toString('utf8').trim());
      remainingBytes = Math.max(end - pending.length, 0);
      pending = pending.subarray(end);
      stream = kind === STDERR_FRAME ? 'stderr' : 'stdout';
      yield { stream, data };
    }
  }
  for await (const chunk of source) yield split(chunk);
  if (pending.length > 0 || remainingBytes > 0) throw new Error('the stream ended in the middle of a frame');
}

/**
 * Parses the log lines of a log call with timestamps, for containers with or without a terminal. The engine stores long
 * lines in parts of 16 KiB; they are joined again, with the time of the first part.
 */
export async function* readLogLines(source: AsyncIterable<Buffer>): AsyncGenerator<LogLine, void, undefined> {
  const partialLines = new Map<Frame['stream'], { time: string; parts: Buffer[]; size: number }>();
  function* completedBy({ stream, data }: Frame): Generator<LogLine, void, undefined> {
    for (const part of splitAfterNewlines(data)) {
      const { time, text } = splitTimestamp(part);
      const line = partialLines.get(stream) ?? { time, parts: [], size: 0 };
      line.parts.push(text);
      line.size += text.length;
      if (text.at(-1) === NEWLINE || line.size >= MAX_LINE_BYTES) {
        partialLines.delete(stream);
        yield logLine(stream, line);
      } else {
        partialLines.set(stream, line);
      }
    }
  }
  for await (const batch of logFrames(source))
    for (const frame of batch) for (const line of completedBy(frame)) yield line;
  for (const [stream, line] of partialLines) yield logLine(stream, line);
}

/** Formats a time for the log call as `seconds.nanoseconds`. A number would lose the nanoseconds. */
export function formatTimeQuery(since: number | string | undefined): string | undefined {
  if (since === undefined) return undefined;
  if (typeof since === 'number') return String(since);
  const fraction = /\.(\d{1,9})/.exec(since)?.[1] ?? '';
  return `${Math.floor(Date.parse(since) / 1000)}.${fraction.padEnd(9, '0')}`;
}

/** Yields the lines of a stream without their line ends, and skips empty ones. */
export async function* readLines(source: AsyncIterable<Buffer>): AsyncGenerator<string, void, undefined> {
  let parts: Buffer[] = [];
  for await (const chunk of source) {
    for (const part of splitAfterNewlines(chunk)) {
      parts.push(part);
      if (part.at(-1) !== NEWLINE) continue;
      const line = decodeLine(parts);
      parts = [];
      if (line !== '') yield line;
    }
  }
  const rest = decodeLine(parts);
  if (rest !== '') yield rest;
}

/**
 * Yields the frames of a log. The log of a container with a terminal is not multiplexed. The format is detected from
 * the first byte: a frame starts with 0 to 3, and a plain line with the first digit of its timestamp. This saves an
 * inspect request; before API version 1.42, no response header reports the format.
 */
async function* logFrames(source: AsyncIterable<Buffer>): AsyncGenerator<Iterable<Frame>, void, undefined> {
  const iterator = source[Symbol.asyncIterator]();
  try {
    const first = await iterator.next();
    if (first.done === true) return;
    const chunks = prepend(first.value, iterator);
    if ((first.value[0] ?? 0) <= ERROR_FRAME) yield* framesByChunk(chunks);
    else for await (const line of readLines(chunks)) yield [{ stream: 'stdout', data: Buffer.from(`${line}\n`) }];
  } finally {
    await iterator.return?.();
  }
}

async function* prepend(first: Buffer, rest: AsyncIterator<Buffer>): AsyncGenerator<Buffer, void, undefined> {
  yield first;
  for (let next = await rest.next(); next.done !== true; next = await rest.next()) yield next.value;
}

function* splitAfterNewlines(data: Buffer): Generator<Buffer, void, undefined> {
  for (let start = 0; start < data.length;) {
    const newline = data.indexOf(NEWLINE, start);
    const end = newline === -1 ? data.length : newline + 1;
    yield data.subarray(start, end);
    start = end;
  }
}

function splitTimestamp(part: Buffer): { time: string; text: Buffer } {
  const time = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z(?= |\n|$)/.exec(part.toString('latin1', 0, 40))?.[0] ?? '';
  const skipped = time.length + (time !== '' && part[time.length] === 0x20 ? 1 : 0);
  return { time, text: part.subarray(skipped) };
}

function logLine(stream: Frame['stream'], { time, parts }: { time: string; parts: readonly Buffer[] }): LogLine {
  return { time, stream, line: decodeLine(parts) };
}

/**
 * Decodes a complete line without its line end. The parts are joined first, because one part may end in the middle of a
 * character.
 */
function decodeLine(parts: readonly Buffer[]): string {
  const [first] = parts;
  const bytes = first && parts.length === 1 ? first : Buffer.concat(parts);
  return bytes.toString('utf8', 0, bytes.length - lineEndLength(bytes));
}

function lineEndLength(line: Buffer): number {
  if (line.at(-1) !== NEWLINE) return 0;
  return line.at(-2) === CARRIAGE_RETURN ? 2 : 1;
}
