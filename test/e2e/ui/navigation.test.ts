/** Tests what the web UI keeps when the user follows a link or goes back: searches, filters and the focus. */
// @module-tag chromium
import { once } from 'node:events';
import type { Locator, Page } from 'playwright-core';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createNode, removeTree } from '../../../src/znodes/index.js';
import { OPEN_ACL, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { curator } from '../../support/contender-names.js';
import { useEnsembles, type Cluster } from '../../support/scenario.js';
import {
  cardOf,
  expectAccessible,
  load,
  openTab,
  openUi,
  press,
  see,
  showView,
  startUi,
} from '../../support/web-ui.js';
import { connectForTest, shareWithBrowser } from '../../support/web-ui-ensemble.js';
import { startZkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
let cluster: Cluster;
let session: ZooKeeperSession;

const open = (view: string): Promise<Page> => openUi(['ui'], view, { ZKD_CLUSTER: cluster.name });

/** Adds contenders with one session to a lock, and returns that session. */
async function contend(lock: string, count = 1): Promise<ZooKeeperSession> {
  const client = await connectForTest(cluster);
  for (let number = 0; number < count; number += 1) {
    const path = `${lock}/${curator.mutex(number)}`;
    await createNode(client, { path, data: Buffer.from(`worker-${number}`), parents: true, mode: 'ephemeral' });
  }
  return client;
}

const expectFocus = (element: Locator): Promise<void> =>
  expect.poll(() => element.and(element.page().locator(':focus')).count(), { timeout: 15_000 }).toBe(1);

beforeAll(async () => {
  ({ cluster, session } = await shareWithBrowser(ensembles));
});

it('"Show all" clears the filter of a table, and Back restores it', async () => {
  const [first, second] = await Promise.all([contend('/filtered/a'), contend('/filtered/b')]);
  const page = await open('sessions');
  const filter = page.getByLabel('Filter rows');
  await see(page, second.id);
  await filter.fill(first.id);
  await page.getByRole('link', { name: first.id }).click();
  await page.getByRole('link', { name: 'Show all' }).click();
  await expect.poll(() => page.innerText('main')).toContain(second.id);
  await filter.fill('nothing');
  await page.goBack();
  await page.getByRole('link', { name: 'Show all' }).click();
  await expect.poll(() => filter.inputValue()).toBe('');
  await page.goBack();
  await page.goBack();
  await expect.poll(() => filter.inputValue()).toBe(first.id);
});

it('only Back and Forward restore the searches of a large tree, and only until zkd restarts', async () => {
  await session.create('/large', Buffer.alloc(0));
  onTestFinished(async () => {
    await removeTree(session, '/large');
  });
  for (let folder = 0; folder < 21; folder += 1) {
    await session.create(`/large/${folder}`, Buffer.alloc(0));
    const paths = Array.from({ length: 1000 }, (_, number) => `/large/${folder}/${number}`);
    await session.transact(paths.map((path) => ({ kind: 'create', path, data: Buffer.alloc(0), acl: OPEN_ACL })));
  }
  const [holder] = await Promise.all([contend('/kept/nightly'), contend('/kept/weekly')]);
  const first = startZkd(['ui', '--cluster', cluster.name]);
  onTestFinished(() => void first.kill('SIGINT'));
  const url = new URL(String(await once(first.stdout, 'data')));
  const page = await openTab();
  await load(page, url.href);
  await press(page, 'Search now');
  await see(page, /not live[^]*zkd checked 2 locks/);
  await page.getByRole('link', { name: '2 locks' }).click();
  const locks = cardOf(page, 'Locks');
  await locks.getByRole('button', { name: 'Search now' }).press('Enter');
  await see(page, /not live[^]*\/kept\/nightly/);
  await locks.getByLabel('Filter rows').fill('nightly');
  await press(page, 'Lock');
  await contend('/kept/later');
  await locks.getByRole('link', { name: holder.id }).click();
  await see(page, `Showing only ${holder.id}`);

  await page.goBack();
  await expect.poll(() => locks.innerText()).toMatch(/not live[^]*1 of 2 rows match[^]*\/kept\/nightly/);
  expect(await page.innerText('th[aria-sort="ascending"]')).toBe('Lock');
  await page.goBack();
  await expect.poll(() => cardOf(page, 'Deadlocks').innerText()).toMatch(/not live[^]*zkd checked 2 locks/);
  await page.goForward();
  await locks.getByRole('button', { name: 'Search again' }).press('Enter');
  await see(page, '1 of 3 rows match');
  await expectFocus(locks);

  const deadlocks = cardOf(page, 'Deadlocks');
  await page.getByRole('link', { name: 'Overview' }).click();
  await deadlocks.getByRole('button').filter({ hasText: 'Search' }).waitFor();
  expect(await deadlocks.innerText()).toContain('not searched');
  await page.goBack();
  await see(page, '1 of 3 rows match');
  first.kill('SIGINT');
  await first;
  await page.goto((await startUi(['ui', '--cluster', cluster.name, '--port', url.port])).href);
  await expect.poll(() => locks.innerText(), { timeout: 15_000 }).toContain('not searched');
  await page.goBack();
  await page.goBack();
  await expect.poll(() => deadlocks.innerText(), { timeout: 15_000 }).toContain('not searched');
});

describe('Enter keeps the focus', () => {
  it('on "more"', async () => {
    await contend('/long', 8);
    const page = await open('locks');
    const button = cardOf(page, 'Locks').locator('.more');
    await button.press('Enter');
    await cardOf(page, 'Locks').getByText('worker-7').waitFor();
    await expectFocus(button);
    await page.keyboard.press('Enter');
    await expect.poll(() => button.innerText()).toBe('2 more');
  });

  it('on a lock in the graph, and in the view if the link is gone', async () => {
    await contend('/focused', 2);
    const page = await open('locks');
    const link = page.locator('.graph').getByRole('link', { name: '/focused' });
    await link.press('Enter');
    await see(page, /Showing only \/focused[^]*lock graph \/focused/);
    await expectFocus(link);
    await showView(page, 'services?service=other');
    await page.getByRole('link', { name: 'Show all' }).press('Enter');
    await expectFocus(page.locator('main, main *'));
    await expectAccessible(page);
  });
});
