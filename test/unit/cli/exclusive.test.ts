import { expect, it } from 'vitest';
import { dropExcludedVariables } from '../../../src/cli/flags/exclusive.js';

const flags = {
  wait: { env: 'ZKD_WAIT', exclusive: ['no-wait'] },
  'no-wait': { env: 'ZKD_NO_WAIT' },
  mode: { char: 'm', env: 'ZKD_MODE', exclusive: ['permits'] },
  permits: { env: 'ZKD_PERMITS' },
};
/** Returns the flags that keep their variables. */
const heard = (...argv: string[]) =>
  Object.entries(dropExcludedVariables(flags, argv)).flatMap(([name, { env }]) =>
    (env as string | undefined) === undefined ? [] : name,
  );

it('drops the variable of a flag that conflicts with an explicit one, whichever declares the conflict', () => {
  expect(heard()).toEqual(['wait', 'no-wait', 'mode', 'permits']);
  expect(heard('--wait', '3s')).toEqual(['wait', 'mode', 'permits']);
  expect(heard('--no-wait')).toEqual(['no-wait', 'mode', 'permits']);
  expect(heard('-m', 'read')).toEqual(['wait', 'no-wait', 'mode']);
  expect(heard('--permits=3', '--waiting')).toEqual(['wait', 'no-wait', 'permits']);
});

it('keeps two explicit flags, so that the parser rejects them', () => {
  expect(heard('--wait=3s', '--no-wait')).toEqual(['wait', 'no-wait', 'mode', 'permits']);
});
