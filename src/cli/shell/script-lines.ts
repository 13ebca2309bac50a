/** Reads the lines of piped input as they arrive. */
import { isUtf8 } from 'node:buffer';
import { ZkdError } from '../../errors.js';
import type { InputChunks } from '../../runtime/streams/open-input.js';

const LINE_FEED = 0x0a;
const COMMENT = /^\s*#/;

/** Yields the complete lines of each chunk together, undecoded. The last line needs no line end. */
export async function* readLineBatches(input: InputChunks): AsyncGenerator<Buffer[], void, undefined> {
  let unfinished: Buffer[] = [];
  for await (const chunk of input) {
    const bytes = Buffer.from(chunk);
    const lines: Buffer[] = [];
    let start = 0;
    for (let end = bytes.indexOf(LINE_FEED); end !== -1; end = bytes.indexOf(LINE_FEED, start)) {
      lines.push(Buffer.concat([...unfinished, bytes.subarray(start, end)]));
      unfinished = [];
      start = end + 1;
    }
    if (start < bytes.length) unfinished.push(bytes.subarray(start));
    yield lines;
  }
  if (unfinished.length > 0) yield [Buffer.concat(unfinished)];
}

/** Decodes a line without a byte order mark and a carriage return. Other encodings would write damaged data. */
export function decodeLine(bytes: Buffer): string {
  const text = bytes.toString().replace(/^\uFEFF|\r$/g, '');
  if (!COMMENT.test(text) && (!isUtf8(bytes) || bytes.includes(0))) {
    throw new ZkdError('usage', 'The line is not text in UTF-8', {
      suggestions: ['Save the script as UTF-8. To write binary data: set PATH --file FILE'],
    });
  }
  return text;
}
