/** Reads an export from a file or a pipe as a stream, so that memory use does not grow with the file. */
import type { ZkdError } from '../../errors.js';
import { detectGzip } from '../../runtime/streams/detect-gzip.js';
import { splitIntoLines } from '../../runtime/streams/line-batches.js';
import type { InputChunks } from '../../runtime/streams/open-input.js';
import type { Bytes } from '../../runtime/streams/tar.js';
import { untilAborted } from '../../runtime/streams/until-aborted.js';
import { decodeChunks, EncodingError } from '../../runtime/text/decode-text.js';
import { parentPath } from '../../zookeeper/index.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { decompressExport } from './compressed-export.js';
import { findOtherExportError, mayBeOtherExport } from './other-exports.js';
import { invalidExportError, parseLine, type TreeHeader, type TreeRecord } from './record-format.js';
import { comparePaths, isWithin } from '../tree/tree-path.js';
import { MIB } from '../../runtime/bytes.js';

export interface TreeExport {
  readonly header: TreeHeader;
  /**
   * The records, which can be read once. Reading rejects with `usage` at a line that is invalid or out of order. It
   * also rejects if the file was truncated or edited, so that the final line is missing or states the wrong number of
   * nodes.
   */
  readonly records: AsyncGenerator<TreeRecord, void, undefined>;
}

/** The maximum length of a line. It is several times the length of the largest node, even with every byte escaped. */
const MAX_LINE_LENGTH = 32 * MIB;

/**
 * Reads the header. Rejects with `usage` if the input is not an export, or has a version that this zkd cannot read. An
 * export that is compressed with gzip is checked to its end first.
 */
export async function readExport(chunks: InputChunks, signal?: AbortSignal): Promise<TreeExport> {
  const { isGzip, bytes } = await detectGzip(untilAborted(chunks, signal));
  if (!isGzip) return parseExport(bytes);
  const check = (unpacked: Bytes): Promise<void> => checkExport(untilAborted(unpacked, signal));
  return parseExport(untilAborted(decompressExport(bytes, check), signal));
}

async function checkExport(bytes: Bytes): Promise<void> {
  const { records } = await parseExport(bytes);
  let next = await records.next();
  while (next.done !== true) next = await records.next();
}

async function parseExport(chunks: Bytes): Promise<TreeExport> {
  const lines = readLines(chunks);
  const first = await lines.next();
  if (first.done === true) throw invalidExportError('The export is empty', 1);
  if (mayBeOtherExport(first.value.text)) await rejectOtherExport(first.value.text, lines);
  const line = parseLine(first.value.text, 1);
  if (line.type !== 'header') throw invalidExportError('The export does not start with its header', 1);
  return { header: line, records: parseRecords(lines) };
}

/** The number of lines within which the header of a reformatted export names its format, even with sorted fields. */
const MAX_HEADER_LINES = 8;

/** Call this only for a first line that is no header, because it consumes the next lines. */
async function rejectOtherExport(firstLine: string, lines: AsyncIterable<Line>): Promise<void> {
  const start = [firstLine];
  for await (const { text } of lines) {
    start.push(text);
    if (start.length === MAX_HEADER_LINES) break;
  }
  const error = findOtherExportError(start);
  if (error) throw error;
}

interface Line {
  readonly text: string;
  readonly number: number;
}

async function* parseRecords(
  lines: AsyncGenerator<Line, void, undefined>,
): AsyncGenerator<TreeRecord, void, undefined> {
  let count = 0;
  let lastPath = '';
  for await (const { text, number: lineNumber } of lines) {
    const line = parseLine(text, lineNumber);
    if (line.type === 'header')
      throw invalidExportError(`Line ${lineNumber} of the export is a second header`, lineNumber);
    if (line.type === 'end') {
      if (line.nodes !== count)
        throw invalidExportError(
          `The export has ${count} nodes, not ${line.nodes} as its last line states`,
          lineNumber,
        );
      const nextLine = await lines.next();
      if (nextLine.done !== true)
        throw invalidExportError(
          `Line ${nextLine.value.number} of the export comes after its end`,
          nextLine.value.number,
        );
      return;
    }
    const { path } = line.record;
    const parent = parentPath(path);
    // A node comes directly after its parent or the parent's other descendants.
    if (count > 0 && parent !== null && !isWithin(parent, lastPath))
      throw invalidExportError(
        `Line ${lineNumber} of the export is ${path}, but its parent ${parent} does not come before it`,
        lineNumber,
      );
    if (count > 0 && comparePaths(lastPath, path) >= 0)
      throw invalidExportError(`Line ${lineNumber} of the export is out of order: ${path}`, lineNumber);
    count += 1;
    lastPath = path;
    yield line.record;
  }
  throw invalidExportError(`The export is truncated: its last line is missing (${count} nodes read)`, count + 1);
}

/** Yields the non-empty lines. Splitting at LF, CRLF and CR is safe, because JSON strings escape these characters. */
async function* readLines(chunks: Bytes): AsyncGenerator<Line, void, undefined> {
  // A znode may contain U+FFFD, so only the decoder can tell whether the file is damaged.
  const batches = splitIntoLines(decodeChunks(chunks, { isStrict: true }), { maxLength: MAX_LINE_LENGTH });
  let number = 0;
  try {
    for await (const batch of batches) {
      for (const text of batch) {
        number += 1;
        if (text.length > MAX_LINE_LENGTH) throw invalidExportError(`Line ${number} of the export is too long`, number);
        if (text.includes('\0')) throw notTextError(number, 'has a zero byte: save it as UTF-8');
        if (text.trim() !== '') yield { text, number };
      }
    }
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error;
    throw notTextError(number + 1, 'is not valid UTF-8');
  }
}

const notTextError = (line: number, problem: string): ZkdError =>
  invalidExportError(`Line ${line} of the export ${problem}`, line).with({
    suggestions: [advice`If the file is a backup: ${cmd`zkd znode restore PATH --backup FILE`}`],
  });
