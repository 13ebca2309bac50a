/** Tests that the view of services agrees with `containers ls --all` and `cluster status --services`. */
// @module-tag chromium
import { writeFile } from 'node:fs/promises';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { createNode } from '../../../src/znodes/index.js';
import { parseAcl, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { docker, IMAGE, succeed, useEnsembles, type Cluster } from '../../support/scenario.js';
import { cardOf, expectAccessible, openUi, see, showView } from '../../support/web-ui.js';
import { shareWithBrowser } from '../../support/web-ui-ensemble.js';
import { useFolder } from '../../support/worlds/backup-world.js';
import { startZkd, zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const inFolder = useFolder();
let cluster: Cluster;
let session: ZooKeeperSession;

beforeAll(async () => {
  ({ cluster, session } = await shareWithBrowser(ensembles, { credential: 'reader:password' }));
});

it('the view of services links to records, and shows the status of the services without their secrets', async () => {
  const env = { ZKD_CLUSTER: cluster.name };
  const service = `${cluster.name}-shop`;
  const container = `${service}-1`;
  const run = (...args: string[]) => succeed(args, { env });
  onTestFinished(async () => {
    await docker('rm', '--force', '--volumes', container);
  });
  const healthCheck = ['--health-cmd', 'test ! -e /tmp/bad', '--health-interval', '1s', '--health-retries', '1'];
  await docker('run', '--detach', '--name', container, ...healthCheck, '--entrypoint', 'sleep', IMAGE, '600');
  await run('containers', 'register', container, '--service', service, '--port', '80', '--persistent');
  await run('config', 'set', 'shop/token', 'first');
  await run('config', 'sync', 'shop', '--service', service, '--path', '/tmp/app.env');
  const page = await openUi(['ui'], `services?service=${service}`, env);
  for (const title of ['Containers', 'Delivered configuration']) {
    await cardOf(page, title).getByRole('link', { name: container, exact: true }).click();
    await expect.poll(() => page.url()).toContain(`#/znodes?path=/docker/${service}/`);
    await page.goBack();
  }
  const expectStatus = (pattern: RegExp) =>
    expect.poll(() => cardOf(page, 'Status').innerText(), { timeout: 30_000 }).toMatch(pattern);
  const reopen = async (): Promise<void> => {
    await showView(page, 'sessions');
    await see(page, /^(?![^]*Delivered configuration)/);
    await page.goBack();
  };
  await expectStatus(/cluster status \S+ --services[^]*\bhealthy[^]*\t1\/1\t1\tcurrent/);

  await run('config', 'set', 'shop/token', 'second');
  await reopen();
  await expectStatus(/unhealthy[^]*\toutdated[^]*app\.env is outdated[^]*zkd config sync --service/);
  await expectAccessible(page);

  await session.setAcl('/config/shop', parseAcl('ip:0.0.0.0/0:cdrwa'));
  await succeed(['config', 'set', 'shop/token', '-'], { env, input: 'first' });
  await reopen();
  await expectStatus(/\bhealthy[^]*\tcurrent/);

  // The command reports the problem of a container only for the first of its services.
  await docker('exec', container, 'touch', '/tmp/bad');
  await run('containers', 'register', container, '--service', `${service}-stats`, '--port', '81', '--persistent');
  await expect.poll(() => docker('inspect', '--format', '{{.State.Health.Status}}', container)).toBe('unhealthy');
  await showView(page, 'sessions');
  await see(page, /^(?![^]*Delivered configuration)/);
  await showView(page, `services?service=${service}-stats`);
  await expectStatus(/unhealthy\s+Checked at[^]*-stats\t[^]*\t0\/1\t[^]*zkd containers restart/);
});

it('the status of the services is checked with the credentials of the web UI', async () => {
  const acls = { '/docker/own': 'auth::cdrwa', '/docker/closed': 'ip:192.0.2.1:cdrwa' };
  for (const [path, acl] of Object.entries(acls)) {
    await createNode(session, { path, data: Buffer.alloc(0), acl: parseAcl(acl), parents: true });
    onTestFinished(() => session.delete(path));
  }
  await writeFile(inFolder('auth'), 'digest:reader:password\n', { mode: 0o600 });
  const page = await openUi(['ui', '--cluster', cluster.name, '--auth-file', inFolder('auth')], 'services');
  await see(page, /unhealthy\s+Checked at[^]*"\/docker\/closed" could not be checked/);
  expect(await cardOf(page, 'Status').innerText()).not.toContain('/docker/own');
});

it('the view of services lists the containers without a record, and suggests an agent only if none runs', async () => {
  const env = { ZKD_CLUSTER: cluster.name, ZKD_CONTAINERS_ROOT: '/shown' };
  const service = `${cluster.name}-web`;
  onTestFinished(async () => {
    await succeed(['containers', 'rm', service, '--force', '--volumes'], { env });
  });
  const flags = ['--service', service, '--port', '80', '--no-agent'];
  const started = await zkd(['containers', 'run', ...flags, IMAGE, '--', 'sleep', '600'], { env });
  expect(started).toMatchObject({ exitCode: 0 });
  await docker('kill', `${service}-1`);
  const page = await openUi(['ui', '--registry', '/shown'], `services?service=${service}`, env);
  const { stdout } = await zkd(['containers', 'ls', service, '--all'], { env });
  const [note = 'containers ls has no row'] = /not registered: \w+ \w+/.exec(stdout) ?? [];
  await see(page, new RegExp(`containers ls ${service} --all[^]*${service}-1[^]*\\texited\\t[^]*${note}`));
  await see(page, /zkd containers agent .*--root \/shown/);
  await expectAccessible(page);

  await showView(page, 'services?service=other');
  await see(page, 'No containers of service "other" are registered in /shown, and no agent is running');
  // The status above this card covers all services.
  const containers = page.locator('section', { has: page.getByRole('heading', { name: 'Containers', exact: true }) });
  expect(await containers.innerText()).not.toContain(service);

  const agent = startZkd(['containers', 'agent', '--filter', `name=${service}`], { env });
  onTestFinished(async () => {
    agent.kill('SIGINT');
    await agent;
  });
  await docker('start', `${service}-1`);
  await see(page, new RegExp(`These services exist: .*${service}`));
  await showView(page, `services?service=${service}`);
  await see(page, /^(?![^]*not registered)[^]*\trunning\t/);
  await docker('kill', `${service}-1`);
  await see(page, /\texited\t[^]*not registered/);
  expect(await containers.innerText()).not.toContain('containers agent');
});

it('the view of services does not call a container unregistered if its record is hidden', async () => {
  const env = { ZKD_CLUSTER: cluster.name, ZKD_CONTAINERS_ROOT: '/hidden' };
  const container = cluster.members[0]?.container ?? '';
  await succeed(['containers', 'register', container, '--service', 'shop', '--port', '80', '--persistent'], { env });
  await session.setAcl('/hidden', parseAcl('ip:0.0.0.0/0:cdrwa'));
  const page = await openUi(['ui', '--registry', '/hidden'], 'services', env);
  await see(page, /without a record cannot be determined[^]*shop\t[^]*\thidden/);
});

it('the view of services says that the state of the containers is unknown without an engine', async () => {
  const env = { DOCKER_HOST: `unix://${inFolder('missing.sock')}` };
  const page = await openUi(['ui', '--connect', cluster.connect], 'services', env);
  await see(page, 'The state of the containers is unknown');
  expect(await cardOf(page, 'Status').count()).toBe(0);
});
