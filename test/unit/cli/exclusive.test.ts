import { expect, it } from 'vitest';
import { dropExcludedVariables } from '../../../src/cli/flags/exclusive.js';

const flags = {
  wait: { env: 'ZKD_WAIT', exclusive: ['no-wait'] },
  'no-wait': { env: 'ZKD_NO_WAIT' },
  mode: { char: 'm', env: 'ZKD_MODE', exclusive: ['permits'] },
  permits: { env: 'ZKD_PERMITS' },
};
/** Those whose variables count. */
const heard = (...argv: string[]) =>
  Object.entries(dropExcludedVariables(flags, argv)).flatMap(([name, { env }]) =>
    (env as string | undefined) === undefined ? [] : name,
  );

it('takes the variable from what a typed flag excludes, whichever of the two says so', () => {
  expect(heard()).toEqual(['wait', 'no-wait', 'mode', 'permits']);
  expect(heard('--wait', '3s')).toEqual(['wait', 'mode', 'permits']);
  expect(heard('--no-wait')).toEqual(['no-wait', 'mode', 'permits']);
  expect(heard('-m', 'read')).toEqual(['wait', 'no-wait', 'mode']);
  expect(heard('--permits=3', '--waiting')).toEqual(['wait', 'no-wait', 'permits']);
});

it('leaves two typed ones to be refused', () => {
  expect(heard('--wait=3s', '--no-wait')).toEqual(['wait', 'no-wait', 'mode', 'permits']);
});
