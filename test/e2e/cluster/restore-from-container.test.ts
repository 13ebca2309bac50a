/** An ensemble imports the data of a stopped container that zkd has not created. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { freePort } from '../../support/free-port.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { docker, IMAGE, succeed, useEnsembles, type UpDocument } from '../../support/scenario.js';
import { childrenIn } from '../../support/scenarios/writer.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-import-'));
  return () => rm(folder, { recursive: true });
});

const QUICK = ['--client-port', 'auto', '--heap', '64m', '--tick-time', '500ms', '--timeout', '120s'];

/** Imports the files of a server with these Java options, and expects that the ensemble can be backed up silently. */
async function expectImport(javaOptions: string, ...flags: string[]): Promise<void> {
  const name = ensembles.name();
  const source = `${name}-source`;
  const port = await freePort();
  const env = [`SERVER_JVMFLAGS=-XX:TieredStopAtLevel=1 ${javaOptions}`, 'ZOO_ADMINSERVER_ENABLED=false'];
  const options = ['--publish', `127.0.0.1:${port}:2181`, ...env.flatMap((variable) => ['--env', variable])];
  ensembles.defer(() => docker('rm', '--force', '--volumes', source));
  await docker('run', '--detach', '--name', source, ...options, IMAGE);
  await succeed(['cluster', 'wait', '--connect', `127.0.0.1:${port}`, '--timeout', '120s']);
  await succeed(['znode', 'create', '/zürich', 'x', '--connect', `127.0.0.1:${port}`]);
  await docker('stop', '--time', '0', source);
  const args = ['cluster', 'restore', name, '--from-container', source, '--size', '1', '--image', IMAGE];
  const { cluster } = await succeed<UpDocument>([...args, ...QUICK, ...flags]);
  expect(await childrenIn(cluster?.connect ?? '')).toContain('zürich');
  expect(await docker('logs', `zkd-${name}-1`)).not.toContain('Digests are not matching');
  const { exitCode, stderr } = await zkd(['cluster', 'backup', join(folder, 'imported.tar.gz'), '--cluster', name]);
  expect(exitCode, stderr).toBe(0);
  expect(stderr).not.toContain('Warning');
}

it('a server with another charset and other digests is imported', () =>
  expectImport('-Dfile.encoding=US-ASCII -Dzookeeper.closeSessionTxn.enabled=false'));

it('an import lists the settings of the old container, and the suggested command applies them', async () => {
  const name = ensembles.name();
  const source = `${name}-source`;
  const address = `127.0.0.1:${await freePort()}`;
  const env = ['ZOO_TICK_TIME=500', 'ZK_SERVER_HEAP=96', 'ZOO_CFG_EXTRA=preAllocSize=64 requireClientAuthScheme=sasl'];
  const options = ['--memory=400m', '--publish', `${address}:2181`, ...env.flatMap((variable) => ['--env', variable])];
  ensembles.defer(() => docker('rm', '--force', '--volumes', source));
  await docker('run', '--detach', '--name', source, ...options, IMAGE);
  await succeed(['cluster', 'wait', '--connect', address, '--timeout', '120s']);
  await succeed(['znode', 'create', '/moved', 'x', '--connect', address]);
  await docker('stop', '--time', '0', source);

  const args = [
    'cluster',
    'restore',
    name,
    '--from-container',
    source,
    '--size=1',
    '--no-secure',
    '--client-port=auto',
    '--image',
    IMAGE,
  ];
  const planned = await zkd([...args, '--dry-run']);
  expect(planned.stderr).toMatch(/had SASL logins.*--tick-time 500ms --heap 96m --memory 400m/s);
  const [command = ''] = /cluster up \S+ --tick-time.*/.exec(planned.stderr) ?? [];
  expect(await zkd(args)).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(command) as string });
  const readZooCfg = (): Promise<string> => docker('exec', `zkd-${name}-1`, 'cat', '/conf/zoo.cfg');
  expect(await readZooCfg()).toContain('tickTime=2000');

  const { cluster } = await succeed<UpDocument>([...command.split(' '), '--yes', '--timeout', '120s']);
  expect((await readZooCfg()).split('\n')).toEqual(expect.arrayContaining(['tickTime=500', 'maxClientCnxns=60']));
  expect(await childrenIn(cluster?.connect ?? '')).toContain('moved');
});

itInSoak('a server without digests is imported', () => expectImport('-Dzookeeper.digest.enabled=false'));

itInSoak('an ensemble without digests imports a server with digests', () =>
  expectImport('', '--set', 'digest.enabled=false'),
);
