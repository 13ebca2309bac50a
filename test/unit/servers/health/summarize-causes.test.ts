import { expect, it } from 'vitest';
import { summarizeCauses } from '../../../../src/servers/health/index.js';

it('a cause that several members share appears once in a line of progress', () => {
  const causes = ['it is starting', 'it is paused', 'it is starting'].map((cause, index) => ({
    member: index + 1,
    cause,
  }));
  expect(summarizeCauses(causes)).toBe('each of members 1, 3: it is starting; member 2: it is paused');
});
