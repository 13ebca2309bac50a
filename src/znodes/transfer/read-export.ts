/** Reads an export from a file or a pipe as a stream, so that memory use does not grow with the file. */
import { detectGzip } from '../../runtime/streams/detect-gzip.js';
import type { InputChunks } from '../../runtime/streams/open-input.js';
import type { Bytes } from '../../runtime/streams/tar.js';
import { detectUtf16 } from '../../runtime/text/decode-text.js';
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
export async function readExport(chunks: InputChunks): Promise<TreeExport> {
  const { isGzip, bytes } = await detectGzip(chunks);
  return parseExport(isGzip ? decompressExport(bytes, checkExport) : bytes);
}

async function checkExport(bytes: Bytes): Promise<void> {
  const { records } = await parseExport(bytes);
  let next = await records.next();
  while (next.done !== true) next = await records.next();
}

async function parseExport(chunks: Bytes): Promise<TreeExport> {
  const lines = splitLines(chunks);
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
async function* splitLines(chunks: Bytes): AsyncGenerator<Line, void, undefined> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let rest = '';
  let lineNumber = 0;
  for await (const chunk of chunks) {
    decoder ??= new TextDecoder(detectUtf16(chunk) ?? 'utf-8', { fatal: true });
    let text = decodeChunk(chunk, decoder, lineNumber + 1);
    // A trailing carriage return may be the first half of a Windows line ending.
    if (rest.endsWith('\r')) {
      rest = rest.slice(0, -1);
      text = `\r${text}`;
    }
    const pieces = text.split(/\n|\r(?=[^\n])/);
    pieces[0] = `${rest}${pieces[0] ?? ''}`;
    rest = pieces.pop() ?? '';
    if (rest.length > MAX_LINE_LENGTH)
      throw invalidExportError(`Line ${lineNumber + pieces.length + 1} of the export is too long`, lineNumber + 1);
    for (const line of pieces) {
      lineNumber += 1;
      if (line.trim() !== '') yield { text: line, number: lineNumber };
    }
  }
  if (rest.trim() !== '') yield { text: rest, number: lineNumber + 1 };
}

function decodeChunk(chunk: Uint8Array, decoder: InstanceType<typeof TextDecoder>, line: number): string {
  try {
    return decoder.decode(chunk, { stream: true });
  } catch {
    throw invalidExportError(`The export is neither UTF-8 nor UTF-16, at line ${line} or after it`, line).with({
      suggestions: [advice`If the file is a backup: ${cmd`zkd znode restore PATH --backup FILE`}`],
    });
  }
}
