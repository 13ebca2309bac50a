import { describe, expect, it } from 'vitest';
import {
  advice,
  cmd,
  joinSuggestions,
  suggestsCommand,
  uniqueSuggestions,
} from '../../../src/runtime/text/suggestion.js';

describe('a suggested command', () => {
  it('keeps each value as one argument, and each item of a list', () => {
    const command = cmd`zkd znode set ${'/a b'} ${''} --${'acl'} ${'x'}:${1} ${['--file', 'c d']} ${[]} --yes`;
    expect(command.commands).toEqual([['zkd', 'znode', 'set', '/a b', '', '--acl', 'x:1', '--file', 'c d', '--yes']]);
  });

  it('is a quoted string in JSON, also inside a sentence', () => {
    const text = advice`If ${2} is gone: ${cmd`docker rm ${'a b'}`}, then wait`;
    expect(JSON.stringify([text])).toBe(`["If 2 is gone: docker rm 'a b', then wait"]`);
  });

  it('is recognized by its arguments, and not by their text', () => {
    const rebuild = advice`Then: ${cmd`zkd cluster up --rebuild 2`}`;
    const others = [cmd`zkd znode ls ${'/up --rebuild'}`, 'up --rebuild'];
    expect([rebuild, ...others].map((one) => suggestsCommand(one, 'up', '--rebuild'))).toEqual([true, false, false]);
  });

  it('stays a command when suggestions are joined, and is listed once', () => {
    const all = uniqueSuggestions([cmd`zkd doctor`, 'wait', cmd`zkd doctor`]);
    expect(joinSuggestions(all, '; ').parts).toEqual([['zkd', 'doctor'], '; ', 'wait']);
  });
});
