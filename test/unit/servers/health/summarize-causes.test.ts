import { expect, it } from 'vitest';
import { summarizeCauses } from '../../../../src/servers/health/index.js';

it('a cause that several members share appears once in a line of progress', () => {
  const causes = ['it is starting', 'it is paused', 'it is starting'].map((cause, index) => ({
    member: index + 1,
    cause,
  }));
  expect(summarizeCauses(causes)).toBe('members 1, 3 are starting');
});

it.each([
  ['it is looking for a leader: the election is not over', 'member 1 is looking for a leader'],
  ['its client port is closed; its log has an error', 'member 1 does not respond yet'],
])('a line of progress leaves out the details of "%s"', (cause, expected) => {
  expect(summarizeCauses([{ member: 1, cause }])).toBe(expected);
});

it('a line of progress names the members that an election is waiting for', () => {
  const causes = [
    'it is looking for a leader: the election is not over',
    'it does not respond on its client port (timeout)',
    'its client port is closed',
  ].map((cause, index) => ({ member: index + 1, cause }));
  expect(summarizeCauses(causes)).toBe('members 2, 3 do not respond yet');
});

it.each([
  ['it is running, but is not part of a quorum', 'members 1, 2 are running, but are not part of a quorum'],
  ['it is still starting, and has loaded its data', 'members 1, 2 are still starting, and have loaded their data'],
  ['it is still loading its data', 'members 1, 2 are still loading their data'],
  ['it is a follower, not an observer', 'member 1 is a follower, not an observer'],
])('a line of progress is grammatical if two members have the cause "%s"', (cause, expected) => {
  expect(summarizeCauses([1, 2].map((member) => ({ member, cause })))).toBe(expected);
});
