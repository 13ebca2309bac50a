/** The tour in the README works when a new user runs it as written. */
// @module-tag gcc
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { isSoak, itInSoak } from '../support/run/long-forms.js';
import { removeContainers } from '../support/app-containers.js';
import { httpServerImage } from '../support/http-server.js';
import { ZKD } from '../support/machines/machine.js';
import { docker, IMAGE, up, useEnsembles } from '../support/scenario.js';
import { freePort } from '../support/free-port.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const ensembles = useEnsembles();
/** The programs that the tour assumes the reader has. */
const PROGRAMS = {
  'backup.sh': 'echo the backup runs',
  scheduler: 'echo the scheduler runs\nexec sleep 600',
  zkd: `exec ${ZKD} "$@"`,
};

it('the five-minute tour of the README works', () => runTour('--size', isSoak ? '3' : '1'));

itInSoak('the tour works on a secure ensemble', () => runTour('--secure', '--size', '1'));

async function runTour(...settings: string[]): Promise<void> {
  const { cluster } = await up(ensembles.name(), '--image', IMAGE, '--client-port', 'auto', ...settings);
  const folder = await mkdtemp(join(tmpdir(), 'zkd-readme-'));
  ensembles.defer(() => rm(folder, { recursive: true, force: true }));
  for (const [name, line] of Object.entries(PROGRAMS))
    await writeFile(join(folder, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  await writeFile(join(folder, 'server.js'), 'console.log(`the server has ${process.env.db_url}`);\n');

  const [, tour = ''] =
    /## Five minutes\n\n```sh\n(.*?)```/s.exec(await readFile(join(root, 'README.md'), 'utf8')) ?? [];
  expect(tour).toContain('zkd lb up');
  // Other tests share the engine, so the service gets a unique name and port, and an image that exists locally.
  const service = `${cluster.name}-web`;
  ensembles.defer(() => removeContainers(`${service}-`));
  ensembles.defer(() => docker('rm', '--force', '--volumes', `zkd-lb-${service}`));
  const script = tour
    .replaceAll(/\bweb\b/g, service)
    .replace('127.0.0.1:8080', `127.0.0.1:${await freePort()}`)
    .replace('nginx:1.28', await httpServerImage());
  const env = { PATH: `${folder}:${process.env['PATH'] ?? ''}`, ZKD_CLUSTER: cluster.name, NO_COLOR: '1' };
  const { exitCode, all } = await execa(
    'bash',
    ['-e', '-o', 'pipefail', '-c', `trap 'kill $(jobs -p) 2>/dev/null || true' EXIT\n${script}`],
    {
      cwd: folder,
      env,
      all: true,
      reject: false,
      stdin: 'ignore',
    },
  );
  expect(exitCode, all).toBe(0);
  for (const text of [
    '{"color":"blue"}',
    'the backup runs',
    'the scheduler runs',
    '3 of 3 servers up',
    'the server has jdbc:postgresql://db/shop',
  ])
    expect(all).toContain(text);
  expect(await docker('volume', 'ls', '--quiet', '--filter', `label=zkd.cluster=${cluster.name}`)).toBe('');
}
