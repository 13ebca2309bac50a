import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { findSimilarWords, findSimilarCommands } from '../../../src/runtime/text/similar-words.js';

const COMMANDS = [
  'cluster up',
  'cluster run',
  'cluster ps',
  'cluster rm',
  'cluster down',
  'cluster status',
  'cluster env',
  'cluster ls',
];

it.each([
  ['cluster stauts', 'cluster status'],
  ['clutser down', 'cluster down'],
  ['cluster statu', 'cluster status'],
])('%s suggests %s', (input, expected) => expect(findSimilarWords(input, COMMANDS)[0]).toBe(expected));

it('completes a long enough prefix, and suggests nothing for an unrelated word', () => {
  expect(findSimilarWords('obs', ['observers', 'size'])).toEqual(['observers']);
  expect(findSimilarWords('frobnicate', COMMANDS)).toEqual([]);
  expect(findSimilarWords('', ['size'])).toEqual([]);
});

it('suggests no short word without a matching letter', () => {
  expect(findSimilarWords('xx', ['ls', 'ps', 'rm'])).toEqual([]);
  expect(findSimilarWords('lx', ['ls', 'ps', 'rm'])).toEqual(['ls']);
});

it.each([
  ['cluster bogus', []],
  ['cluster stauts', ['cluster status']],
  ['cluster stauts zk', ['cluster status']],
  ['clutser down', ['cluster down']],
  ['clutser', ['cluster']],
  ['cluster', []],
  ['frobnicate', []],
  ['hlep', ['help']],
])('%s: only the words that differ are compared', (input, expected) => {
  expect(findSimilarCommands(input, [...COMMANDS, 'help'])).toEqual(expected);
});

it.each([
  ['znode gett /app', ['znode get']],
  ['znodes ls /', ['znode ls']],
  ['znode alc get /app', ['znode acl get']],
  ['znode acl gett /app', ['znode acl get']],
  ['cluster stauts zk', ['cluster status']],
  ['cluster stauts zk extra words', ['cluster status']],
  ['clutser status zk', ['cluster status']],
  ['znode bogus /app', []],
])('%s: possible arguments do not affect the result, at any depth of topics', (input, expected) => {
  const znode = ['znode ls', 'znode get', 'znode stat', 'znode export', 'znode acl get', 'znode acl set'];
  expect(findSimilarCommands(input, [...COMMANDS, ...znode, 'help']).slice(0, 1)).toEqual(expected);
});

it('suggests at most three distinct known words, an exact match first', async () => {
  await fc.assert(
    fc.property(fc.string({ maxLength: 20 }), (word) => {
      const found = findSimilarWords(word, COMMANDS);
      return (
        found.length <= 3 &&
        new Set(found).size === found.length &&
        found.every((candidate) => COMMANDS.includes(candidate))
      );
    }),
  );
  for (const command of COMMANDS) expect(findSimilarWords(command, COMMANDS)[0]).toBe(command);
});
