/** Formats a JSON document whose lists may be too long for memory. */
import { inBatches } from '../../../runtime/async/in-batches.js';
import { formatJson } from '../../../runtime/text/encode-text.js';

const BATCH_SIZE = 500;
const INDENT = 2;

/** Yields the text of `formatJson(document, 2)` in parts. Fields that are asynchronous iterables become arrays. */
export async function* jsonParts(document: object): AsyncGenerator<string, void, undefined> {
  let separator = '\n';
  yield '{';
  for (const [key, value] of Object.entries(document) as [string, unknown][]) {
    if (value === undefined) continue;
    yield separator;
    separator = ',\n';
    if (isAsyncIterable(value)) yield* listParts(key, value);
    else yield formatField(key, value);
  }
  yield '\n}\n';
}

async function* listParts(key: string, items: AsyncIterable<unknown>): AsyncGenerator<string, void, undefined> {
  const start = formatField(key, []).slice(0, -']'.length);
  const end = '\n  ]';
  let isEmpty = true;
  for await (const batch of inBatches(items, BATCH_SIZE)) {
    const text = formatField(key, batch).slice(start.length, -end.length);
    yield `${isEmpty ? start : ','}${text}`;
    isEmpty = false;
  }
  yield isEmpty ? `${start}]` : end;
}

/** Returns the lines of one field, with the indentation that they have in a document. */
function formatField(key: string, value: unknown): string {
  return formatJson({ [key]: value }, INDENT).slice('{\n'.length, -'\n}'.length);
}

function isAsyncIterable(value: unknown): value is AsyncIterable<unknown> {
  return typeof value === 'object' && value !== null && Symbol.asyncIterator in value;
}
