// @module-tag linux
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { compareCpuSamples } from '../../../../src/servers/access/cpu-facts.js';

const SCRIPT = join(import.meta.dirname, '../../../../src/servers/access/read-cpu.sh');
const PROC = {
  'proc/7/stat': '7 (a) b) T 1',
  'proc/loadavg': '3.50 1.00 1.00 5/400 9',
  'proc/stat': 'cpu  1\ncpu0 1\ncpu1 1\nintr 1',
};

function sample(cgroup: string, folder: string, cgroupFiles: Readonly<Record<string, string>>): string {
  const root = mkdtempSync(join(tmpdir(), 'zkd-cpu-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${text}\n`);
  };
  for (const [path, text] of Object.entries({ ...PROC, 'proc/7/cgroup': cgroup })) write(path, text);
  for (const [name, text] of Object.entries(cgroupFiles)) write(join('sys/fs/cgroup', folder, name), text);
  return execFileSync('sh', [SCRIPT, '7', root], { encoding: 'utf8' });
}

it.each<[string, string, string, Record<string, string>]>([
  [
    'a container with cgroup v1',
    '3:cpuset:/\n2:cpu,cpuacct:/docker/a\n0::/',
    'cpu',
    { 'cpu.cfs_quota_us': '25000', 'cpu.cfs_period_us': '100000' },
  ],
  ['a container with cgroup v2', '0::/', '', { 'cpu.max': '25000 100000' }],
  [
    'the slice of a unit',
    '0::/a.slice/zk.service',
    'a.slice',
    { 'cpu.max': '25000 100000', 'zk.service/cpu.max': 'max 100000' },
  ],
])('measures the throttling of %s', (_, cgroup, folder, files) => {
  const first = sample(cgroup, folder, { ...files, 'cpu.stat': 'nr_periods 80\nnr_throttled 2' });
  const last = sample(cgroup, folder, { ...files, 'cpu.stat': 'nr_periods 100\nnr_throttled 20' });
  expect(compareCpuSamples(first, last).limit).toEqual({ cores: 0.25, throttledNow: 0.9, throttledOverall: 0.2 });
});

it('reads the state and the load of a process without a limit', () => {
  const output = sample('0::/', '', { 'cpu.max': 'max 100000' });
  expect(compareCpuSamples(output, output)).toEqual({
    isSuspended: true,
    limit: undefined,
    hostCores: 2,
    hostLoad: 3.5,
    runnableTasks: 5,
  });
});
