/** Reports incompatibilities with a release as a test failure. */
import { expect } from 'vitest';

/** Fails if there are any breaking changes. `file` is the frozen record of the release. */
export function expectNoBreaks(breaks: readonly string[], file: string): void {
  if (breaks.length === 0) return;
  expect.fail(
    [
      'Scripts rely on what was released, and this breaks them:',
      ...breaks.map((what) => `  ${what}`),
      'Keep what was there, and add the new beside it.',
      `What was released is in test/released/${file}, which no command updates: correct it by hand, and only where the released was wrong.`,
    ].join('\n'),
  );
}
