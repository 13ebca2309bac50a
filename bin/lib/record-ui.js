// Records docs/ui.png: the web UI shows a deadlock. record.sh runs this on the ensemble that ZKD_CLUSTER names.
import { execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';
import { openSession } from '../../dist/zookeeper/index.js';

const ZKD = fileURLToPath(new URL('../run.js', import.meta.url));
const PICTURE = fileURLToPath(new URL('../../docs/ui.png', import.meta.url));
const WIDTH = 1000;
const MARGIN = 12;
/** The clients of each lock, starting with its holder. */
const QUEUES = {
  '/locks/orders': ['checkout', 'warehouse', 'billing'],
  '/locks/stock': ['warehouse', 'checkout'],
  '/locks/invoices': ['billing', 'mailer'],
  '/locks/reports': ['reports-1', 'reports-2'],
};

const runZkd = (...args) => execFileSync(process.execPath, [ZKD, ...args], { encoding: 'utf8' });

function findServers() {
  const { ZKD_CONNECT } = JSON.parse(runZkd('cluster', 'env', '--json'));
  const urls = ZKD_CONNECT.split(',').map((address) => new URL(`tcp://${address}`));
  return urls.map(({ hostname, port }) => ({ host: hostname, port: Number(port) }));
}

/** Queues the clients as Curator's mutex does. Each client has one session, which ends with `resources`. */
async function fillQueues(resources) {
  const servers = findServers();
  const sessions = new Map();
  for (const client of new Set(Object.values(QUEUES).flat()))
    sessions.set(client, resources.use(await openSession({ servers })));
  for (const [lock, clients] of Object.entries(QUEUES)) {
    runZkd('znode', 'create', lock, '--parents', '--quiet');
    for (const client of clients) {
      const path = `${lock}/_c_${randomUUID()}-lock-`;
      await sessions.get(client).create(path, Buffer.from(client), { mode: 'ephemeral-sequential' });
    }
  }
}

async function startUi(resources) {
  const child = spawn(process.execPath, [ZKD, 'ui', '--no-open'], { stdio: ['ignore', 'pipe', 'ignore'] });
  resources.defer(() => child.kill());
  const [line] = await once(child.stdout, 'data', { signal: AbortSignal.timeout(30_000) });
  return new URL(String(line));
}

await using resources = new AsyncDisposableStack();
await fillQueues(resources);
const url = await startUi(resources);
const browser = resources.use(await chromium.launch({ executablePath: '/usr/bin/chromium-headless-shell' }));
const page = await browser.newPage({ viewport: { width: WIDTH, height: 900 }, deviceScaleFactor: 1.5 });
await page.goto(url.href);
await page.goto(`${url.origin}/#/locks`);
const card = page.locator('.card', { hasText: 'Who waits for whom' });
await card.getByText('Deadlock: ').waitFor();
await page.getByText('healthy', { exact: true }).waitFor();
const { y, height } = await card.boundingBox();
await page.screenshot({ path: PICTURE, clip: { x: 0, y: 0, width: WIDTH, height: y + height + MARGIN } });
