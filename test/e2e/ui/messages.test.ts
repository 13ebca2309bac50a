/** What the web UI counts, advises and says about hidden data is true. */
// @module-tag chromium
import type { Page } from 'playwright-core';
import { beforeAll, describe, expect, it } from 'vitest';
import { createNode, removeTree } from '../../../src/znodes/index.js';
import { parseAcl, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { useEnsembles, type Cluster } from '../../support/scenario.js';
import { openUi, press, pressInDialog, see, showView } from '../../support/web-ui.js';
import { shareWithBrowser } from '../../support/web-ui-ensemble.js';

const ensembles = useEnsembles();
const CREDENTIAL = 'messages:example';
const LOGIN = { ZKD_AUTH: `digest:${CREDENTIAL}` };
let cluster: Cluster;
let session: ZooKeeperSession;

beforeAll(async () => {
  ({ cluster, session } = await shareWithBrowser(ensembles, { credential: CREDENTIAL }));
});

const put = (path: string, text = '', acl = 'world:anyone:cdrwa') =>
  createNode(session, { path, data: Buffer.from(text), acl: parseAcl(acl), parents: true });

const open = (path: string, env = {}): Promise<Page> =>
  openUi(['ui', '--write', '--cluster', cluster.name], `znodes?path=${path}`, env);

describe('the undo of a deletion', () => {
  /** With sequential names, the undo also raises the counter of an existing root. */
  const CHILDREN = ['n-0000000000', 'n-0000000001'];

  async function previewUndo(path: string, recreate: () => Promise<unknown>): Promise<Page> {
    for (const name of CHILDREN) await put(`${path}/${name}`);
    await removeTree(session, path);
    await recreate();
    const page = await open(path);
    await press(page, 'Show history');
    await page.getByRole('button', { name: 'Undo deletion' }).first().click();
    await see(page, 'zkd znode restore');
    return page;
  }

  it('does not count the root that a client has created again', async () => {
    const page = await previewUndo('/s', () => put('/s'));
    expect(await page.innerText('dialog [role=status]')).toBe('Restore 2 znodes');
    expect(await page.locator('.plan li').allInnerTexts()).toEqual(CHILDREN.map((name) => `+ /s/${name}`));
    await pressInDialog(page, 'Restore');
    await see(page, 'Restored 2 znodes');
  });

  it('lists only the znodes that it can restore', async () => {
    await put('/m/a/x');
    const ephemeral = { path: '/m/a', data: Buffer.alloc(0), mode: 'ephemeral', parents: true } as const;
    const page = await previewUndo('/m', () => createNode(session, ephemeral));
    expect(await page.innerText('dialog [role=status]')).toBe('Restore 2 of 3 znodes');
    expect(await page.locator('.plan li').allInnerTexts()).toEqual(CHILDREN.map((name) => `+ /m/${name}`));
  });

  it('does not promise the children of a root that is ephemeral now', async () => {
    const page = await previewUndo('/e', () => session.create('/e', Buffer.alloc(0), { mode: 'ephemeral' }));
    expect(await page.innerText('dialog [role=status]')).toBe('Restore 0 of 2 znodes');
    expect(await page.locator('.plan li').allInnerTexts()).toEqual([]);
    expect((await page.innerText('dialog')).match(/is ephemeral now/g)).toHaveLength(1);
    expect(await page.getByRole('button', { name: 'Restore', exact: true }).count()).toBe(0);
  });
});

it('an invalid path is reported without a retry', async () => {
  const page = await open('/a//b');
  await press(page, 'Show history');
  await see(page, /not a valid znode path[^]*not a valid znode path/);
  expect(await page.innerText('body')).not.toContain('Retrying');
  await showView(page, 'locks?path=/a//b');
  await see(page, /Locks[^]*not a valid znode path/);
  expect(await page.innerText('body')).not.toContain('Retrying');
});

describe('advice', () => {
  it('leaves out the flags of other commands', async () => {
    await put('/advice');
    const page = await open('/advice');
    await press(page, 'New child');
    await page.getByRole('textbox', { name: 'Name' }).fill('missing/child');
    await page.getByRole('textbox', { name: 'Your text' }).fill('text');
    await press(page, 'Create');
    expect(await page.getByRole('alert').innerText()).toMatch(/^(?![^]*--)[^]*"\/advice\/missing"/);
  });

  it('says where a flag of "zkd ui" belongs', async () => {
    await put('/denied', '', 'auth::cdrwa');
    const page = await open('/denied');
    expect(await page.getByRole('alert').innerText()).toMatch(/--auth-file or ZKD_AUTH \(when you start "zkd ui"\)/);
  });
});

describe('an open znode below a restricted one', () => {
  beforeAll(async () => {
    await put('/vault', 'SECRET', 'auth::cdrwa');
    await put('/vault/open', 'SECRET');
    await put('/vault/closed', 'SECRET', 'auth::cdrwa');
  });

  it('is hidden, but not called protected', async () => {
    const page = await open('/vault/open', LOGIN);
    await press(page, 'Show history');
    await see(page, /The data is hidden, because[^]*The data is hidden, because/);
    const text = await page.innerText('body');
    expect(text).toContain('Any client that knows the path can read it');
    expect(text).not.toMatch(/SECRET|not readable/);
    await press(page, 'Copy');
    await page.getByRole('textbox', { name: 'New path' }).fill('/outside');
    await press(page, 'Preview');
    await see(page, 'its own ACL is already open');
    await pressInDialog(page, 'Cancel');
    await showView(page, 'znodes?path=/vault/closed');
    await see(page, /hidden[^]*digest:messages/);
    expect(await page.innerText('body')).not.toContain('Any client');
  });

  it('gets a warning when its ACL is opened', async () => {
    const page = await open('/vault/closed', LOGIN);
    await press(page, 'Edit ACL');
    await page.getByRole('dialog').getByRole('textbox').fill('world:anyone:cdrwa');
    await press(page, 'Preview');
    await see(page, 'Replace the ACL of this znode');
    expect(await page.innerText('dialog')).toContain('will be readable by everyone');
  });
});
