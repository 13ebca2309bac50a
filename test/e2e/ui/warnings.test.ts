/** Tests the warnings of the web UI about ACLs and changes, in Chromium and on a real ensemble. */
// @module-tag chromium
import { beforeAll, expect, it } from 'vitest';
import { createNode } from '../../../src/znodes/index.js';
import { parseAcl, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { succeed, useEnsembles, type Cluster } from '../../support/scenario.js';
import { expectAccessible, openUi, press, see } from '../../support/web-ui.js';
import { shareWithBrowser } from '../../support/web-ui-ensemble.js';
import { useFolder } from '../../support/worlds/backup-world.js';

const ensembles = useEnsembles();
const inFolder = useFolder();
const CREDENTIAL = 'warnings:example';
let cluster: Cluster;
let uiArgs: string[];
let session: ZooKeeperSession;

beforeAll(async () => {
  ({ cluster, session } = await shareWithBrowser(ensembles, { credential: CREDENTIAL }));
  uiArgs = ['ui', '--no-open', '--write', '--show-secrets', '--connect', cluster.connect];
  await createNode(session, { path: '/warnings/users', data: Buffer.alloc(0), parents: true });
});

const putSecret = (path: string) =>
  createNode(session, { path, data: Buffer.from('secret'), acl: parseAcl('auth::cdrwa'), parents: false });

it('collapses a long list of warnings, so that it does not displace the data', async () => {
  for (let index = 0; index < 9; index += 1) await putSecret(`/warnings/users/${index}`);
  const page = await openUi(uiArgs, 'locks?path=/warnings/users');
  await see(page, /7 more warnings[^]*7 more warnings/);
  const warnings = page.getByText('locks in it are not shown').filter({ visible: true });
  expect(await warnings.count()).toBe(2);
  await page.getByText('7 more warnings').first().click();
  expect(await warnings.count()).toBe(9);
  await expectAccessible(page);
});

it('warns before it creates a deleted secret again without its ACL', async () => {
  await putSecret('/warnings/password');
  const page = await openUi(uiArgs, 'znodes?path=/warnings/password', { ZKD_AUTH: `digest:${CREDENTIAL}` });
  await press(page, 'Edit');
  await page.getByRole('textbox', { name: 'Your text' }).fill('new secret');
  await session.delete('/warnings/password');
  await see(page, 'Another client has deleted');
  await press(page, 'Review changes');
  await see(page, 'may become readable by everyone');
});

it('keeps the warnings of a long plan in sight while it prompts for the name of a protected remote', async () => {
  for (let index = 0; index < 30; index += 1)
    await createNode(session, { path: `/long/${index}`, data: Buffer.alloc(0), parents: true, mode: 'ephemeral' });
  const env = { XDG_CONFIG_HOME: inFolder('config') };
  await succeed(['remote', 'add', 'prod', '--connect', cluster.connect, '--protect'], { env });
  const page = await openUi(['ui', '--write', '--cluster', 'prod', '--yes'], 'znodes?path=/long', env);
  await page.setViewportSize({ width: 1000, height: 450 });
  await press(page, 'Delete');
  await page.locator('.confirm-name input:focus').waitFor();
  const isInSight = (selector: string) =>
    page.evaluate<boolean>(`{
      const element = document.querySelector('${selector}');
      const { x, y, width, height } = element.getBoundingClientRect();
      element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
    }`);
  expect(await isInSight('dialog .notice.warn')).toBe(true);
  expect(await isInSight('.confirm-name input')).toBe(true);
});
