/** The process of a command that keeps running exits when its work has failed or ended. */
// @module-tag linux
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { execa } from 'execa';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { succeed, useEnsembles } from '../../support/scenario.js';
import { useFolder } from '../../support/worlds/backup-world.js';
import { resultOf, startZkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const fileOf = useFolder();
let connect: string;

beforeAll(async () => {
  connect = (await ensembles.share()).cluster.connect;
  await succeed(['config', 'set', 'app/color', 'blue', '--connect', connect]);
  await succeed(['znode', 'create', '/closed', '--acl', 'world:anyone:ra', '--connect', connect]);
  await succeed(['config', 'set', 'app/color', 'blue', '--root', '/newer', '--connect', connect]);
  await succeed(['znode', 'set', '/zkd/config/roots/newer', '{"version":99}', '--connect', connect]);
});

function start(line: string, { args = [] as string[], chroot = '' } = {}) {
  const child = startZkd([...line.split(' '), ...args], { cwd: fileOf('.'), env: { ZKD_CONNECT: connect + chroot } });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

const writeTemplate = () => writeFile(fileOf('app.hbs'), '{{get "app/color"}}');

it.each([
  ['containers agent --explicit', '/closed', 11],
  ['lb sync --watch', '/closed', 11],
  ['leader run /leader -- true', '/closed', 11],
  ['lock hold /lock --pid 1', '/closed', 11],
  ['config watch --root /newer', '', 12],
  ['config exec app --root /newer -- true', '', 12],
  ['config exec app -- true', '', 0],
  ['config render app.hbs --out app.conf --watch --root /newer', '', 12],
  ['config sync app --service none --path /app.env --watch --root /newer', '', 12],
])('%s exits by itself', async (line, chroot, exitCode) => {
  await writeTemplate();
  expect(resultOf(await start(line, { chroot }))).toMatchObject({ exitCode });
});

it('lock hold --pid exits if the process ends during the wait, and if the lock is lost', async () => {
  const holder = start('lock hold /held --pid 1');
  const [node] = (await once(holder.stdout, 'data')) as [Buffer];
  const script = execa('sleep', ['600'], { reject: false });
  const waiter = start(`lock hold /held --pid ${script.pid}`);
  await once(waiter.stderr, 'data');
  script.kill();
  expect(resultOf(await waiter)).toMatchObject({ exitCode: 0, stdout: '' });
  await succeed(['znode', 'rm', node.toString().trim(), '--yes', '--connect', connect]);
  expect(resultOf(await holder)).toMatchObject({ exitCode: 8 });
});

// A process that survived would keep the output of zkd open.
describe('--hook-timeout kills a command with its children', () => {
  const HANG = 'trap "" TERM; sleep 600 & wait';

  it.each([
    ['--check', 12],
    ['--exec', 9],
  ])('for %s of config render', async (flag, exitCode) => {
    await writeTemplate();
    const child = start('config render app.hbs --out hook.conf --watch --hook-timeout 300ms', { args: [flag, HANG] });
    expect(resultOf(await child)).toMatchObject({ exitCode });
  });

  it('for both hooks of leader run', async () => {
    const args = ['--on-elected', HANG, '--on-lost', HANG, '--', 'sh', '-c', 'exit 42'];
    const { exitCode, stderr } = resultOf(await start('leader run /leader --once --hook-timeout 300ms', { args }));
    expect([exitCode, stderr.match(/was killed/g)?.length], stderr).toEqual([42, 2]);
  });
});
