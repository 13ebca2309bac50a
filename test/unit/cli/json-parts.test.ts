import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { describe, expect, it } from 'vitest';
import { jsonParts } from '../../../src/cli/render/common/json-parts.js';
import { formatJson } from '../../../src/runtime/text/encode-text.js';

describe('a JSON document that is written in parts', () => {
  it.each([0, 1, 500, 1001])('is the same as if it were written at once, with %i items', async (length) => {
    const list = Array.from({ length }, (_, index) => ({ path: `/\u202e${index}`, fields: ['data'] }));
    const document = { absent: undefined, first: { empty: [] }, list, last: null };
    const parts = jsonParts({ ...document, list: Readable.from(list) });
    expect(await text(parts)).toBe(`${formatJson(document, 2)}\n`);
  });
});
