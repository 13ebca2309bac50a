/** The web UI on an ensemble that loses its leader, on a secure one, and on a server that zkd does not manage. */
// @module-tag chromium
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { createZnode, docker, succeed, up, useEnsembles } from '../../support/scenario.js';
import { runPlainServers } from '../../support/scenarios/plain-servers.js';
import { cardOf, expectAccessible, openUi, press, pressInDialog, see, showView } from '../../support/web-ui.js';
import { connectForTest } from '../../support/web-ui-ensemble.js';
import { useFolder } from '../../support/worlds/backup-world.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const inFolder = useFolder();

async function review(page: Page, text: string): Promise<void> {
  await press(page, 'Edit');
  await page.getByRole('textbox', { name: 'Your text' }).fill(text);
  await press(page, 'Review changes');
}

it('applies a preview that is older than the leader of three members, and follows later changes', async () => {
  const { cluster } = await ensembles.share(3);
  await createZnode(cluster, '/source', 'before');
  const page = await openUi(['ui', '--write', '--cluster', cluster.name], 'znodes?path=/source');
  await press(page, 'Copy');
  await press(page, 'Preview');
  await see(page, 'Create 1 znode');
  await succeed(['cluster', 'fault', 'kill', 'leader', '--cluster', cluster.name]);
  await see(page, 'unhealthy');
  const session = await connectForTest(cluster);
  await session.set('/source', Buffer.from('after the election'));
  await see(page, /^(?![^]*stale)[^]*after the election/);
  await pressInDialog(page, 'Copy');
  await see(page, 'Copied to /source-copy: 1 znode');
  await session.sync('/');
  expect(String((await session.get('/source-copy')).data)).toBe('before');
  await showView(page, 'services');
  await see(page, 'Checked at');
  expect(await cardOf(page, 'Status').innerText()).toMatch(/unhealthy\s+Checked at[^]*The members/);
});

it('lists the users of a secure ensemble, and edits a znode over TLS', async () => {
  const name = ensembles.name();
  const target = ['--cluster', name];
  await up(name, '--size', '1', '--heap', '64m', '--client-port', 'auto', '--secure');
  await succeed(['cluster', 'user', 'add', 'billing', '--out', inFolder('billing'), ...target]);
  await succeed(['znode', 'create', '/app', 'old', ...target]);
  const page = await openUi(['ui', '--write', '--show-secrets', ...target], 'overview');
  await see(page, /secure\s+Each client needs TLS[^]*billing\s+active/);
  await see(page, 'Requests per second');
  await expectAccessible(page);
  await showView(page, 'znodes?path=/app');
  await review(page, 'over TLS');
  await press(page, 'Save');
  await see(page, /over TLS[^]*data 1,/);
  expect(await zkd(['znode', 'get', '/app', ...target])).toMatchObject({ stdout: 'over TLS' });
});

it('gives advice on an external server that can be followed', async () => {
  const server = await runPlainServers(ensembles, 1, '--publish', '127.0.0.1::8080');
  const args = ['ui', '--connect', server.connect];
  const withoutEngine = { DOCKER_HOST: `unix://${inFolder('no-engine.sock')}` };
  const page = await openUi(args, 'overview', withoutEngine);
  await see(page, /pass --admin-url[^]*checks passed/);
  expect(await page.innerText('body')).toMatch(/with --log \(a flag of "zkd doctor"\)/);
  const url = `http://${await docker('port', server.containers.join(), '8080')}`;
  const advised = await openUi([...args, '--admin-url', url], 'overview', withoutEngine);
  await see(advised, /Requests per second[^]*checks passed/);
  expect(await advised.innerText('body')).not.toContain('--admin-url');
});
