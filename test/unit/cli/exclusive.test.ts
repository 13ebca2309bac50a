import { expect, it } from 'vitest';
import { dropExcludedVariables } from '../../../src/cli/input/excluded-variables.js';

const flags = {
  wait: { env: 'ZKD_LOCK_WAIT', exclusive: ['no-wait'] },
  'no-wait': { env: 'ZKD_NO_WAIT' },
  mode: { env: 'ZKD_LOCK_MODE', exclusive: ['permits'] },
  permits: { env: 'ZKD_PERMITS' },
};
/** Returns the flags that keep their variables. */
const heard = (...explicit: string[]) =>
  Object.entries(dropExcludedVariables(flags, (name) => explicit.includes(name))).flatMap(([name, { env }]) =>
    (env as string | undefined) === undefined ? [] : name,
  );

it('drops the variable of a flag that conflicts with an explicit one, whichever declares the conflict', () => {
  expect(heard()).toEqual(['wait', 'no-wait', 'mode', 'permits']);
  expect(heard('wait')).toEqual(['wait', 'mode', 'permits']);
  expect(heard('no-wait')).toEqual(['no-wait', 'mode', 'permits']);
  expect(heard('mode')).toEqual(['wait', 'no-wait', 'mode']);
  expect(heard('permits')).toEqual(['wait', 'no-wait', 'permits']);
});

it('keeps two explicit flags, so that the parser rejects them', () => {
  expect(heard('wait', 'no-wait')).toEqual(['wait', 'no-wait', 'mode', 'permits']);
});
