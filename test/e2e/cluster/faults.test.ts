/** Faults, drills and traces on real servers. The long scenarios are in test/soak/faults.test.ts. */
import { readFile } from 'node:fs/promises';
import { beforeAll, expect, it } from 'vitest';
import type { DrillResult, FaultResult } from '../../../src/cluster/index.js';
import {
  listResources,
  docker,
  expectNothingLeft,
  IMAGE,
  fetchStatus,
  run,
  succeed,
  useEnsembles,
  ensembleResources,
} from '../../support/scenario.js';
import { useFolder } from '../../support/worlds/backup-world.js';
import { startZkd, zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const fileOf = useFolder();
let name = '';
beforeAll(async () => {
  ({ name } = (await ensembles.share(3)).cluster);
});

it('isolates the leader, names the fault, heals it, and traces the election', async () => {
  const since = ['--since', new Date().toISOString()];
  const isolate = () => succeed<FaultResult>(['cluster', 'fault', 'isolate', 'leader', '--cluster', name]);
  const fault = await isolate();
  const [old] = fault.members;
  expect(await isolate()).toEqual(fault);
  expect(await run(['cluster', 'fault', 'kill', '1', '--cluster', name])).toMatchObject({ exitCode: 12 });
  // A rejected `up` leaves the fault in effect.
  expect(await run(['cluster', 'up', name, '--size', '2'])).toMatchObject({ exitCode: 12 });
  await expect.poll(async () => (await fetchStatus(name)).cluster.leader ?? old, { timeout: 60_000 }).not.toBe(old);
  expect(await fetchStatus(name)).toMatchObject({
    healthy: false,
    fault: { kind: 'isolate', members: [old] },
    suggestions: [`zkd cluster heal ${name}`],
  });
  await succeed(['cluster', 'logs', name, '--export', fileOf('logs')]);
  for (const source of [[name], ['--from-dir', fileOf('logs')]])
    expect((await zkd(['cluster', 'trace', ...source, ...since])).stdout).toMatch(
      new RegExp(
        `lost its leader, member ${old}.*votes for member \\d in round \\d+: .*epoch \\d+ starts.*serves as leader`,
        's',
      ),
    );
  // Removing the sidecar container leaves its routes in place.
  await docker('rm', '--force', `zkd-${name}-${old}.cut`);
  expect((await zkd(['cluster', 'heal', name])).stdout).toContain(
    `removed routes that a fault had left in member ${old}`,
  );
  expect((await listResources(name)).containers).toEqual(ensembleResources(name, 3).containers);
});

it('measures the outage in a drill, reads the writes back, and leaves no znode', async () => {
  const flags = [
    '--scenario',
    'kill-leader',
    '--hold',
    '500ms',
    '--max-outage',
    '1ms',
    '--junit',
    fileOf('drill.xml'),
    '--yes',
  ];
  const { exitCode, document } = await run(['cluster', 'drill', name, ...flags]);
  const [scenario] = (document as DrillResult).scenarios;
  expect({ exitCode, scenario }).toMatchObject({
    exitCode: 10,
    scenario: { lost: 0, warnings: [], causes: [expect.stringContaining('--max-outage')] },
  });
  expect(scenario?.acknowledged).toBeGreaterThan(0);
  // An election takes this long at least.
  expect(scenario?.outageMs).toBeGreaterThan(200);
  expect(await readFile(fileOf('drill.xml'), 'utf8')).toContain('tests="1" failures="1"');
  await expect.poll(() => zkd(['znode', 'stat', '/zkd-drill', '--cluster', name])).toMatchObject({ exitCode: 3 });
});

it("cluster run gives a command its own ensemble, forwards signals, and exits with the command's code", async () => {
  const script = 'trap "exit 42" TERM; echo $ZKD_CLUSTER; kill -TERM $PPID; while :; do sleep 0.1; done';
  const args = [
    'cluster',
    'run',
    '--size',
    '1',
    '--image',
    IMAGE,
    '--logs',
    fileOf('failed'),
    '--',
    'sh',
    '-c',
    script,
  ];
  const { exitCode, stdout } = await startZkd(args, { env: { ZKD_CLUSTER: name } });
  expect({ exitCode, stdout }).toEqual({ exitCode: 42, stdout: expect.stringMatching(/^run-\w+$/) as string });
  expect(await readFile(fileOf('failed/member-1/log.txt'), 'utf8')).toContain('INFO');
  await expectNothingLeft(stdout);
});
