import { expect, it } from 'vitest';
import { buildMemberQuestions } from '../../../../src/cluster/actions/questions.js';
import { formatConsequence } from '../../../../src/cluster/plan/consequence.js';
import { describeClosing } from '../../../../src/cluster/plan/plan-security.js';

const connection = (id: number): string => ` /10.0.0.${id}:5000[1](queued=0,sid=0x${id.toString(16)},lop=PING)\n`;

it('does not ask again about closing the plain ports if only the sessions have changed', () => {
  const confirmed = [describeClosing([connection(1)])];
  const current = [describeClosing([connection(2)])];
  expect(buildMemberQuestions('zk', current, confirmed)).toEqual([]);
  expect(buildMemberQuestions('zk', current, ['an outage'])).toHaveLength(1);
});

it('lists the first ten sessions of all members, and counts the others', () => {
  const answers = Array.from({ length: 12 }, (_, index) => connection(index + 1));
  expect(formatConsequence(describeClosing(answers))).toMatch(/0x1 from 10\.0\.0\.1, .*0xa from 10\.0\.0\.10, 2 more/);
});

it('reports that there are no sessions only if all members have responded', () => {
  expect(formatConsequence(describeClosing(['\n', '\n']))).toContain('none');
  expect(formatConsequence(describeClosing(['\n', undefined]))).toContain('unknown');
});
