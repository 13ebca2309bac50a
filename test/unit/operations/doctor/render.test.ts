import { expect, it } from 'vitest';
import { renderMetrics } from '../../../../src/cli/render/doctor/doctor-metrics.js';
import { renderResults, renderSummary } from '../../../../src/cli/render/doctor/doctor.js';
import type { Style } from '../../../../src/cli/terminal/style.js';
import type { CheckResult } from '../../../../src/operations/doctor/index.js';
import { HEALTHY, metricsWith } from '../../../support/doctor-facts.js';

const plain = { bad: String, warning: String, faint: String, good: String } as unknown as Style;
const CHECKS: CheckResult<string>[] = [
  { id: 'quorum', status: 'pass', message: 'three serve', cures: [] },
  { id: 'disk', status: 'unknown', message: 'needs the container', cures: ['Pass --docker-host'] },
  { id: 'load', status: 'warn', message: 'it is busy', cures: [] },
  { id: 'memory', status: 'unknown', message: 'needs the container', cures: ['Pass --docker-host'] },
  { id: 'writes', status: 'fail', message: 'none commits', cures: ['Start it'] },
  { id: 'release', status: 'pass', message: 'it is current', cures: [] },
];

it('the summary lists failures first, and folds the other checks', () => {
  expect(renderSummary(CHECKS, plain)).toEqual([
    'fail     writes  none commits',
    '                 → Start it',
    'warn     load    it is busy',
    'unknown  disk, memory: needs the container',
    '         → Pass --docker-host',
    'pass     quorum, release',
    '',
    '1 failed, 1 with a warning, 2 not checked, 2 passed (--all shows each check)',
  ]);
});

it('the report for a pipe counts the checks that could not run, and keeps what would enable them', () => {
  expect(renderResults(CHECKS, true, plain)).toEqual([
    'unknown  2 checks could not run (--all shows each check)',
    '         → Pass --docker-host',
    'pass     quorum   three serve',
    'pass     release  it is current',
    'warn     load     it is busy',
    'fail     writes   none commits',
    '                  → Start it',
    '',
    '1 failed, 1 with a warning, 2 not checked, 2 passed',
  ]);
});

it('each metric has a description, and labels have only the escapes that Prometheus knows', () => {
  const lines = renderMetrics(CHECKS, [HEALTHY], 'a"b\\c\nd');
  const namesAfter = (prefix: string) =>
    lines.filter((line) => line.startsWith(prefix)).map((line) => line.split(' ')[2]);
  expect(namesAfter('# HELP')).toEqual(namesAfter('# TYPE'));
  expect(lines).toContain('zkd_doctor_check{ensemble="a\\"b\\\\c\\nd",id="writes",status="fail"} 1');
});

it('summaries of the Prometheus provider get the released names', () => {
  const provided = metricsWith({ cnt_fsynctime: undefined, fsynctime_count: '7.0', fsynctime_sum: '9.0' });
  expect(renderMetrics([], [{ ...HEALTHY, ...provided }], 'zk')).toContain('zk_cnt_fsynctime{zk_host="a:2181"} 7');
});
