import { expect, it } from 'vitest';
import type { DesiredMember } from '../../../../src/cluster/model/members.js';
import { describeRollOutage } from '../../../../src/cluster/plan/plan-roll.js';

const memberOf = (id: number): DesiredMember => ({
  id,
  role: id <= 3 ? 'participant' : 'observer',
  container: `zkd-zk-${id}`,
  port: 2180 + id,
  internalPort: 2180 + id,
});

it.each([
  ['needs consent if one voter and two observers are healthy', [1, 4, 5], [{ kind: 'unverified-quorum' }]],
  ['needs no consent if two voters and no observer are healthy', [1, 3], []],
])('stopping a slow voter of three %s', (_, healthy, consequences) => {
  const members = [1, 2, 3, 4, 5].map(memberOf);
  const health = { leader: 1, healthy: new Set(healthy), unknown: [2] };
  expect(describeRollOutage(members, [{ member: memberOf(2) }], health)).toMatchObject(consequences);
});
