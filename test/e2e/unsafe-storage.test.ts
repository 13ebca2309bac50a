/** Servers that zkd does not manage, whose files are not on named volumes. */
import { expect, it, onTestFinished } from 'vitest';
import { docker, useEnsembles } from '../support/scenario.js';
import { inspect, Project } from '../support/scenarios/advice/project.js';
import { waitForLeader } from '../support/scenarios/ledger/servers.js';
import { zkd } from '../support/zkd.js';

const LOG_VOLUME = '{{range .Mounts}}{{if eq .Destination "/datalog"}}{{.Name}}{{end}}{{end}}';
const MISMATCH = 'does not match the transaction logs';

const ensembles = useEnsembles();

async function define(size: number) {
  const project = await Project.define(ensembles.name(), size);
  onTestFinished(() => project.remove());
  return { project, run: (line: string) => zkd([...line.split(' '), '--connect', project.connect]) };
}

it('a restore warns about a snapshot that has used the zxids of the lost logs again', async () => {
  const { project, run } = await define(1);
  const [server] = project.services;
  const restoreWith = (logs: string) =>
    run(`znode restore / --from-volume ${server.mounts.get('/data')} --from-volume ${logs} --dry-run`);
  server.mounts.delete('/datalog');
  await project.up();
  await waitForLeader(project.services);
  expect((await run('znode create /first')).exitCode).toBe(0);
  // This logs a rejected write for each missing parent, so the later snapshots have the zxid of such a write.
  expect((await run(`znode create ${'/lost'.repeat(50)} --parents`)).exitCode).toBe(0);
  const lostLogs = await inspect(server, LOG_VOLUME);

  server.env['ZOO_CFG_EXTRA'] = 'preAllocSize=64 snapCount=8';
  await project.recreate();
  await waitForLeader(project.services);
  // These sessions cause snapshots, in which no znode is newer than the lost logs.
  for (let count = 0; count < 10; count += 1) await run('znode ls /');

  expect((await restoreWith(lostLogs)).stderr).toContain(MISMATCH);
  const withOwnLogs = await restoreWith(await inspect(server, LOG_VOLUME));
  expect(withOwnLogs).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining(MISMATCH) as string });
});

it('the doctor does not take paused servers on a tmpfs for empty', async () => {
  const { project, run } = await define(3);
  for (const { mounts, flags } of project.services) {
    mounts.clear();
    flags.set('--tmpfs', '/data').set('--mount', 'type=tmpfs,target=/datalog');
  }
  await project.up();
  await waitForLeader(project.services);
  expect((await run('znode create /app')).exitCode).toBe(0);
  const paused = project.services.slice(0, 2).map(({ container }) => container);
  await docker('pause', ...paused);

  const { stdout } = await run('doctor');
  expect(stdout).toContain(`Next: docker unpause ${paused.join(' ')}`);
  expect(stdout).not.toContain('it has no data');
});
