/** With ZKD_CONNECT, the `cluster` commands work on the servers at that address, whoever has it at the moment. */
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { BackupOutcome } from '../../../src/operations/backup/index.js';
import { docker, IMAGE, succeed, useEnsembles } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();

it("the address selects an ensemble, also a stopped one, until another ZooKeeper takes the ensemble's port", async () => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-backup-'));
  ensembles.defer(() => rm(folder, { recursive: true }));
  const name = ensembles.name();
  await succeed(['cluster', 'up', name, '--size', '1', '--client-port', 'auto', '--image', IMAGE]);
  const both = await succeed<Record<string, string>>(['cluster', 'env', name]);
  const connect = both['ZKD_CONNECT'] ?? '';
  const run = (line: string, env: Record<string, string> = { ZKD_CONNECT: connect }) => zkd(line.split(' '), { env });
  const backUp = async () => {
    const { exitCode, stdout, stderr } = await run(`cluster backup --dir ${folder} --no-verify --json`);
    expect(exitCode, stderr).toBe(0);
    return (JSON.parse(stdout) as BackupOutcome).backup;
  };

  expect(await backUp()).toMatchObject({ cluster: name });
  await succeed(['cluster', 'stop', name]);
  expect((await run('cluster wait --for stopped')).stdout).toContain(name);
  expect((await run('cluster wait --for stopped', both)).stdout).toContain(name);

  // The engine does not know a tunnel that has taken the port.
  expect(await run('znode history /', both)).toMatchObject({ exitCode: 9 });
  const tunnel = createServer((socket) => socket.destroy()).listen(Number(connect.split(':')[1]), '127.0.0.1');
  await once(tunnel, 'listening');
  const results = [await run('cluster status', both), await run('znode history /', both)];
  await once(tunnel.close(), 'close');
  expect(results).toMatchObject([{ exitCode: 2 }, { exitCode: 6 }]);

  const other = `${name}-other`;
  ensembles.defer(() => docker('rm', '--force', '--volumes', other));
  await docker('run', '--detach', '--name', other, '--publish', `${connect}:2181`, IMAGE);
  expect(await run('cluster wait --timeout 2m')).toMatchObject({ exitCode: 0 });
  expect(await backUp()).toMatchObject({ external: { name: connect } });
  expect(await run('cluster backup', both)).toMatchObject({ exitCode: 2 });
  const purge = await run('cluster purge --yes');
  expect(purge.exitCode).toBe(2);
  const [, suggested = ''] = /zkd (cluster purge --.*)/.exec(purge.stderr) ?? [];
  expect(await run(suggested)).toMatchObject({ exitCode: 0 });

  await docker('stop', '--time', '0', other);
  expect(await run('cluster wait --for stopped')).toMatchObject({ exitCode: 2 });
});
