import { expect, it } from 'vitest';
import { renderTextChange } from '../../../src/cli/render/znode/text-change.js';
import { PLAIN_STYLE } from '../../../src/cli/terminal/style.js';

it('a change of a text leaves out the lines between two edits', () => {
  const lines = renderTextChange('a\nb\nc\nd', 'A\nb\nc\nx\nd', PLAIN_STYLE);
  expect(lines).toEqual(['@@ line 1', '- a', '+ A', '@@ line 4', '+ x']);
});
