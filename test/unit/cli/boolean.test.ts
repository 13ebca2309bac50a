import { expect, it } from 'vitest';
import { normalizeBooleanVariables } from '../../../src/cli/input/boolean-variables.js';
import { parseBoolean } from '../../../src/runtime/text/parse-boolean.js';

const FLAGS = {
  'dry-run': { type: 'boolean', env: 'ZKD_DRY_RUN' },
  force: { type: 'boolean' },
  context: { type: 'option', env: 'ZKD_CONTEXT' },
};

it.each(['1', 'true', 'YES', 'On'])('%s means true', (word) => expect(parseBoolean(word)).toBe(true));
it.each(['0', 'False', 'no', 'OFF'])('%s means false', (word) => expect(parseBoolean(word)).toBe(false));
it.each(['', 'y', 'maybe', 'constructor', ' 1'])('%j means neither', (word) =>
  expect(parseBoolean(word)).toBeUndefined(),
);

it('normalizes the variables of boolean flags to true or false, and leaves all others unchanged', () => {
  const env = { ZKD_DRY_RUN: 'On', ZKD_CONTEXT: 'on', ZKD_OTHER: 'on' };
  normalizeBooleanVariables(FLAGS, env);
  expect(env).toEqual({ ZKD_DRY_RUN: 'true', ZKD_CONTEXT: 'on', ZKD_OTHER: 'on' });
});

it('ignores unset and empty variables', () => {
  const env = { ZKD_DRY_RUN: '' };
  normalizeBooleanVariables(FLAGS, env);
  expect(env).toEqual({ ZKD_DRY_RUN: '' });
});

it('rejects any other word, and names the variable', () => {
  const settle = (): void => normalizeBooleanVariables(FLAGS, { ZKD_DRY_RUN: 'maybe' });
  expect(settle).toThrow(
    expect.objectContaining({ code: 'usage', message: expect.stringContaining('ZKD_DRY_RUN="maybe"') as string }),
  );
});
