/** Tests the editor of the web UI in Chromium, on a real ensemble. */
// @module-tag chromium
import { once } from 'node:events';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { Locator, Page } from 'playwright-core';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { createNode } from '../../../src/znodes/index.js';
import { parseAcl, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { useEnsembles, type Cluster } from '../../support/scenario.js';
import {
  expectAccessible,
  load,
  openTab,
  openUi,
  press,
  see,
  setHidden,
  showView,
  startUi,
} from '../../support/web-ui.js';
import { shareWithBrowser } from '../../support/web-ui-ensemble.js';
import { startZkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const CREDENTIAL = 'editor:example';
const ENV = { ZKD_AUTH: `digest:${CREDENTIAL}` };
const MARKUP = '<img src=x onerror=alert(1)>';
let cluster: Cluster;
let uiArgs: string[];
let session: ZooKeeperSession;

beforeAll(async () => {
  ({ cluster, session } = await shareWithBrowser(ensembles, { credential: CREDENTIAL }));
  uiArgs = ['ui', '--no-open', '--write', '--connect', cluster.connect];
});

const put = (path: string, data: string | Buffer) =>
  createNode(session, { path, data: Buffer.from(data), parents: true });
const read = async (path: string): Promise<Buffer> => (await session.get(path)).data;
const field = (page: Page): Locator => page.getByRole('textbox', { name: 'Your text' });
const open = (path: string): Promise<Page> => openUi(uiArgs, `znodes?path=${path}`, ENV);

async function append(page: Page, text: string): Promise<void> {
  await field(page).press('Control+End');
  await page.keyboard.insertText(text);
}

async function save(page: Page, label = 'Save'): Promise<void> {
  await press(page, 'Review changes');
  await press(page, label);
  await see(page, 'Versions');
}

it('formats, validates and reviews JSON without changing a digit, and within the security policy', async () => {
  await put('/editor/job', `{"id":9223372036854775807,"note":"${MARKUP}"}`);
  const page = await open('/editor/job');
  const violations: string[] = [];
  page.on('console', (message) => /Security Policy|Trusted/.test(message.text()) && violations.push(message.text()));
  await see(page, '"id": 9223372036854775807');
  expect(await page.evaluate("performance.getEntriesByName(location.origin + '/editor.mjs').length")).toBe(0);
  await page.route('**/editor.mjs', (route) => route.abort(), { times: 2 });
  await press(page, 'Edit');
  await see(page, 'The editor could not be loaded: zkd is not responding');
  await press(page, 'Retry');
  await press(page, 'Format');
  await see(page, 'Valid JSON');
  // This style comes from the element that needs the nonce.
  expect(await page.evaluate("getComputedStyle(document.querySelector('.cm-editor')).display")).toBe('flex');
  const policies = await Promise.all(
    [1, 2].map(async () => (await fetch(page.url())).headers.get('content-security-policy')),
  );
  expect(policies[0]).toMatch(/style-src 'self' 'nonce-[^' ]+'; require-trusted-types-for/);
  expect(policies[0]).not.toBe(policies[1]);
  await append(page, MARKUP);
  await see(page, 'Invalid JSON at line 4, column 2');
  await expectAccessible(page);
  await page.getByRole('button', { name: 'Review changes' }).dblclick();
  await see(page, /not valid JSON[^]*1 line removed, 4 lines added/);
  await expectAccessible(page);
  expect(await page.locator('main img').count()).toBe(0);
  expect(await session.exists('/editor/job')).toMatchObject({ version: 0 });
  await press(page, 'Save invalid JSON');
  await see(page, 'data 1,');
  expect(String(await read('/editor/job'))).toBe(`{\n  "id": 9223372036854775807,\n  "note": "${MARKUP}"\n}${MARKUP}`);
  expect(violations).toEqual([]);
});

it('keeps line endings, control characters, compression and the encoding', async () => {
  const original = '\uFEFFa\r\nb\0\x1b\nc\rd\r\ne';
  await put('/editor/mixed', gzipSync(original));
  await put('/editor/gbk', Buffer.from('d6d0', 'hex'));
  const page = await open('/editor/mixed');
  await press(page, 'Edit');
  await append(page, '!');
  await save(page);
  expect(String(gunzipSync(await read('/editor/mixed')))).toBe(`${original}!`);

  await showView(page, 'znodes?path=/editor/gbk');
  await see(page, 'd6 d0');
  expect(await page.getByRole('button', { name: 'Edit', exact: true }).isDisabled()).toBe(true);
  await page.getByLabel('Encoding').selectOption('GBK');
  await see(page, '中');
  await press(page, 'Edit');
  await append(page, '文한');
  await press(page, 'Review changes');
  await see(page, 'GBK has no character "한"');
  await field(page).press('Backspace');
  await save(page);
  expect((await read('/editor/gbk')).toString('hex')).toBe('d6d0cec4');
});

it('creates a znode, and replaces only a version that the user has reviewed', async () => {
  await put('/editor/parent', '');
  const path = '/editor/parent/child';
  const page = await open('/editor/parent');
  await press(page, 'New child');
  await page.getByLabel('Name', { exact: true }).fill('child');
  await field(page).fill('owner is nobody');
  await press(page, 'Create');
  await see(page, /owner is nobody[^]*Versions/);
  await press(page, 'Edit');
  await field(page).fill('owner is me');
  await press(page, 'Review changes');
  await session.set(path, Buffer.from('owner is them'));
  await press(page, 'Save');
  await see(page, /Nothing was written[^]*Another client has changed/);
  expect(await page.locator('.editor').locator('del, ins').allInnerTexts()).toEqual(['them', 'me']);
  expect(String(await read(path))).toBe('owner is them');
  await press(page, 'Replace version 1');
  await see(page, 'data 2,');

  await press(page, 'Edit');
  await append(page, ' again');
  await session.delete(path);
  await see(page, 'Another client has deleted');
  await save(page, 'Create it again');
  expect(String(await read(path))).toBe('owner is me again');
});

it('prompts before any navigation discards a text', async () => {
  await put('/editor/prompt/a', 'first');
  await put('/editor/prompt/b', 'second');
  const page = await open('/editor/prompt/a');
  await page.getByRole('link', { name: 'Sessions' }).click();
  await page.goBack();
  const url = page.url();
  await press(page, 'Edit');
  await field(page).fill('typed');
  const attempts: (() => Promise<unknown>)[] = [
    () => page.evaluate('history.forward()'),
    () => page.evaluate('history.back()'),
    () => page.getByRole('treeitem', { name: 'b', exact: true }).click(),
    () => page.getByRole('tree').press('ArrowDown'),
    () => page.getByRole('link', { name: 'Services' }).click(),
    () => page.getByRole('link', { name: 'prompt', exact: true }).click(),
    () =>
      page
        .getByRole('searchbox')
        .fill('x')
        .then(() => page.keyboard.press('Enter')),
    () => press(page, 'Cancel'),
    () => field(page).press('Escape'),
    () => page.evaluate('location.reload()'),
  ];
  for (const attempt of attempts) {
    await Promise.all([page.waitForEvent('dialog').then((dialog) => dialog.dismiss()), attempt()]);
    await expect.poll(() => page.url()).toBe(url);
    expect(await field(page).innerText(), String(attempt)).toBe('typed');
  }
  page.once('dialog', (dialog) => void dialog.accept());
  await page.getByRole('treeitem', { name: 'b', exact: true }).click();
  await see(page, 'second');
  await page.goBack();
  await see(page, 'first');
});

itInSoak('keeps a text while the tab is hidden, zkd restarts, and the znode becomes secret', async () => {
  await put('/editor/lasting', 'old');
  const first = startZkd(uiArgs, { env: ENV });
  onTestFinished(() => void first.kill('SIGINT'));
  const firstUrl = new URL(String(await once(first.stdout, 'data')));
  const page = await openTab();
  await load(page, firstUrl.href);
  await showView(page, 'znodes?path=/editor/lasting');
  await press(page, 'Edit');
  await field(page).fill('typed');
  await setHidden(page, true);
  await Promise.all([page.waitForResponse('**/api/tab'), setHidden(page, false)]);
  first.kill('SIGINT');
  await first;
  await see(page, 'zkd is not responding');
  await session.setAcl('/editor/lasting', parseAcl('auth::cdrwa'));
  await page.goto((await startUi([...uiArgs, '--port', firstUrl.port], ENV)).href);
  await expect.poll(() => page.url()).toContain('path=/editor/lasting');
  await save(page);
  await see(page, 'The data is hidden');
  expect(String(await read('/editor/lasting'))).toBe('typed');
});
