/** Serves the web UI and its data on 127.0.0.1 (docs/ui.md#safety). */
import { randomBytes, randomUUID, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { hasReason, messageOf, ZkdError } from '../errors.js';
import { limitHeapGrowth } from '../runtime/process/heap-growth.js';
import { cmd } from '../runtime/text/suggestion.js';
import type { UiContext } from './context.js';
import type { Download } from './downloads/download.js';
import { selectDownload, sendDownload } from './downloads/send-download.js';
import { StatusMonitor } from './monitor.js';
import { trackSessions } from './own-sessions.js';
import type { Greeting } from './protocol.js';
import { readBody, readBodyWithFile } from './request-body.js';
import { problemOf, Tab, type ServerContext } from './tab.js';
import { handleChange } from './write.js';

interface ServeOptions {
  /** The port to listen on, or 0 for any free port. */
  readonly port: number;
  /** The folder with the built files of the web UI. */
  readonly page: URL;
  readonly signal: AbortSignal;
  readonly onListen: (address: string) => Promise<void>;
}

/**
 * Matches the allowed Host headers: that of the printed URL, and that of an SSH tunnel's local end, with any port. This
 * is deliberately narrower than `isLoopback`. The server listens only on 127.0.0.1, and a change to that shared helper
 * should not widen this allowlist.
 */
const ALLOWED_HOST = /^(127\.0\.0\.1|localhost)(:\d+)?$/;
const MAX_FEEDS = 500;
const RUN_ID = randomUUID();
const STATIC_FILES = new Map([
  ['/', { file: 'index.html', type: 'text/html' }],
  ['/page.mjs', { file: 'page.mjs', type: 'text/javascript' }],
  ['/editor.mjs', { file: 'editor.mjs', type: 'text/javascript' }],
  ['/page.css', { file: 'page.css', type: 'text/css' }],
  ['/icon.svg', { file: 'icon.svg', type: 'image/svg+xml' }],
]);
const formatSecurityPolicy = (styleSources: string): string =>
  [
    ...['default-src', 'base-uri', 'form-action', 'frame-ancestors'].map((kind) => `${kind} 'none'`),
    ...['script', 'img', 'connect'].map((kind) => `${kind}-src 'self'`),
    `style-src ${styleSources}`,
    "require-trusted-types-for 'script'",
  ].join('; ');
const HEADERS = {
  'content-security-policy': formatSecurityPolicy("'self'"),
  'cross-origin-resource-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
  'content-type': 'application/json',
};
const HTTP_STATUS_BY_CODE: Readonly<Record<string, number>> = {
  usage: 400,
  denied: 403,
  refused: 403,
  'not-found': 404,
  conflict: 409,
};

/** Serves the web UI until the signal aborts. Rejects with `conflict` if the port is in use. */
export async function serve(context: UiContext, { port, page, signal, onListen }: ServeOptions): Promise<void> {
  const monitor = new StatusMonitor();
  const token = randomBytes(24).toString('base64url');
  const site = {
    context: { ...context, ...trackSessions(context), monitor },
    token,
    page,
    tabs: new Map<string, Tab>(),
  };
  const server = createServer((request, response) => void handleRequest(request, response, site));
  await once(server.listen(port, '127.0.0.1'), 'listening').catch((cause: unknown) => {
    throw new ZkdError('conflict', `Port ${port} cannot be used: ${messageOf(cause)}`, {
      cause,
      suggestions: ['Pass --port 0 to use any free port'],
    });
  });
  try {
    await onListen(`http://127.0.0.1:${(server.address() as AddressInfo).port}/#token=${token}`);
    // V8 sets its next limit at each full collection, so this would be too late at the start of a large export.
    await limitHeapGrowth();
    await monitor.run(context, signal);
  } finally {
    server.close().closeAllConnections();
    await Promise.all(Array.from(site.tabs.values(), (tab) => tab.close()));
  }
}

export interface Site {
  readonly context: ServerContext;
  readonly token: string;
  readonly page: URL;
  readonly tabs: Map<string, Tab>;
}

/** Responds to one request. An error becomes a JSON response with the matching status. */
export async function handleRequest(request: IncomingMessage, response: ServerResponse, site: Site): Promise<void> {
  try {
    await routeRequest(request, response, site);
  } catch (error) {
    const problem = problemOf(error, site.context);
    const status = hasReason(error, 'too-large') ? 413 : (HTTP_STATUS_BY_CODE[problem.code] ?? 503);
    response.writeHead(status, HEADERS).end(JSON.stringify(problem));
  }
}

/** Rejects requests from other sites, including those whose own DNS name resolves to this machine. */
function checkHostAndOrigin({ host = '', origin }: IncomingHttpHeaders): void {
  const isSameOrigin = origin === undefined || origin === `http://${host}`;
  if (!ALLOWED_HOST.test(host) || !isSameOrigin)
    throw new ZkdError('refused', 'The request was rejected, because its Host or Origin header names another site');
}

function checkToken({ authorization = '' }: IncomingHttpHeaders, token: string): void {
  const actual = Buffer.from(authorization);
  const expected = Buffer.from(`Bearer ${token}`);
  if (actual.length !== expected.length || !timingSafeEqual(actual, expected))
    throw new ZkdError(
      'denied',
      'The token is missing or invalid: open the full URL that "zkd ui" printed, which changes at each start',
    );
}

/** Sends a file of the web UI. The document gets a new nonce each time, for the styles that the editor adds to it. */
async function sendFile(response: ServerResponse, file: URL, type: string): Promise<void> {
  const content = await readFile(file);
  const headers = { ...HEADERS, 'content-type': `${type}; charset=utf-8` };
  if (type !== 'text/html') {
    response.writeHead(200, headers).end(content);
    return;
  }
  const nonce = randomBytes(18).toString('base64');
  const html = content.toString().replace('</head>', `<meta name="style-nonce" nonce="${nonce}" /></head>`);
  const policy = formatSecurityPolicy(`'self' 'nonce-${nonce}'`);
  response.writeHead(200, { ...headers, 'content-security-policy': policy }).end(html);
}

async function routeRequest(request: IncomingMessage, response: ServerResponse, site: Site): Promise<void> {
  const { url = '', method, headers } = request;
  checkHostAndOrigin(headers);
  const [pathname = ''] = url.split('?', 1);
  const staticFile = method === 'GET' || method === 'HEAD' ? STATIC_FILES.get(pathname) : undefined;
  if (staticFile) return sendFile(response, new URL(staticFile.file, site.page), staticFile.type);
  checkToken(headers, site.token);
  const action = method === 'POST' ? url.replace(/^\/api\//, '') : '';
  const hasFile = action === 'preview-file';
  const body = hasFile ? await readBodyWithFile(request) : await readBody(request);
  if (action === 'tab') return openTab(response, site);
  if (action === 'download') return streamDownload(response, selectDownload(body), site);
  const change = hasFile ? 'preview' : action;
  const result = action === 'subscribe' ? subscribe(site.tabs, body) : await handleChange(change, body, site.context);
  response.writeHead(200, HEADERS).end(JSON.stringify(result));
}

/** Resolves when the line was sent, or the connection has been closed. */
function sendLine(response: ServerResponse, line: string): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      response.off('close', finish);
      resolve();
    };
    // Node never calls the callback of a write between the end of the socket and the event.
    response.once('close', finish).write(`${line}\n`, finish);
  });
}

async function streamDownload(response: ServerResponse, download: Download, { context }: Site): Promise<void> {
  const closed = new AbortController();
  response.writeHead(200, HEADERS).once('close', () => closed.abort());
  const send = (message: object): Promise<void> => sendLine(response, JSON.stringify(message));
  await sendDownload(download, context, { send, signal: closed.signal });
  response.end();
}

const notFoundError = (): ZkdError => new ZkdError('not-found', 'The requested resource was not found');

function subscribe(tabs: Site['tabs'], { tab: id, keys }: Readonly<Record<string, unknown>>): object {
  const tab = tabs.get(String(id));
  if (!tab || !Array.isArray(keys)) throw notFoundError();
  tab.subscribe(keys.slice(0, MAX_FEEDS).map(String));
  return {};
}

async function openTab(response: ServerResponse, { context, tabs }: Site): Promise<void> {
  const send = (line: string): Promise<void> => sendLine(response, line);
  const id = randomUUID();
  const tab = new Tab(context, send);
  tabs.set(id, tab);
  // Each feed can have a line on its way.
  response.setMaxListeners(0);
  response.writeHead(200, HEADERS).once('close', () => {
    tabs.delete(id);
    void tab.close();
  });
  await send(JSON.stringify(greetingOf(id, context)));
}

function greetingOf(tab: string, context: UiContext): Greeting {
  const { name, managedCluster, mayWrite, isProtected, renderSuggestions } = context;
  // To get the flags that select this ensemble, render an arbitrary command and remove the command's name.
  const sampleCommand = renderSuggestions([cmd`zkd doctor`]).join();
  const target = sampleCommand.replace('zkd doctor', '');
  return { tab, run: RUN_ID, name, target, isManaged: managedCluster !== undefined, mayWrite, isProtected };
}
