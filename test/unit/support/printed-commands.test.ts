/** The check that every test of a command applies to its output. */
import { expect, it } from 'vitest';
import { findEmbeddedCommands } from '../../support/printed-commands.js';

it.each([
  'To list the writes: zkd znode history / --from-volume old. To open them: zkd cluster restore copy',
  'Start all servers, and run zkd doctor.',
  'Try:   Bring it back, and run zkd doctor again',
  'Next: docker start zk-1, and wait',
])('text follows the command in: %s', (line) => {
  expect(findEmbeddedCommands(`Warning\n${line}\n`)).toEqual([line]);
});

it.each([
  'Its files are set aside. To list the writes: zkd znode history / --from-volume old',
  'Run "zkd doctor" again.',
  "Next: zkd znode set /a 'One, and two.'",
  'Next: docker cp zk-1:/data/. . && docker start zk-1',
])('the command can be copied from: %s', (line) => {
  expect(findEmbeddedCommands(line)).toEqual([]);
});
