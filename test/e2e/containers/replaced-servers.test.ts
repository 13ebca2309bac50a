/** ZooKeepers that zkd did not create pass on a published port, while an agent still uses it. */
import { expect, it } from 'vitest';
import { removeContainers } from '../../support/app-containers.js';
import { freePort } from '../../support/free-port.js';
import { docker, IMAGE, succeed, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { startZkd, zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const POLL = { timeout: 60_000, interval: 250 };

it('an agent registers the containers of the servers that are now at its address', async () => {
  const name = ensembles.name();
  const address = `127.0.0.1:${await freePort()}`;
  ensembles.defer(async () => {
    await removeContainers(`${name}-`);
    await docker('network', 'rm', name);
  });
  await docker('network', 'create', name);
  const startServer = async (suffix: string, ...flags: string[]): Promise<void> => {
    const variables = ['--env', 'ZOO_ADMINSERVER_ENABLED=false', '--env', 'JVMFLAGS=-Xmx64m -XX:TieredStopAtLevel=1'];
    await docker('run', '--detach', '--name', `${name}-${suffix}`, ...variables, ...flags, IMAGE);
    await succeed(['cluster', 'wait', '--docker', `${name}-${suffix}`, '--timeout', '60s']);
  };

  await startServer('first', '--publish', `${address}:2181`);
  const flags = `--explicit --connect ${address} --session-timeout 4s`;
  const agent = startZkd(`containers agent ${flags}`.split(' '));
  ensembles.defer(async () => agent.kill('SIGKILL'));
  let log = '';
  for (const stream of [agent.stdout, agent.stderr]) stream.on('data', (chunk) => (log += String(chunk)));
  await expect.poll(() => log, POLL).toContain('Registering');
  await docker('rm', '--force', '--volumes', `${name}-first`);
  await startServer('second', '--publish', `${address}:2181`, '--network', name);
  const target = `--connect ${name}-second:2181 --network ${name}`;
  const run = `containers run --service ${name} --port 80 --name ${name}-web ${target} ${HAPROXY} -- sleep 600`;
  expect(await zkd(run.split(' '))).toMatchObject({ exitCode: 0 });
  await expect.poll(() => log, POLL).toMatch(new RegExp(`registered .*${name}-web`));
});
