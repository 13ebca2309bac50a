/** Tests the locks and leaders of the web UI, and that the overview shows no outdated result as a current one. */
// @module-tag chromium
import type { Page } from 'playwright-core';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createNode, removeTree } from '../../../src/znodes/index.js';
import { OPEN_ACL, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { curator, kazoo, kazooLease } from '../../support/contender-names.js';
import { useEnsembles, type Cluster } from '../../support/scenario.js';
import {
  cardOf,
  expectAccessible,
  load,
  openTab,
  openUi,
  openWithUpdates,
  press,
  see,
  setHidden,
  showView,
  startUi,
} from '../../support/web-ui.js';
import { connectForTest, shareWithBrowser } from '../../support/web-ui-ensemble.js';

const ensembles = useEnsembles();
let cluster: Cluster;
let session: ZooKeeperSession;

const open = (view: string): Promise<Page> => openUi(['ui'], view, { ZKD_CLUSTER: cluster.name });

async function contend(client: ZooKeeperSession, path: string, name: string): Promise<void> {
  await createNode(client, { path, data: Buffer.from(name), parents: true, mode: 'ephemeral' });
}

/** Lets two clients wait for each other at `/stuck/a` and `/stuck/b`, and returns one of them. */
async function createDeadlock(): Promise<ZooKeeperSession> {
  const [billing, shop] = await Promise.all([connectForTest(cluster), connectForTest(cluster)]);
  await contend(billing, `/stuck/a/${curator.mutex(0)}`, 'billing');
  await contend(shop, `/stuck/b/${curator.mutex(0)}`, 'shop');
  await contend(shop, `/stuck/a/${curator.mutex(1)}`, 'shop');
  await contend(billing, `/stuck/b/${curator.mutex(1)}`, 'billing');
  return shop;
}

/** From now on, the page gets `update` instead of each update of the search of the whole tree. */
async function replaceTreeUpdates(page: Page, update: object): Promise<void> {
  await page.evaluate(`const parse = JSON.parse;
    JSON.parse = (text) => (text.startsWith('{"key":"locks /",') ? ${JSON.stringify(update)} : parse(text))`);
}

beforeAll(async () => {
  ({ cluster, session } = await shareWithBrowser(ensembles));
});

describe('the view of one lock', () => {
  it('shows its deadlock with a lock at another path', async () => {
    const shop = await createDeadlock();
    const page = await open('locks');
    await page.locator('.graph').getByRole('link', { name: '/stuck/a' }).click();
    await see(page, /Showing only \/stuck\/a[^]*Deadlock: .* at \/stuck\/a and \/stuck\/b[^]*lock ls \/stuck\/a/);
    await expectAccessible(page);
    await shop.close();
    await see(page, /^(?![^]*Deadlock)/);
  });

  it('drops a deadlock that has ended, although the search of the whole tree is outdated', async () => {
    const shop = await createDeadlock();
    const page = await open('locks?path=/stuck/a');
    await see(page, 'Deadlock: ');
    await replaceTreeUpdates(page, { key: 'ignored' });
    await contend(await connectForTest(cluster), `/stuck/a/${curator.mutex(2)}`, 'third');
    await shop.close();
    await see(page, /^(?![^]*Deadlock)[^]*Who waits for whom[^]*“third”/);
  });

  it.each([
    ['has no result yet', null, /whom[^]*Only a search of the whole tree finds a deadlock/],
    ['fails', { code: 'failure', message: 'Failed', suggestions: [] }, /whom\s+stale data[^]*Failed\. Retrying/],
  ])('says so if the search of the whole tree %s', async (_, problem, expected) => {
    await createDeadlock();
    const page = await open('services');
    await replaceTreeUpdates(page, { key: 'locks /', problem });
    await showView(page, 'locks?path=/stuck/a');
    await see(page, expected);
  });

  it('does not search the whole tree unless it has a waiter', async () => {
    const client = await connectForTest(cluster);
    await contend(client, `/alone/${curator.mutex(0)}`, 'first');
    const page = await open('services');
    await see(page, 'Delivered configuration');
    const keys: string[] = [];
    page.on('request', (request) => {
      if (request.url().endsWith('/subscribe')) keys.push(...(request.postDataJSON() as { keys: string[] }).keys);
    });
    await showView(page, 'locks?path=/alone');
    await see(page, '“first”');
    expect(keys).toContain('locks /alone');
    expect(keys).not.toContain('locks /');
  });

  it('opens from the printed URL with the view at its end, also in a tab that is already open', async () => {
    const client = await connectForTest(cluster);
    await contend(client, `/app/job/${curator.mutex(0)}`, 'first');
    const [url, page] = await Promise.all([startUi(['ui'], { ZKD_CLUSTER: cluster.name }), openTab()]);
    await load(page, `${url.href}#/locks?path=/app/job`);
    await see(page, /Showing only \/app\/job[^]*“first”/);
    expect(page.url()).toBe(`${url.origin}/#/locks?path=/app/job`);
    await page.goto(`${url.href}#/locks?path=/app`);
    await see(page, /Showing only \/app ·[^]*“first”/);
    expect(page.url()).toBe(`${url.origin}/#/locks?path=/app`);
  });

  it('shows it as free when its znode is gone, and then shows its next holder', async () => {
    const client = await connectForTest(cluster);
    await contend(client, `/free/${curator.mutex(0)}`, 'first');
    const page = await open('locks?path=/free');
    await see(page, '“first”');
    await session.transact([
      { kind: 'delete', path: `/free/${curator.mutex(0)}` },
      { kind: 'delete', path: '/free' },
    ]);
    await see(page, /This znode does not exist[^]*No elections were found/);
    expect(await page.getByRole('alert').count()).toBe(0);
    await contend(client, `/free/${curator.mutex(0)}`, 'second');
    await see(page, '“second”');
  });
});

it("the view of locks lists kazoo's elections, and names the waiters of its semaphores", async () => {
  const client = await connectForTest(cluster);
  await contend(client, `/kazoo/election/${kazoo.lock(0)}`, 'candidate-1');
  await contend(client, `/kazoo/pool/${kazooLease('a')}`, 'sem-1');
  await contend(client, `/kazoo/pool-__lock__/${kazoo.lock(0)}`, "b'sem-2'");
  await contend(client, `/kazoo/pool-__lock__/${kazoo.lock(1)}`, "b''");
  const page = await open('locks?path=/kazoo');
  await cardOf(page, 'Leaders').getByText('kazoo-election').waitFor();
  await see(page, '“sem-2”');
  expect(await page.innerText('main')).not.toContain("b'");
});

it('a tab that was hidden marks its data as stale until it has been read again', async () => {
  const client = await connectForTest(cluster);
  await contend(client, `/hidden/${curator.mutex(0)}`, 'first');
  const page = await open('sessions');
  await see(page, /holds\s+\/hidden/);
  const subscription = Promise.withResolvers();
  await page.route('**/api/subscribe', (route) => subscription.promise.then(() => route.continue()));
  await setHidden(page, true);
  await setHidden(page, false);
  await see(page, /stale data, updating…[^]*znode\s+\/hidden/);
  subscription.resolve(undefined);
  await see(page, /^(?![^]*stale data)[^]*holds\s+\/hidden/);
});

describe('the overview', () => {
  it('marks the search of a large tree as not live, and withdraws a deadlock that has ended', async () => {
    await session.create('/large', Buffer.alloc(0));
    onTestFinished(async () => {
      await removeTree(session, '/large');
    });
    const paths = Array.from({ length: 5000 }, (_, number) => `/large/${number}`);
    await session.transact(paths.map((path) => ({ kind: 'create', path, data: Buffer.alloc(0), acl: OPEN_ACL })));
    const shop = await createDeadlock();
    const page = await open('overview');
    await press(page, 'Search now');
    await see(page, /not live[^]*Deadlock: /);
    await shop.close();
    await see(page, 'A client has left a deadlock');
    expect(await cardOf(page, 'Deadlocks').getByRole('alert').count()).toBe(0);
    await press(page, 'Search again');
    await see(page, /not live[^]*none found/);
  });

  // The real doctor may finish its next report before the browser has drawn the state in between.
  it.each([
    ['hides the findings of the doctor after a recovery', true, /Doctor\s+stale data, updating…\s+Checking…/],
    ['marks the findings of the doctor as stale after another change', false, /Doctor\s+stale data[^]*No quorum/],
  ])('%s', async (_, healthy, expected) => {
    const conclusion = { state: 'down', summary: 'Down', causes: [], evidence: [], nextSteps: [] };
    const checks = [{ id: 'quorum', status: 'fail', message: 'No quorum', cures: [] }];
    const report = { time: new Date().toISOString(), wasHealthy: false, revision: 1, conclusion, checks };
    const page = await openWithUpdates(cluster.name, 'overview', [
      { key: 'doctor ', problem: null, data: { ...report, lateServers: [] } },
      { key: 'status ', problem: null, data: { healthy, revision: 2, cluster: { members: [] }, suggestions: [] } },
    ]);
    await see(page, expected);
  });
});
