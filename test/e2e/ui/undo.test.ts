/** The history with its undo, and the changes of whole trees, in Chromium on a real ensemble. */
// @module-tag chromium
import type { Page } from 'playwright-core';
import { beforeAll, describe, expect, it } from 'vitest';
import { createNode, removeTree } from '../../../src/znodes/index.js';
import { parseAcl, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { useEnsembles, type Cluster } from '../../support/scenario.js';
import { expectAccessible, openUi, press, pressInDialog, see, showView } from '../../support/web-ui.js';
import { connectTo, shareWithBrowser } from '../../support/web-ui-ensemble.js';

const ensembles = useEnsembles();
const MARKUP = '<img src=x onerror=alert(1)>';
let cluster: Cluster;
let session: ZooKeeperSession;

beforeAll(async () => {
  ({ cluster, session } = await shareWithBrowser(ensembles, { size: 3 }));
});

const put = (path: string, text = '') => createNode(session, { path, data: Buffer.from(text), parents: true });
const read = (path: string) => session.sync('/').then(async () => String((await session.get(path)).data));
const viewOf = (path: string): string => `znodes?path=${encodeURIComponent(path)}`;
const open = (path: string, ...flags: string[]) => openUi(['ui', '--cluster', cluster.name, ...flags], viewOf(path));

async function expectOnlyText(page: Page): Promise<void> {
  expect(await page.locator('img[src=x]').count()).toBe(0);
}

describe('the history', () => {
  it('restores old data without its children or ACL, and a deleted tree without earlier deletions', async () => {
    const tree = `/undo/${MARKUP}`;
    await put('/undo', `old ${MARKUP}`);
    await put('/undo/child', 'old');
    await put(`${tree}/kept`, 'kept');
    await put(`${tree}/obsolete`);
    for (const path of ['/undo', '/undo/child']) await session.set(path, Buffer.from('new'));
    await session.setAcl('/undo', parseAcl('world:anyone:cdrwa,ip:10.0.0.1:r'));
    const page = await open('/undo', '--write');

    await press(page, 'Show history');
    await press(page, 'Restore old data');
    await see(page, `zkd znode set /undo 'old ${MARKUP}' --version 1 --cluster ${cluster.name}`);
    expect(await read('/undo')).toBe('new');
    await expectOnlyText(page);
    await expectAccessible(page);
    await pressInDialog(page, 'Restore');
    await pressInDialog(page, 'Close');
    expect([await read('/undo'), await read('/undo/child')]).toEqual([`old ${MARKUP}`, 'new']);
    expect((await session.getAcl('/undo')).acl).toHaveLength(2);
    await see(page, 'By this web UI');

    await session.delete(`${tree}/obsolete`);
    const mistaken = await connectTo(cluster);
    await removeTree(mistaken, tree);
    await mistaken.close();
    await see(page, `${tree} with 1 znode below it`);
    await expectOnlyText(page);
    await expectAccessible(page);
    await showView(page, viewOf(tree));
    await see(page, 'This znode does not exist');
    expect(await page.getByRole('heading', { name: 'History' }).count()).toBe(0);
    await press(page, 'Show history');
    await page.getByRole('button', { name: 'Undo deletion' }).first().click();
    await see(page, 'Restore 2 znodes');
    await expectOnlyText(page);
    await pressInDialog(page, 'Restore');
    await see(page, 'Restored 2 znodes');
    expect([await read(`${tree}/kept`), (await session.children(tree)).children]).toEqual(['kept', ['kept']]);
  });
});

describe('a recursive delete', () => {
  it('keeps and reports what was changed after its preview, even if its response is lost', async () => {
    for (const name of ['a', 'b', MARKUP]) await put(`/doomed/${name}`);
    const page = await open('/doomed', '--write');
    await press(page, 'Delete');
    await see(page, 'Delete 4 znodes');
    await session.set(`/doomed/${MARKUP}`, Buffer.from('changed'));
    await put('/doomed/new');
    await page.route('**/api/apply', (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await pressInDialog(page, 'Delete');
    await see(page, `"/doomed/${MARKUP}" was changed after the plan was made`);
    await see(page, '"/doomed/new" was created after the plan was made');
    await expectOnlyText(page);
    await expectAccessible(page);
    await session.sync('/');
    expect((await session.children('/doomed')).children.toSorted()).toEqual([MARKUP, 'new']);
  });
});

describe('a read-only web UI on a connection string', () => {
  it('shows the history below its chroot, and why its buttons are disabled', async () => {
    await put('/tenant/app/gone');
    await session.set('/tenant/app', Buffer.from('earlier value'));
    await session.set('/tenant/app', Buffer.from('new'));
    await session.delete('/tenant/app/gone');
    const page = await openUi(['ui', '--connect', `${cluster.connect}/tenant`], viewOf('/app'));
    await press(page, 'Show history');
    await see(page, 'earlier value');
    await see(page, /\s\/app\/gone/);
    await page.getByRole('button', { name: 'Delete' }).focus();
    await see(page, 'start "zkd ui" with --write');
  });
});
