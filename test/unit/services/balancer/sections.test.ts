import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { formatSections, parseSections } from '../../../../src/services/balancer/haproxy/sections.js';

it('any text survives formatting and parsing as a section', async () => {
  const text = fc.oneof(fc.string(), fc.constantFrom('', '\n', '== b 3\n', '\n== b 0', 'é\n== a 1\nx'));
  await fc.assert(
    fc.property(text, text, text, (a, b, c) => {
      expect(Object.fromEntries(parseSections(Buffer.from(formatSections({ a, b, c }))))).toEqual({ a, b, c });
    }),
  );
});

it('text that is not a section is ignored', () => {
  for (const text of ['', 'x', '== a', '== a x\n', 'perl: warning\n== a 1\nx'])
    expect(parseSections(Buffer.from(text)).size).toBe(0);
});
