/** test/soak/compose-example.test.ts runs the example, so the page must show the same file. */
import { expect, it } from 'vitest';
import { codeBlocksOf, readManual } from '../../support/scenarios/manual-section.js';

it('compose.md starts with the file of the example', () => {
  const [shown] = codeBlocksOf(readManual('docs/compose.md'), 'yaml');
  const withoutHeader = readManual('docs/examples/shop/compose.yaml').replace(/^#.*\n/, '');
  expect(shown).toBe(withoutHeader);
});
