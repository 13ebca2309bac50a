/** Checks the behaviour that other tests expect of the HTTP server that they run in containers. */
// @module-tag gcc
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Agent, request, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { retryUntil } from '../../src/runtime/async/retry-until.js';
import { httpServerImage } from '../support/http-server.js';
import { docker } from '../support/scenario.js';

interface Server {
  readonly container: string;
  /** The published port of the first container port. */
  readonly port: number;
  readonly state: (of: string) => Promise<string>;
}

async function start(flags: readonly string[] = [], kind: 'plain' | 'checked' = 'plain', inside = 80): Promise<Server> {
  const container = `zkdtest-http-${randomBytes(4).toString('hex')}`;
  onTestFinished(async () => {
    await docker('rm', '--force', '--volumes', container);
  });
  await docker(
    'run',
    '--detach',
    '--name',
    container,
    '--publish',
    `127.0.0.1::${inside}`,
    ...flags,
    await httpServerImage(kind),
  );
  const ports = 1 + flags.filter((flag) => flag === '--publish').length;
  // The engine's proxy accepts connections before the server listens, so only the log shows that it is ready.
  const serves = async (): Promise<true | undefined> =>
    (await docker('logs', container)).split('serving port').length > ports ? true : undefined;
  expect(await retryUntil(serves, { timeoutMs: 20_000, intervalMs: 20 })).toBe(true);
  const port = Number((await docker('port', container, String(inside))).split(':').at(-1));
  return { container, port, state: (of) => docker('inspect', '--format', `{{.State.${of}}}`, container) };
}

interface HttpResponse {
  readonly status: number | undefined;
  readonly connection: string | undefined;
  readonly body: string;
}

async function send(port: number, path: string, agent: Agent, body?: string): Promise<HttpResponse> {
  const outgoing = request({ port, path, agent, host: '127.0.0.1', method: body === undefined ? 'GET' : 'POST' });
  outgoing.end(body);
  const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
  return { status: response.statusCode, connection: response.headers.connection, body: await text(response) };
}

const agent = (): Agent => {
  const created = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(() => created.destroy());
  return created;
};

describe('the HTTP server', () => {
  it('responds with its name, echoes a body, and keeps the connection open', async () => {
    const { port, container } = await start(['--hostname', 'somebody']);
    const client = agent();
    expect(await send(port, '/', client)).toEqual({ status: 200, connection: 'keep-alive', body: 'somebody\n' });
    const sent = randomBytes(100_000).toString('hex');
    expect(await send(port, '/echo', client, sent)).toEqual({ status: 200, connection: 'keep-alive', body: sent });
    expect(await send(port, '/nowhere', client)).toMatchObject({ status: 404 });
    expect(Object.values(client.freeSockets).flat()).toHaveLength(1);
    expect(await docker('logs', container)).toBe('serving port 80');
  });

  it('uses the configured name and ports, and serves hundreds of slow requests concurrently', async () => {
    const first = await start(
      ['--env', 'NAME=me', '--env', 'PORTS=8080,8081', '--publish', '127.0.0.1::8081'],
      'plain',
      8080,
    );
    const second = Number((await docker('port', first.container, '8081')).split(':').at(-1));
    for (const port of [first.port, second]) expect((await send(port, '/', agent())).body).toBe('me\n');
    const many = new Agent({ keepAlive: true });
    onTestFinished(() => many.destroy());
    const startedAt = Date.now();
    const responses = await Promise.all(Array.from({ length: 300 }, () => send(first.port, '/slow?ms=500', many)));
    expect(new Set(responses.map(({ body }) => body))).toEqual(new Set(['me\n']));
    // Serving them sequentially would take 150 s.
    expect(Date.now() - startedAt).toBeLessThan(60_000);
  });

  it('keeps serving during the grace period after SIGTERM, closes each connection after a response, and exits with 0', async () => {
    const server = await start(['--env', 'GRACE_MS=60000']);
    const { port, container } = server;
    const old = agent();
    const silent = connect(port, '127.0.0.1');
    await send(port, '/', old);
    const slow = send(port, '/slow?ms=2000', agent());
    await docker('kill', '--signal', 'TERM', container);
    await retryUntil(async () => ((await docker('logs', container)).includes('told to stop') ? true : undefined), {
      timeoutMs: 10_000,
      intervalMs: 20,
    });
    expect(await send(port, '/', old)).toMatchObject({ status: 200, connection: 'close' });
    expect(await send(port, '/', agent())).toMatchObject({ status: 200, connection: 'close' });
    await docker('kill', '--signal', 'USR1', container);
    // A request in flight is finished even after the grace period, but an idle connection does not delay the exit.
    expect(await slow).toMatchObject({ status: 200, connection: 'close' });
    await docker('wait', container);
    expect(await server.state('ExitCode')).toBe('0');
    silent.destroy();
  });

  it('passes its health check until "server unwell" is run', async () => {
    const server = await start([], 'checked');
    const becomes = (expected: string) =>
      retryUntil(async () => ((await server.state('Health.Status')) === expected ? expected : undefined), {
        timeoutMs: 20_000,
        intervalMs: 50,
      });
    expect(await becomes('healthy')).toBe('healthy');
    await docker('exec', server.container, 'server', 'unwell');
    expect(await becomes('unhealthy')).toBe('unhealthy');
    await docker('exec', server.container, 'server', 'well');
    expect(await becomes('healthy')).toBe('healthy');
  });
});
