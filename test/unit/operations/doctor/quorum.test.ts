import { describe, expect, it } from 'vitest';
import { checkQuorum } from '../../../../src/operations/doctor/checks/quorum.js';
import type { ServerFacts } from '../../../../src/operations/doctor/server-facts.js';
import { parseServerConfiguration } from '../../../../src/zookeeper/index.js';
import { DOWN, factsWith, HEALTHY } from '../../../support/doctor-facts.js';

const LOOKING = { ...DOWN, isLooking: true };

function check(weights: readonly number[], states: readonly ServerFacts[] = weights.map(() => HEALTHY)) {
  const ids = weights.map((_, index) => index + 1);
  const lines = ids.flatMap((id) => [`server.${id}=zk${id}:2888:3888`, `weight.${id}=${weights[id - 1]}`]);
  const { servers: membership } = parseServerConfiguration([...lines, `group.1=${ids.join(':')}`].join('\n'));
  const servers = states.map((state, index) => ({ ...state, id: index + 1, name: `zk${index + 1}` }));
  const { status, message } = checkQuorum(factsWith({}, { servers, membership, voters: ids.length }));
  return `${status} ${message}`;
}

describe('the check of a quorum with weights', () => {
  it('names the server that the ensemble cannot lose', () => {
    expect(check([10, 1, 1])).toMatch(/^warn .*cannot lose zk1$/);
  });

  it('names that member even if it was not queried', () => {
    expect(check([1, 1, 10], [HEALTHY])).toMatch(/^warn .*cannot lose member 3$/);
  });

  it('passes an even number of members if a weight breaks the tie', () => {
    expect(check([2, 1, 1, 1])).toMatch(/^pass .*tolerates 1 failure/);
  });

  it('explains an outage with the weights only if they are its cause', () => {
    expect(check([10, 1, 1], [DOWN, LOOKING, LOOKING])).toMatch(/^fail .*not a quorum with the weights/);
    expect(check([10, 1, 1], [LOOKING, DOWN, DOWN])).not.toContain('weights');
  });
});
