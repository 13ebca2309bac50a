/** Only a deliberate click or key press confirms a change. */
// @module-tag chromium
import type { Page } from 'playwright-core';
import { beforeAll, describe, expect, it } from 'vitest';
import { createNode } from '../../../src/znodes/index.js';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { useEnsembles, type Cluster } from '../../support/scenario.js';
import { openUi, press, pressInDialog, see } from '../../support/web-ui.js';
import { shareWithBrowser } from '../../support/web-ui-ensemble.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
let cluster: Cluster;
let session: ZooKeeperSession;

beforeAll(async () => {
  ({ cluster, session } = await shareWithBrowser(ensembles));
});

const put = (path: string) => createNode(session, { path, data: Buffer.from('old'), parents: true });

/** Opens a znode, and records the requests that write. */
async function open(path: string): Promise<{ page: Page; writes: string[] }> {
  await put(path);
  const page = await openUi(['ui', '--write', '--cluster', cluster.name], `znodes?path=${path}`);
  const writes: string[] = [];
  page.on('request', (request) => {
    if (/\/api\/(apply|set|create)$/.test(request.url())) writes.push(request.url());
  });
  return { page, writes };
}

/** Waits for a button of the dialog, and gives it the second click of a double click, wherever it has appeared. */
async function clickAgain(page: Page, name: string): Promise<void> {
  await page.getByRole('dialog').getByRole('button', { name, exact: true }).hover();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
}

describe('the second click of a double click', () => {
  it('neither replaces an ACL nor closes the outcome, but the next single click does', async () => {
    const { page, writes } = await open('/acl');
    await press(page, 'Edit ACL');
    await page.getByRole('dialog').getByRole('textbox').fill('world:anyone:cdrwa\nip:10.0.0.1:r');
    await press(page, 'Preview');
    await clickAgain(page, 'Replace');
    expect(await page.innerText('dialog')).toContain('Replace the ACL of this znode');
    await pressInDialog(page, 'Replace');
    await see(page, 'Replaced the ACL');
    await clickAgain(page, 'Close');
    expect(await page.innerText('body')).toContain('Replaced the ACL');
    expect(writes).toHaveLength(1);
  });

  it('neither imports nor deletes a tree', async () => {
    const { page, writes } = await open('/exported');
    const { stdout } = await zkd(['znode', 'export', '/exported', '-', '--cluster', cluster.name]);
    await press(page, 'Import');
    const file = { name: 'tree.jsonl', buffer: Buffer.from(`${stdout}\n`), mimeType: 'text/plain' };
    await page.getByLabel('File', { exact: true }).setInputFiles(file);
    await page.getByRole('textbox', { name: 'Path' }).fill('/imported');
    await press(page, 'Preview');
    await clickAgain(page, 'Import');
    expect(await page.innerText('dialog')).toContain('Create 1 znode');
    await pressInDialog(page, 'Cancel');
    await press(page, 'Delete');
    await clickAgain(page, 'Delete');
    expect(await page.innerText('dialog')).toContain('Delete 1 znode');
    expect(writes).toEqual([]);
  });
});

it('a click that shows more lines of a review does not save it', async () => {
  const { page, writes } = await open('/long');
  await press(page, 'Edit');
  await page.getByRole('textbox', { name: 'Your text' }).fill('line\n'.repeat(700));
  await press(page, 'Review changes');
  await page.locator('.diff .more').click();
  expect(await page.locator('.diff-line').count()).toBe(400);
  await press(page, 'Keep editing');
  expect(writes).toEqual([]);
});

describe('a held Enter key', () => {
  it('does not replace the version that has made a write fail', async () => {
    const { page, writes } = await open('/edited');
    await press(page, 'Edit');
    await page.getByRole('textbox', { name: 'Your text' }).fill('mine');
    await press(page, 'Review changes');
    await session.set('/edited', Buffer.from('theirs'));
    await page.getByRole('button', { name: 'Save', exact: true }).focus();
    await page.keyboard.down('Enter');
    await see(page, 'Replace version 1');
    await page.keyboard.down('Enter');
    await page.keyboard.up('Enter');
    await page.getByRole('button', { name: 'Replace version 1' }).focus({ timeout: 5000 });
    expect(writes).toHaveLength(1);
    await page.keyboard.press('Enter');
    await see(page, /mine[^]*data 2,/);
  });

  it('repeats only in the text in which it was pressed, and does not close a preview', async () => {
    const { page } = await open('/held');
    await page.getByRole('button', { name: 'Edit ACL' }).focus();
    const entries = page.getByRole('dialog').getByRole('textbox');
    const holdEnter = async (untilText: string): Promise<void> => {
      await page.keyboard.down('Enter');
      await see(page, untilText);
      await page.keyboard.down('Enter');
      await page.keyboard.up('Enter');
    };
    await holdEnter('Entries');
    expect(await entries.inputValue()).toBe('world:anyone:cdrwa');
    await entries.fill('world:anyone:ra');
    await holdEnter('Entries');
    expect(await entries.inputValue()).toBe('world:anyone:ra\n\n');
    await page.getByRole('button', { name: 'Preview' }).focus();
    page.on('dialog', (question) => void question.accept());
    await holdEnter('Replace the ACL of this znode');
    expect(await page.innerText('body')).toContain('Replace the ACL of this znode');
  });
});
