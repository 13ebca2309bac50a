import { afterEach, expect, it, vi } from 'vitest';
import { ALL_GROUPS, describeMissing, findMissingGroups } from '../../support/run/groups.js';

afterEach(() => vi.unstubAllEnvs());

it('a machine without programs skips every group and explains why, unless ZKD_ALL_TESTS is set', () => {
  vi.stubEnv('PATH', '/nowhere');
  vi.stubEnv('ZKD_ALL_TESTS', '');
  expect(findMissingGroups()).toEqual(ALL_GROUPS);
  expect(describeMissing(ALL_GROUPS)).toMatch(/^ {2}zsh +completion and quoting: needs zsh$/m);
  vi.stubEnv('ZKD_ALL_TESTS', '1');
  expect(describeMissing(findMissingGroups())).toBe('');
});
