import { beforeAll, expect, it } from 'vitest';
import { logOf, snapshotOf, stepsOf, writeFolder } from '../../support/data-files.js';
import { useFolder } from '../../support/worlds/backup-world.js';
import { createZnodeWorld } from '../../support/worlds/znode-world.js';

const inFolder = useFolder();
let folder: string;
beforeAll(async () => {
  const log = logOf(1n, [stepsOf(0xan).create('/app', 'blue')]);
  folder = await writeFolder(inFolder('files'), { 'snapshot.0': snapshotOf('old'), 'log.1': log });
});

async function stderrOf(command: 'history' | 'restore', ...flags: string[]): Promise<string> {
  return (await createZnodeWorld().run(command, ['/app', '--from-dir', folder, ...flags])).stderr;
}

it.each([
  ['2023-11-14', '2023-11-14T00:00:00.000Z'],
  ['2023-11-14T10:00+02:00', '2023-11-14T08:00:00.000Z'],
  ['2023-11-14 10:00', new Date(2023, 10, 14, 10).toISOString()],
])('the time %s is printed in UTC', async (input, resolved) => {
  expect(await stderrOf('history', '--since', input)).toContain(`--since ${input} is ${resolved} (UTC)\n`);
  expect(await stderrOf('restore', '--before', input)).toContain(`--before ${input} is ${resolved} (UTC)\n`);
});

it.each([
  ['20231114', '2023-11-14'],
  ['202311142213', '2023-11-14T22:13:00'],
  ['1699999994', '2023-11-14T22:13:14.000Z'],
  ['1699999994000', '2023-11-14T22:13:14.000Z'],
])('the number %s stays a zxid, with a warning that names the time %s', async (input, time) => {
  const zxid = `0x${BigInt(input).toString(16)}`;
  expect(await stderrOf('history', '--until', input)).toContain(
    `--until ${input} looks like a time, but is read as the zxid ${zxid}. For the time, use ${time}\n`,
  );
});

it('a period that starts before the oldest log gets a warning, unless that log is the first', async () => {
  const log = logOf(7n, [stepsOf(0xan).create('/app', 'blue')]);
  const purged = await writeFolder(inFolder('purged'), { 'snapshot.6': snapshotOf('old'), 'log.7': log });
  const since = async (zxid: string): Promise<string> =>
    (await createZnodeWorld().run('history', ['/app', '--from-dir', purged, '--since', zxid])).stderr;
  expect(await since('0x3')).toContain('The logs start after --since, so changes before 0x7');
  expect(await since('0x7')).not.toContain('Warning');
  expect(await stderrOf('history', '--since', '2001-01-01')).not.toContain('Warning');
});

it.each(['0x20231114', '4294967303', '20231399', '7'])('the zxid %s needs no explanation', async (input) => {
  expect(await stderrOf('history', '--until', input)).not.toContain('--until');
});
