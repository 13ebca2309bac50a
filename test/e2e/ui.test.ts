/** Tests the web UI in Chromium, on a real ensemble. installed.test.ts checks that the package has its files. */
// @module-tag chromium
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import type { Page } from 'playwright-core';
import { beforeAll, expect, it } from 'vitest';
import { createNode } from '../../src/znodes/index.js';
import { queryServer, parseAcl, parseConnectString, type ZooKeeperSession } from '../../src/zookeeper/index.js';
import { examplesOf, withNames } from '../support/scenarios/help-examples.js';
import { succeed, useEnsembles, type Cluster } from '../support/scenario.js';
import { dropNext, load, openUi, see, startUi } from '../support/web-ui.js';
import { connectTo, shareWithBrowser } from '../support/web-ui-ensemble.js';

const ensembles = useEnsembles();
const CREDENTIAL = 'ops:example';
const [READING = '', WRITING = ''] = examplesOf('ui');
let cluster: Cluster;
let session: ZooKeeperSession;

async function connect(): Promise<ZooKeeperSession> {
  const opened = await connectTo(cluster, CREDENTIAL);
  ensembles.defer(() => opened.close());
  return opened;
}

beforeAll(async () => {
  ({ cluster, session } = await shareWithBrowser(ensembles, { size: 3, credential: CREDENTIAL }));
});

const argumentsOf = (example: string): string[] =>
  withNames(example, () => cluster.name)
    .split(' ')
    .slice(1);
const environment = () => ({ ZKD_CLUSTER: cluster.name, ZKD_AUTH: `digest:${CREDENTIAL}` });
/** Runs an example of the help, and returns the URL that it prints. */
const serve = (example: string): Promise<URL> => startUi(argumentsOf(example), environment());
const open = (example: string, view: string): Promise<Page> => openUi(argumentsOf(example), view, environment());
const put = (path: string, text = '') => createNode(session, { path, data: Buffer.from(text), parents: true });
const read = async (path: string) => session.sync('/').then(async () => (await session.get(path)).data.toString());

it('rejects a missing token, another site, a large request, and writes without --write', async () => {
  const address = await serve(READING);
  const own = { authorization: address.hash.replace('#token=', 'Bearer ') };
  const send = async (call: string, headers: Record<string, string>, body = ''): Promise<number | undefined> => {
    const [answer] = (await once(
      request(new URL(`/api/${call}`, address), { method: 'POST', headers }).end(body),
      'response',
    )) as [IncomingMessage];
    answer.destroy();
    expect(answer.headers['content-security-policy']).toContain("default-src 'none'");
    return answer.statusCode;
  };
  expect(await send('tab', own)).toBe(200);
  const rejectedHeaders: Record<string, string>[] = [
    {},
    { authorization: own.authorization.slice(0, -1) + '!' },
    { ...own, host: 'example.test' },
    { ...own, origin: 'http://127.0.0.1:1' },
  ];
  for (const headers of rejectedHeaders) expect(await send('tab', headers)).toBe(403);
  expect(await send('set', { ...own, 'content-length': '5000000' })).toBe(413);
  await put('/kept', 'old');
  const body = JSON.stringify({ path: '/kept', text: 'new', ...(await session.exists('/kept')) });
  for (const call of ['create', 'set', 'preview', 'apply']) expect(await send(call, own, body)).toBe(403);
  expect(await read('/kept')).toBe('old');
});

it('stays read-only in a dry run, even with --write', async () => {
  const address = await serve(`${WRITING} --dry-run`);
  const response = await fetch(new URL('/api/create', address), {
    method: 'POST',
    headers: { authorization: address.hash.replace('#token=', 'Bearer ') },
    body: JSON.stringify({ path: '/rehearsed', text: '' }),
  });
  expect([response.status, await response.text()]).toEqual([403, expect.stringContaining('read-only')]);
});

it('shows markup as text, hides secrets, follows changes, and leaves no watch', async () => {
  const markup = '<img src=x onerror=alert(1)>&"#?';
  await put(`/a/${markup}`, `<b>${markup}</b>`);
  await session.create('/secret', Buffer.alloc(0), { acl: parseAcl('auth::cdrwa') });
  await put('/secret/open-by-mistake', 'alert-password');
  const watches = async () => {
    const answers = await Promise.all(
      parseConnectString(cluster.connect).servers.map((server) => queryServer(server, 'mntr', { timeoutMs: 10_000 })),
    );
    return answers.reduce((sum, text) => sum + Number(/zk_watch_count\t(\d+)/.exec(text)?.[1]), 0);
  };
  const before = await watches();
  const page = await open(READING, 'znodes?path=/secret/open-by-mistake');
  await see(page, 'The data is hidden');
  await page.getByLabel('Search in').selectOption('data');
  await page.getByRole('searchbox').fill('alert');
  await page.keyboard.press('Enter');
  await see(page, `/a/${markup}`);
  expect(await page.locator('td').count()).toBe(1);
  await page.getByRole('link', { name: markup }).click();
  await load(page, page.url());
  await see(page, `<b>${markup}</b>`);
  expect(await page.locator('main img, main pre b').count()).toBe(0);
  await put('/a/later', 'by keyboard');
  await see(page, 'later');
  await page.getByRole('tree').press('ArrowDown');
  await see(page, 'by keyboard');
  expect(await watches()).toBeGreaterThan(0);
  await page.close();
  await expect.poll(watches).toBeLessThanOrEqual(before);
});

it('marks a deadlock when it occurs, and links to its sessions', async () => {
  const [page, other] = await Promise.all([open(READING, 'locks'), connect()]);
  await see(page, 'No client holds or waits for a lock');
  for (const [who, lock] of [
    [session, 'a'],
    [other, 'b'],
    [session, 'b'],
    [other, 'a'],
  ] as const)
    await createNode(who, {
      path: `/locks/${lock}/_c_${crypto.randomUUID()}-lock-`,
      data: Buffer.alloc(0),
      parents: true,
      mode: 'ephemeral-sequential',
    });
  await see(page, 'Deadlock: ');
  await page.locator('.holders .stuck', { hasText: other.id }).click();
  await see(page, /holds\s+\/locks\/b/);
  await dropNext(page, 'subscribe');
  await page.getByRole('link', { name: 'Services' }).click();
  await see(page, new RegExp(`zkd containers agent .*--cluster ${cluster.name}`));
});

it('shows a killed leader and the election, marks stale data without a quorum, and recovers', async () => {
  await put('/lasting', 'before');
  const page = await open(READING, 'overview');
  await see(page, 'checks passed');
  const kill = async () =>
    (
      await succeed<{ members: number[] }>(['cluster', 'fault', 'kill', 'leader', '--cluster', cluster.name])
    ).members.join();
  const readOnceUnhealthy = async () => {
    await page.locator('.health', { hasText: 'unhealthy' }).waitFor({ timeout: 60_000 });
    return page.innerText('body');
  };
  const [old, text] = await Promise.all([kill(), readOnceUnhealthy()]);
  // The doctor is slower than the status, so its earlier conclusion must not pass for the current one.
  expect(text).not.toMatch(/Conclusion(?!\s+stale data)[^]*3 of 3 servers are serving/i);
  await see(page, new RegExp(`Member ${old}\\s+exited[^]*Member [^${old}] won`));
  await see(page, /Conclusion(?!\s+stale data)[^]*2 of 3 servers/i);
  await page.goto(page.url().replace('overview', 'znodes?path=/lasting'));
  await see(page, 'before');
  await kill();
  await see(page, /stale[^]*before/);
  await succeed(['cluster', 'heal', cluster.name]);
  await (await connect()).set('/lasting', Buffer.from('afterwards'));
  await see(page, /^(?![^]*stale)[^]*afterwards/);
});
