/** Lets tests compare a suggestion with its text, which is what users and JSON documents get. */
import { expect } from 'vitest';
import { Advice } from '../../../src/runtime/text/suggestion.js';

expect.addEqualityTesters([
  (actual: unknown, expected: unknown) => {
    if (actual instanceof Advice && typeof expected === 'string') return actual.toString() === expected;
    return undefined;
  },
]);
