import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { checkReportFile, withJunitReport } from '../../../src/cli/drill-report.js';
import { notRunResult } from '../../../src/cluster/drill/scenarios.js';
import type { DrillResult, ScenarioResult } from '../../../src/cluster/index.js';

const passed: ScenarioResult = {
  ...notRunResult({ name: 'expire', kind: 'expire' }, ''),
  status: 'passed',
  causes: [],
  warnings: ['only sessions older than the command'],
};
const result: DrillResult = { cluster: 'zk', passed: true, scenarios: [passed], dryRun: false, tookMs: 1 };

let file: string;
const read = (): Promise<string> => readFile(file, 'utf8');
beforeEach(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-report-'));
  file = join(folder, 'drill.xml');
  await writeFile(file, 'an earlier report');
  return () => rm(folder, { recursive: true });
});

it('the report has an error while the drill runs, and is replaced when it finishes', async () => {
  await withJunitReport(file, { cluster: 'zk', names: ['expire'] }, async (onProgress) => {
    expect(await read()).toMatch(/errors="1".*name="expire".*<error .*was killed/s);
    await onProgress([passed]);
    expect(await read()).toMatch(/tests="2" failures="0" errors="1".*name="clean-up".*<error /s);
    return result;
  });
  expect(await read()).toMatch(/errors="0".*<system-out>.*Warning: only sessions older than the command/s);
  expect(await readdir(dirname(file))).toEqual(['drill.xml']);
});

it('an error leaves the finished scenarios, its message, and the scenarios that were not reached', async () => {
  const names = ['expire', 'kill-leader', 'kill-majority'];
  const running = withJunitReport(file, { cluster: 'zk', names }, async (onProgress) => {
    await onProgress([passed]);
    throw new Error('Interrupted by SIGINT');
  });
  await expect(running).rejects.toThrow('SIGINT');
  expect(await read()).toContain('tests="3" failures="0" errors="1" skipped="1"');
  expect(await read()).toMatch(/"expire".*"kill-leader".*<error [^>]*SIGINT.*"kill-majority".*<skipped /s);
});

it('a folder is rejected before the drill', async () => {
  await expect(checkReportFile(dirname(file))).rejects.toThrow('--junit');
});
