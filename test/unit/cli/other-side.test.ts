/** The errors of a connection are reworded by their text, so these tests notice when that text changes. */
import { expect, it } from 'vitest';
import { rewordForOtherSide } from '../../../src/cli/flags/session.js';
import { unreachableError } from '../../../src/zookeeper/session/attempts.js';

const SERVER = { host: 'other', port: 2181 };

it.each([
  ['silent', '--to-connect or ZKD_TO_CONNECT'],
  ['no-tls', '--to-plain'],
  ['tls-only', '--to-tls-ca'],
  ['tls-failed', '--to-tls-server-name'],
] as const)('a second ensemble with the problem %s gets the suggestion %s', (problem, flag) => {
  const diagnosis = { problem, description: 'cannot be reached', serves: 'no' } as const;
  const error = unreachableError({ servers: [SERVER] }, new Map([[SERVER, diagnosis]]));
  expect(rewordForOtherSide(error).suggestions.join('\n')).toContain(flag);
});
