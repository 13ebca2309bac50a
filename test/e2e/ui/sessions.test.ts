/** Tests that the web UI gives a client the same name and role in all views. */
// @module-tag chromium
import type { Page } from 'playwright-core';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { declareSelf } from '../../../src/servers/sessions/index.js';
import { createNode } from '../../../src/znodes/index.js';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { curator, kazoo } from '../../support/contender-names.js';
import { useEnsembles, type Cluster } from '../../support/scenario.js';
import { cardOf, expectAccessible, openUi, openWithUpdates, see, showView } from '../../support/web-ui.js';
import { connectForTest, shareWithBrowser } from '../../support/web-ui-ensemble.js';

const ensembles = useEnsembles();
let cluster: Cluster;

const open = (view: string): Promise<Page> => openUi(['ui'], view, { ZKD_CLUSTER: cluster.name });

async function own(client: ZooKeeperSession, path: string, data: string | Buffer = ''): Promise<void> {
  await createNode(client, { path, data: Buffer.from(data), parents: true, mode: 'ephemeral' });
}

beforeAll(async () => {
  ({ cluster } = await shareWithBrowser(ensembles));
});

it('the view of sessions shows all locks and leaderships of a session first, with the names of Leaders', async () => {
  const client = await connectForTest(cluster);
  for (let number = 0; number < 26; number += 1) await own(client, `/members/${number}`);
  for (let number = 0; number < 4; number += 1) await own(client, `/tables/${number}/${curator.write(0)}`);
  // A mutex of Curator stores the address of its host.
  await own(client, `/tables/4/${curator.mutex(0)}`, '192.0.2.7');
  await own(client, `/tables/5/${curator.mutex(0)}`);
  await own(client, `/scheduler/${kazoo.lock(0)}`, 'scheduler-1');
  const page = await open(`sessions?id=${client.id}`);
  await see(page, /(holds|leads)\s+\//);
  await expect
    .poll(() => page.innerText('td[data-title=Holds]'))
    .toMatch(/^leads or holds\s+\/scheduler “scheduler-1”\s+(holds\s+\/tables\/\d.*\s+){6}26 more$/);
  await expectAccessible(page);
});

it('the view of sessions limits the locks of one session', async () => {
  const owner = { certainty: 'exact', address: '10.0.0.1:1', declared: null };
  const paths = Array.from({ length: 130 }, (_, id) => `/locks/${id}/node`);
  const locks = paths.map((node) => ({ path: '/locks', holders: [{ node, owner, data: null }], waiters: [] }));
  const page = await openWithUpdates(cluster.name, 'sessions', [
    { key: 'locks /', data: { state: 'found', found: { locks } } },
    { key: 'sessions ', data: [{ id: '0x1', owner, paths: ['/member', ...paths] }] },
  ]);
  await see(page, /holds\s+\/locks/);
  expect(await page.innerText('td[data-title=Holds]')).toMatch(/^(holds\s+\/locks\s+){100}30 more locks\s*1 more$/);
});

it('the view of sessions shows the holders of locks first, however many sessions there are', async () => {
  const owner = { certainty: 'exact', address: '10.0.0.1:1', declared: null };
  const sessions = Array.from({ length: 130 }, (_, id) => ({ id: `0x${id}`, owner, paths: [`/locks/${id}/node`] }));
  const locks = sessions.slice(26).map(({ paths: [node] }) => ({
    path: '/locks',
    holders: [{ node, owner, data: null }],
    waiters: [],
  }));
  const page = await openWithUpdates(cluster.name, 'sessions', [
    { key: 'sessions ', data: sessions },
    { key: 'locks /', data: { state: 'found', found: { locks } } },
  ]);
  await see(page, /\d+ more/);
  expect(await page.locator('.holding .badge').allInnerTexts()).toEqual(locks.map(() => 'holds'));
});

it('the overview names a busy client as the view of sessions does', async () => {
  const client = await connectForTest(cluster);
  await own(client, `/busy/${curator.mutex(0)}`, declareSelf({}));
  const reader = setInterval(() => void client.exists('/busy'), 20);
  onTestFinished(() => clearInterval(reader));
  const page = await open(`sessions?id=${client.id}`);
  await see(page, new RegExp(`${client.id}[^]*\\b${process.pid}\\b`));
  const name = (await page.innerText('td[data-title=Owner]')).trim();
  await showView(page, 'overview');
  const row = cardOf(page, 'Busiest clients').getByRole('row', { name: client.id });
  await row.waitFor();
  await expect.poll(() => row.innerText(), { timeout: 15_000 }).toContain(name);
});
