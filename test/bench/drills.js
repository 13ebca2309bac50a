// Compares faults, drills and traces with fixed goals, because no common tool does the same.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findKazoo } from './kazoo.js';
import { against } from './measure.js';

const FOR_CI = [
  '--tick-time',
  '500ms',
  '--set',
  'maxSessionTimeout=40000',
  '--set',
  'fastleader.maxNotificationInterval=1000',
];
const LOG_BYTES = 30 * 1024 ** 2;

export function drillBenches({ ensemble: { up, remove, name, containers }, zkd, rounds, zkdScript }) {
  const within = (work) => async () => {
    const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
    try {
      await up(...FOR_CI);
      return (await work(folder)).flat();
    } finally {
      await remove();
      rmSync(folder, { recursive: true });
    }
  };
  const fault = (kind) =>
    against(`cluster fault ${kind} leader`, 1500, rounds(5), () =>
      zkd('cluster', 'fault', kind, 'leader', '--cluster', name).finally(() => zkd('cluster', 'heal', name)),
    );
  function largestDifference(folder) {
    const drill = [
      'cluster',
      'drill',
      name,
      '--scenario',
      'pause-leader,isolate-leader,kill-leader',
      '--yes',
      '--json',
      '--quiet',
    ];
    const { scenarios } = JSON.parse(
      execFileSync(process.execPath, [zkdScript, ...drill, '--', ...findKazoo().command('outage.py'), folder]),
    );
    return Math.max(
      ...scenarios.map((scenario) => Math.abs(scenario.outageMs - Number(readFileSync(join(folder, scenario.name))))),
    );
  }
  const repeat = (text, bytes) => text.repeat(Math.floor(bytes / text.length));
  return {
    fault: within(async () => [await fault('pause'), await fault('isolate'), await fault('kill')]),
    drill: within(async (folder) => [
      await against('cluster drill', 90_000, 1, () => zkd('cluster', 'drill', name, '--yes')),
      await against("its outage, largest difference from kazoo's", 500, 1, () => largestDifference(folder)),
    ]),
    trace: within(async (folder) => {
      await zkd('cluster', 'logs', name, '--export', folder);
      for (const [index, container] of containers.entries()) {
        const file = join(folder, `member-${index + 1}`, 'log.txt');
        const log = readFileSync(file, 'utf8');
        writeFileSync(file, repeat(log, LOG_BYTES));
        // The engine stores about a third more, and would drop the oldest file at 30 MB.
        const input = repeat(log.replace(/^\S+ \S+ /gm, ''), 0.68 * LOG_BYTES);
        execFileSync('docker', ['exec', '--interactive', container, 'sh', '-c', 'cat >/proc/1/fd/1'], { input });
      }
      return [
        await against('cluster trace, full logs', 5000, rounds(3), () => zkd('cluster', 'trace', name)),
        await against('cluster trace --from-dir, 30 MB each', 5000, rounds(3), () =>
          zkd('cluster', 'trace', '--from-dir', folder),
        ),
      ];
    }),
  };
}
