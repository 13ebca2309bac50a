/**
 * An HTTP proxy on a unix socket in front of the real engine. It counts zkd's calls, and can delay a response while a
 * test kills zkd, lets another zkd overtake it, or closes the proxy.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import {
  createServer,
  request,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type ServerResponse,
} from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { DEFAULT_SOCKET } from './machine.js';

/** A call to which the engine has responded. */
export interface EngineCall {
  /** The position among the responses, starting at 1. */
  readonly number: number;
  /** The method and the path without the API version, such as `POST /containers/create`. */
  readonly what: string;
  readonly status: number;
}

export interface CountingEngine {
  /** The value for `DOCKER_HOST`. */
  readonly url: string;
  readonly socketPath: string;
  /** The completed calls, in the order of their responses. */
  readonly calls: readonly EngineCall[];
  /** Called when the engine has responded. The response is held back until this function resolves. */
  onResponse: ((call: EngineCall) => Promise<void> | void) | undefined;
  /**
   * Called before a call is forwarded. If it returns a message, the proxy responds with HTTP 500 and that message
   * instead of forwarding the call.
   */
  onCall: ((what: string) => Promise<string> | string | undefined) | undefined;
  /** Drops all connections immediately, as a crashing engine does. */
  close(): Promise<void>;
}

/** Opens a proxy on a new socket, in front of the engine on `engineSocket` (by default the one that the test uses). */
export async function openCountingEngine(
  engineSocket = process.env['DOCKER_HOST']?.replace('unix://', '') ?? DEFAULT_SOCKET,
): Promise<CountingEngine> {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-proxy.'));
  const socketPath = join(folder, 'docker.sock');
  const calls: EngineCall[] = [];
  const handle = async (incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> => {
    const { method, url = '/', headers } = incoming;
    // The body is sent in one piece, because the engine rejects some requests unread and closes the connection.
    const requestBody = await bodyOf(incoming);
    const what = `${method} ${withoutVersion(url)}`;
    const rejection = await proxy.onCall?.(what);
    if (rejection !== undefined) {
      outgoing.writeHead(500, { 'content-type': 'application/json' }).end(JSON.stringify({ message: rejection }));
      return;
    }
    const forwarded = request({
      socketPath: engineSocket,
      method,
      path: url,
      headers: { ...withoutFraming(headers), 'content-length': requestBody.length },
    });
    const failed = new Promise<never>((_, reject) => forwarded.on('error', reject));
    forwarded.end(requestBody);
    const response = await Promise.race([
      new Promise<IncomingMessage>((resolve) => forwarded.on('response', resolve)),
      failed,
    ]);
    const body = await bodyOf(response);
    const call = { number: calls.length + 1, what, status: response.statusCode ?? 0 };
    calls.push(call);
    await proxy.onResponse?.(call);
    const isBodiless = method === 'HEAD' || call.status === 204 || call.status === 304;
    const length = isBodiless ? {} : { 'content-length': body.length };
    outgoing.writeHead(call.status, { ...withoutFraming(response.headers), ...length });
    outgoing.end(body);
  };
  const server = createServer((incoming, outgoing) => {
    handle(incoming, outgoing).catch(() => outgoing.destroy());
  });
  const upgraded = new Set<Duplex>();
  server.on('upgrade', (incoming, socket, head) => {
    upgraded.add(socket);
    passThrough(incoming, socket, head, engineSocket).catch(() => socket.destroy());
  });
  // An engine keeps idle connections open.
  server.keepAliveTimeout = 0;
  await new Promise<void>((resolve) => server.listen(socketPath, resolve));
  const proxy: CountingEngine = {
    url: `unix://${socketPath}`,
    socketPath,
    calls,
    onResponse: undefined,
    onCall: undefined,
    async close() {
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeAllConnections();
      for (const socket of upgraded) socket.destroy();
      await closed;
      await rm(folder, { recursive: true, force: true });
    },
  };
  return proxy;
}

/** Forwards an upgraded connection, such as an exec with stdin. Such a call is neither counted nor delayed. */
async function passThrough(
  incoming: IncomingMessage,
  socket: Duplex,
  head: Buffer,
  engineSocket: string,
): Promise<void> {
  // Node passes the body through the request, and only the later bytes through the socket.
  const body = await bodyOf(incoming);
  const engine = connect({ path: engineSocket, allowHalfOpen: true });
  const { 'transfer-encoding': _, ...fields } = incoming.headers;
  const headers = Object.entries({ ...fields, 'content-length': body.length }).map(
    ([name, value]) => `${name}: ${String(value)}\r\n`,
  );
  engine.write(`${incoming.method} ${incoming.url} HTTP/1.1\r\n${headers.join('')}\r\n`);
  engine.write(body);
  engine.write(head);
  socket.pipe(engine).pipe(socket);
  engine.on('error', () => socket.destroy());
  socket.on('error', () => engine.destroy());
  socket.on('close', () => engine.destroy());
}

const withoutVersion = (url: string): string => (url.split('?')[0] ?? '').replace(/^\/v\d+\.\d+/, '');

const FRAMING = ['transfer-encoding', 'content-length', 'connection'];
const withoutFraming = (headers: IncomingHttpHeaders): OutgoingHttpHeaders =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !FRAMING.includes(name)));

async function bodyOf(message: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of message) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}
