/** Tests that the view of services has the rows and the advice of `containers ls --all`. */
// @module-tag chromium
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { parseAcl, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { docker, IMAGE, succeed, useEnsembles, type Cluster } from '../../support/scenario.js';
import { expectAccessible, openUi, see, showView } from '../../support/web-ui.js';
import { shareWithBrowser } from '../../support/web-ui-ensemble.js';
import { useFolder } from '../../support/worlds/backup-world.js';
import { startZkd, zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const inFolder = useFolder();
let cluster: Cluster;
let session: ZooKeeperSession;

beforeAll(async () => {
  ({ cluster, session } = await shareWithBrowser(ensembles));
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
  expect(await page.innerText('main')).not.toContain(service);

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
  expect(await page.innerText('main')).not.toContain('containers agent');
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
});
