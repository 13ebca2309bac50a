/** Starts `zkd ui`, opens it in Chromium, and checks what it shows. Test files need the tag `chromium`. */
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { readFile } from 'node:fs/promises';
import type Axe from 'axe-core';
import { chromium, type Browser, type Locator, type Page, type Request } from 'playwright-core';
import { expect, onTestFinished } from 'vitest';
import { startZkd } from './zkd.js';

type Environment = Readonly<Record<string, string>>;

let launching: Promise<Browser> | undefined;

/** Returns the browser of this worker. Playwright ends it when the worker exits. */
export function launchBrowser(): Promise<Browser> {
  launching ??= chromium.launch({ executablePath: '/usr/bin/chromium-headless-shell' });
  return launching;
}

/** Runs zkd with these arguments, which start with `ui`, until the end of the test. Returns the URL that it prints. */
export async function startUi(args: readonly string[], env: Environment = {}): Promise<URL> {
  const child = startZkd([...args], { env });
  onTestFinished(async () => {
    child.kill('SIGINT');
    expect(await child).toMatchObject({ exitCode: 130 });
  });
  return new URL(String(await once(child.stdout, 'data')));
}

/** Opens an empty tab with its own storage. The test fails if the tab has an uncaught error. */
export async function openTab(): Promise<Page> {
  const browser = await launchBrowser();
  const page = await browser.newPage({ viewport: { width: 1000, height: 700 } });
  const errors: Error[] = [];
  page.on('pageerror', (error) => errors.push(error));
  onTestFinished(async () => {
    await page.close();
    expect(errors).toEqual([]);
  });
  return page;
}

/** Loads a URL. It retries, because Chromium drops a request that connects just as any container starts or stops. */
export async function load(page: Page, url: string): Promise<void> {
  const failures: string[] = [];
  const recordFailure = (failed: Request): void => {
    if (failed.method() === 'GET') failures.push(failed.failure()?.errorText ?? '');
  };
  await page.goto('about:blank');
  page.on('requestfailed', recordFailure);
  await page.goto(url).catch(async (error: unknown) => {
    failures.push(String(error));
    // Chromium's error page appears a moment later, and would interrupt the next navigation.
    await expect.poll(() => page.url(), { message: String(error) }).toMatch(/^chrome-error:/);
  });
  page.off('requestfailed', recordFailure);
  if (failures.some((text) => text.includes('ERR_NETWORK_CHANGED'))) return load(page, url);
  // Chromium aborts a script or a style that has an error status, which some tests arrange.
  expect(failures.filter((text) => text !== 'net::ERR_ABORTED')).toEqual([]);
}

/** Goes to a view of the web UI that is open in this tab, such as `znodes?path=/app`. */
export async function showView(page: Page, view: string): Promise<void> {
  await page.goto(`${new URL(page.url()).origin}/#/${view}`);
}

/** Starts `zkd ui` like {@link startUi}, and opens one of its views in a new tab. */
export async function openUi(args: readonly string[], view: string, env: Environment = {}): Promise<Page> {
  const [url, page] = await Promise.all([startUi(args, env), openTab()]);
  await load(page, url.href);
  await showView(page, view);
  return page;
}

/** Opens a view that gets these updates instead of those of zkd. */
export async function openWithUpdates(cluster: string, view: string, updates: readonly object[]): Promise<Page> {
  const [url, page] = await Promise.all([startUi(['ui'], { ZKD_CLUSTER: cluster }), openTab()]);
  const greeting = { tab: 'tab', name: 'zk', target: '', isManaged: false, mayWrite: false, isProtected: false };
  await page.addInitScript(`
    let stream;
    const send = (message) => stream.enqueue(new TextEncoder().encode(JSON.stringify(message) + '\\n'));
    const start = (controller) => {
      stream = controller;
      send(${JSON.stringify(greeting)});
      setInterval(() => send({ key: 'heartbeat' }), 1000);
    };
    window.fetch = async (url) => {
      if (url.endsWith('/tab')) return new Response(new ReadableStream({ start }));
      ${JSON.stringify(updates)}.forEach(send);
      return new Response('{}');
    };`);
  await load(page, url.href);
  await showView(page, view);
  return page;
}

/** Waits until the visible text of the tab matches. */
export const see = (page: Page, text: string | RegExp): Promise<void> =>
  expect.poll(() => page.innerText('body'), { timeout: 60_000, interval: 100 }).toMatch(text);

export const press = (page: Page, name: string): Promise<void> =>
  page.getByRole('button', { name, exact: true }).click();

export const pressInDialog = (page: Page, name: string): Promise<void> =>
  page.getByRole('dialog').getByRole('button', { name, exact: true }).click();

export const cardOf = (page: Page, title: string): Locator =>
  page.locator('.card', { has: page.getByRole('heading', { name: title, exact: true }) });

/** Acts as if the user had left the tab, or returned to it. */
export async function setHidden(page: Page, value: boolean): Promise<void> {
  await page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${value}, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'))`);
}

/** Makes the next request for this action fail, as if the network had dropped it. */
export async function dropNext(page: Page, action: string): Promise<void> {
  await page.route(`**/api/${action}`, (route) => route.abort(), { times: 1 });
}

/** Checks that axe finds no violation in what the tab shows now. */
export async function expectAccessible(page: Page): Promise<void> {
  const source = await readFile(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
  await page.evaluate(`if (!window.axe) { ${source} }`);
  const violations = await page.evaluate<Axe.Result[]>(
    "axe.run({ resultTypes: ['violations'] }).then(({ violations }) => violations)",
  );
  const descriptions = violations.flatMap(({ id, nodes }) =>
    nodes.map(({ html, failureSummary }) => `${id}: ${html}: ${failureSummary}`),
  );
  expect(descriptions).toEqual([]);
}
