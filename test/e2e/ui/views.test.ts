/** Tests finding, sorting and the overview of the web UI, and what it shows if it cannot load. */
// @module-tag chromium
import type { Page } from 'playwright-core';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createNode, removeTree } from '../../../src/znodes/index.js';
import { OPEN_ACL, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { docker, IMAGE, succeed, useEnsembles, type Cluster } from '../../support/scenario.js';
import {
  cardOf,
  expectAccessible,
  load,
  openTab,
  openUi,
  openWithUpdates,
  press,
  see,
  showView,
  startUi,
} from '../../support/web-ui.js';
import { connectForTest, connectTo, shareWithBrowser } from '../../support/web-ui-ensemble.js';
import { zkd } from '../../support/zkd.js';

const MARKUP = '<img src=x onerror=alert(1)>';
const PROVIDER = `dubbo://10.0.0.7:20880/Orders?note=${MARKUP}`;

const ensembles = useEnsembles();
let cluster: Cluster;
let session: ZooKeeperSession;

const put = (path: string, text = '') => createNode(session, { path, data: Buffer.from(text), parents: true });
const open = (view: string): Promise<Page> => openUi(['ui'], view, { ZKD_CLUSTER: cluster.name });
const textsOf = (page: Page, selector: string): Promise<string[]> => page.locator(selector).allInnerTexts();

async function search(page: Page, text: string): Promise<void> {
  await page.getByRole('searchbox').fill(text);
  await page.keyboard.press('Enter');
  await page
    .locator('.card', { hasText: `Search for “${text}”` })
    .locator('td')
    .first()
    .waitFor();
}

async function joinQueue(client: ZooKeeperSession, lock: string, name: string): Promise<void> {
  const path = `${lock}/_c_${crypto.randomUUID()}-lock-`;
  await createNode(client, { path, data: Buffer.from(name), parents: true, mode: 'ephemeral-sequential' });
}

async function expectHarmless(page: Page): Promise<void> {
  expect(await page.locator('main img').count()).toBe(0);
}

beforeAll(async () => {
  ({ cluster, session } = await shareWithBrowser(ensembles));
});

describe('the view of znodes', () => {
  it('sorts naturally, decodes names, and searches paths in any case', async () => {
    for (const id of [1, 2, 10]) await put(`/kafka/brokers/ids/${id}`);
    await put(`/kafka/ids/${encodeURIComponent(PROVIDER)}`);
    const page = await open('znodes?path=/kafka/brokers/ids/1');
    await expect.poll(() => textsOf(page, '[aria-level="5"] .name')).toEqual(['1', '2', '10']);

    const historyLength = await page.evaluate('history.length');
    await page.getByRole('tree').press('ArrowDown');
    await page.getByRole('tree').press('ArrowDown');
    expect(page.url()).toMatch(/ids\/10$/);
    expect(await page.evaluate('history.length')).toBe(historyLength);
    await page.getByRole('navigation', { name: 'Path' }).getByRole('link', { name: 'brokers' }).click();
    expect(page.url()).toMatch(/\/kafka\/brokers$/);

    await search(page, 'Brokers/IDS');
    expect(await textsOf(page, 'td')).toEqual(['/kafka/brokers/ids']);
    await see(page, 'The command cannot match paths');

    await search(page, 'orders?NOTE');
    await expectHarmless(page);
    const [, pattern = ''] = /--name '(.*)' --decode --cluster/.exec(await page.innerText('.command')) ?? [];
    const found = await zkd(['znode', 'find', '/', '--name', pattern, '--decode', '--cluster', cluster.name]);
    expect([found.stdout.trim()]).toEqual(await textsOf(page, 'td'));

    await page.locator('td a').click();
    await page.getByRole('treeitem', { name: PROVIDER }).waitFor();
    await press(page, 'Real path');
    expect(await page.innerText('.breadcrumbs')).toContain(PROVIDER);
    expect(await page.innerText('.real-path')).toBe(`/kafka/ids/${encodeURIComponent(PROVIDER)}`);
    await expectHarmless(page);
    await expectAccessible(page);
  });

  it('marks the result of a search as not live', async () => {
    await put('/finished');
    const page = await open('znodes');
    await search(page, 'finished');
    await see(page, /not live\s+To search again, press Enter[^]*\/finished/);
  });

  it('searches again on Enter, and still searches in data after a reload', async () => {
    await put('/again/first', '7 needles');
    await put('/again/other', '8 needles');
    const page = await open('znodes');
    await page.getByLabel('Search in').selectOption('data');
    await search(page, '7 needles');
    await put('/again/second', '7 needles');
    await page.getByRole('searchbox').press('Enter');
    await expect.poll(() => textsOf(page, 'td')).toEqual(['/again/first', '/again/second']);

    await load(page, page.url());
    expect(await page.getByLabel('Search in').inputValue()).toBe('data');
    await page.getByLabel('Search in').selectOption('name');
    await search(page, 'again');
    await page.goBack();
    await see(page, 'Search for “7 needles”');
    expect(await page.getByRole('searchbox').inputValue()).toBe('7 needles');
    expect(await page.getByLabel('Search in').inputValue()).toBe('data');
  });
});

it('the tables of sessions and locks fit into a narrow window, and keep short paths on one line', async () => {
  const [other, page] = await Promise.all([connectForTest(cluster), open('sessions')]);
  await joinQueue(other, '/narrow/nightly', 'billing');
  const listOverflowing = `[...document.querySelectorAll('td')]
    .filter((cell) => cell.getBoundingClientRect().right > cell.closest('.card').getBoundingClientRect().right)
    .map((cell) => cell.innerText)`;
  for (const view of ['sessions', 'locks']) {
    await showView(page, view);
    const link = page.getByRole('cell').getByRole('link', { name: '/narrow/nightly', exact: true }).first();
    for (const width of [500, 600, 800]) {
      await page.setViewportSize({ width, height: 700 });
      await expect.poll(async () => (await link.boundingBox())?.height).toBeLessThan(25);
      expect(await page.evaluate(listOverflowing)).toEqual([]);
    }
    await page.setViewportSize({ width: 500, height: 700 });
    await expectAccessible(page);
  }
});

describe('locks', () => {
  it('appear with their names in the wait graph, in a sorted and filtered table, and on the overview', async () => {
    const [other, page] = await Promise.all([connectForTest(cluster), open('locks')]);
    await joinQueue(session, `/locks/${MARKUP}`, MARKUP);
    await joinQueue(other, '/locks/job-10', 'billing');
    await joinQueue(session, '/locks/job-10', MARKUP);
    await joinQueue(other, `/locks/${MARKUP}`, 'billing');
    for (let number = 0; number <= 20; number += 1) await joinQueue(other, '/locks/job-9', `worker-${number}`);
    await page.locator('.graph .box b', { hasText: 'worker-20' }).waitFor();
    expect(
      await page.evaluate(
        "[...document.querySelectorAll('.box')].every((box) => box.getBoundingClientRect().right <= innerWidth)",
      ),
    ).toBe(true);
    expect(await page.locator('.arrow.stuck').count()).toBeGreaterThan(1);
    await expectHarmless(page);

    const card = cardOf(page, 'Locks');
    const listLocks = () => card.locator('td:first-child > a').allInnerTexts();
    await card.getByLabel('Filter rows').fill('JOB');
    await press(page, 'Lock');
    expect(await listLocks()).toEqual(['/locks/job-9', '/locks/job-10']);
    await press(page, 'Lock');
    await joinQueue(other, '/locks/job-11', 'later');
    await expect.poll(listLocks).toEqual(['/locks/job-11', '/locks/job-10', '/locks/job-9']);
    expect(await page.innerText('th[aria-sort="descending"]')).toBe('Lock');
    await expectAccessible(page);

    await showView(page, 'overview');
    await see(page, /Deadlock: (<img.*> and billing|billing and <img.*>) wait/);
    await see(page, 'not secure');
    await expectHarmless(page);
  });
});

itInSoak('the overview shows the busiest clients and paths, and the values under the pointer', async () => {
  await put(`/${MARKUP}`);
  const reader = setInterval(() => void session.get(`/${MARKUP}`), 20);
  onTestFinished(() => clearInterval(reader));
  const page = await open('overview');
  await see(page, new RegExp(`Busiest clients[^]*${session.id}[^]*Busiest paths[^]*/<img`));
  await page.locator('.u-over').first().hover();
  await see(page, /Requests per second at \d\d:\d\d:\d\d/);
  await see(page, 'checks passed');
  await see(page, 'the server is serving');
  await expectHarmless(page);
  await expectAccessible(page);
});

itInSoak('the overview searches a large tree for deadlocks only on request', async () => {
  await put('/large');
  await Promise.all(Array.from({ length: 5000 }, (_, number) => session.create(`/large/${number}`, Buffer.alloc(0))));
  const page = await open('overview');
  await see(page, /not searched\s+A search reads all 5,\d+ znodes/);
  await press(page, 'Search now');
  await see(page, 'none found');
});

it('the views of locks and sessions search a large tree only on request, and follow a small part of it', async () => {
  const other = await connectTo(cluster);
  const folders = Array.from({ length: 21 }, (_, number) => `/huge/${number}`);
  onTestFinished(async () => {
    await other.close();
    await removeTree(session, '/huge');
  });
  for (const folder of folders) {
    await put(folder);
    const paths = Array.from({ length: 1000 }, (_, number) => `${folder}/${number}`);
    await session.transact(paths.map((path) => ({ kind: 'create', path, data: Buffer.alloc(0), acl: OPEN_ACL })));
  }
  await joinQueue(other, '/huge/jobs/nightly', 'billing');
  const page = await open('sessions');
  await see(page, /does not show which of these znodes[^]*\/huge\/jobs\/nightly/);
  await page.getByRole('link', { name: 'locks or leaders' }).click();
  await see(page, /not searched\s+A search reads all 2\d,\d+ znodes/);
  await page.getByRole('button', { name: 'Search now' }).first().click();
  await see(page, /not live[^]*\/huge\/jobs\/nightly/);
  await expectAccessible(page);
  await page.evaluate("location.hash = '#/locks?path=/huge/jobs'");
  await see(page, /leader ls \/huge\/jobs[^]*\/huge\/jobs\/nightly/);
  await joinQueue(other, '/huge/jobs/weekly', 'billing');
  await see(page, '/huge/jobs/weekly');
});

itInSoak('the overview names the server for which the doctor has skipped checks, until it responds again', async () => {
  const container = cluster.members[0]?.container ?? '';
  const resume = async (): Promise<void> => {
    await docker('kill', '--signal', 'CONT', container);
  };
  await docker('kill', '--signal', 'STOP', container);
  onTestFinished(resume);
  const page = await open('overview');
  await see(page, `because ${cluster.connect} did not respond in time`);
  await see(page, /skipped\s+[^\n]*writes, [^\n]*\s+no response/);
  await see(page, 'stale data');
  await expectAccessible(page);
  await resume();
  await see(page, /^(?![^]*did not respond in time)[^]*\d\d checks passed/);
});

describe('the web UI', () => {
  const slow = { code: 'slow', message: 'ZooKeeper is slow to respond.', suggestions: [] };

  it('shows a slow check as neither a failure nor a warning', async () => {
    const conclusion = {
      state: 'healthy',
      summary: 'All servers are serving',
      causes: [],
      evidence: [],
      nextSteps: [],
    };
    const data = { time: new Date().toISOString(), wasHealthy: true, conclusion, checks: [], lateServers: [] };
    const page = await openWithUpdates(cluster.name, 'overview', [{ key: 'doctor ', data, problem: slow }]);
    await see(page, /Conclusion\s+stale data[^]*All servers are serving/);
    expect(await textsOf(page, 'main .bad, main .warn, [role=alert]')).toEqual([]);
    await expectAccessible(page);
  });

  it('keeps the title of a stale card within two lines in a narrow window', async () => {
    const command = 'zkd top --connect zk1.example:2181,zk2.example:2181,zk3.example:2181';
    const update = { key: 'load ', command, data: { sessions: [], notes: [] }, problem: slow };
    const page = await openWithUpdates(cluster.name, 'overview', [update]);
    await page.setViewportSize({ width: 500, height: 700 });
    await see(page, /Busiest clients\s+stale data/);
    const title = cardOf(page, 'Busiest clients').getByRole('heading');
    await expect.poll(async () => (await title.boundingBox())?.height).toBeLessThan(50);
  });

  it('shows one card for the doctor until it has a report', async () => {
    const page = await openWithUpdates(cluster.name, 'overview', [{ key: 'doctor ', problem: slow }]);
    await see(page, /Conclusion\s+Loading/);
    expect(await textsOf(page, 'h2')).not.toContain('Doctor');
  });

  it("names a client's last operation", async () => {
    const owner = { certainty: 'unknown' };
    const sessions = [{ id: '0x1', address: '10.0.0.1:1', owner, requestsPerSecond: 1, lastOperation: 'EXIS' }];
    await see(
      await openWithUpdates(cluster.name, 'overview', [{ key: 'load ', data: { sessions, notes: [] } }]),
      /\texists\b/,
    );
  });

  it('shows no creation time for the root', async () => {
    await see(await open('znodes?path=/'), /Created\s+not recorded/);
  });

  it('lists a container with the state and the note of containers ls', async () => {
    const container = cluster.members[0]?.container ?? '';
    const run = (...args: string[]) => succeed(['containers', ...args, '--cluster', cluster.name]);
    await run('register', container, '--service', 'shop', '--port', '80', '--persistent');
    await run('drain', container);
    const page = await open('services');
    await see(page, /Containers[^]*\tState\tHealth\tSession\tNote[^]*\trunning\t.*\tdraining/);
    await expectAccessible(page);
  });

  it('lists a dead replica like containers ls --all, also if no other is left', async () => {
    const env = { ZKD_CLUSTER: cluster.name, ZKD_CONTAINERS_ROOT: '/dead' };
    const run = async (...args: string[]) => {
      const result = await zkd(['containers', ...args], { env });
      expect(result).toMatchObject({ exitCode: 0 });
      return result;
    };
    const service = `${cluster.name}-dead`;
    onTestFinished(async () => {
      await run('rm', service, '--force', '--volumes');
    });
    await run('run', '--service', service, '--port', '80', '--replicas', '2', IMAGE, '--', 'sleep', '600');
    await run('register', `${service}-1`, '--service', service, '--port', '80', '--persistent');
    await docker('kill', `${service}-2`);
    const page = await openUi(['ui', '--registry', '/dead'], 'services', env);
    const expectRowOfLs = async (container: string): Promise<void> => {
      const { stdout } = await run('ls', '--all');
      const [, note = 'containers ls has no row'] =
        new RegExp(`${container} .*(not registered: \\w+ \\w+)`).exec(stdout) ?? [];
      await expect
        .poll(() => page.locator('tr', { hasText: container }).allInnerTexts(), { timeout: 60_000 })
        .toEqual([expect.stringContaining(note)]);
    };
    await expectRowOfLs(`${service}-2`);
    await docker('kill', `${service}-1`);
    await succeed(['znode', 'rm', '/dead', '--recursive', '--yes'], { env });
    await expectRowOfLs(`${service}-1`);
  });

  it('shortens the id of an image', async () => {
    const container = { name: 'shop-1', image: `sha256:${'0123456789abcdef'.repeat(4)}`, state: 'running' };
    const rows = [{ service: 'shop', id: '1', path: '/docker/shop/1', session: null, container }];
    const page = await openWithUpdates(cluster.name, 'services', [
      { key: 'instances ', data: { rows, suggestions: [] } },
      { key: 'sessions ', data: [{ id: '0x1', owner: { certainty: 'exact', container } }] },
    ]);
    await see(page, /shop-1\s+image 0123456789ab\s/);
    await showView(page, 'sessions');
    await see(page, /Sessions[^]*0x1[^]*shop-1\s+0123456789ab\s/);
  });
});

describe('a web UI that cannot load its data', () => {
  it('says why', async () => {
    const url = await startUi(['ui'], { ZKD_CLUSTER: cluster.name });
    const expectExplanation = async (
      text: string | RegExp,
      prepare: (page: Page) => Promise<unknown>,
      address = url.href,
    ) => {
      const page = await openTab();
      await prepare(page);
      await load(page, address);
      await see(page, text);
      return page;
    };
    const failRequests = (pattern: string) => (page: Page) =>
      page.route(pattern, (route) => route.fulfill({ status: 404, json: { message: 'Rejected', suggestions: [] } }));
    const runFirst = (script: string) => (page: Page) => page.addInitScript(script);
    const expectTimeout = async (action: string, before: string, after: string): Promise<void> => {
      const page = await expectExplanation(before, async (tab) => {
        await tab.clock.install();
        await tab.route(`**/api/${action}`, () => undefined);
      });
      await expect.poll(() => page.clock.fastForward(11_000).then(() => page.innerText('body'))).toContain(after);
    };
    await Promise.all([
      expectExplanation('The web UI has not started', failRequests('**/page.mjs')),
      expectExplanation('The styles could not be loaded', failRequests('**/page.css')),
      expectExplanation('could not be requested: Rejected', failRequests('**/api/subscribe')),
      expectExplanation('The token is missing or invalid', async () => undefined, url.origin),
      expectExplanation('The token is missing or invalid', async () => undefined, `${url.origin}/#token=old`),
      expectExplanation(
        /blocks local storage[^]*Member 1/,
        runFirst("Object.defineProperty(window, 'localStorage', { get() { throw new Error('Blocked'); } })"),
      ),
      expectExplanation(
        /Member 1[^]*bug in zkd: <img/,
        runFirst(`Date.prototype.toLocaleString = () => { throw new Error('${MARKUP}'); }`),
      ),
      expectTimeout('subscribe', 'Loading…', 'Still loading'),
      expectTimeout('tab', 'Connecting to zkd', 'zkd is not responding'),
    ]);
  });
});
