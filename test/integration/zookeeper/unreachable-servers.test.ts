// @module-tag openssl
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openSession, type ServerAddress } from '../../../src/zookeeper/index.js';
import { openProtocolClient } from '../../../src/zookeeper/protocol/open-protocol-client.js';
import { probeServer } from '../../../src/zookeeper/session/probe-server.js';
import { makeCertificates } from '../../support/certificates.js';
import { failureOf } from '../../support/failure-of.js';

/** The timeout in these tests, and the extra time that a busy machine may need. */
const TIMEOUT_MS = 4000;
const TOLERANCE_MS = 3500;

// The tests run concurrently, because they spend nearly all their time waiting.
describe.concurrent('opening a session without a usable server', () => {
  const servers: { server: Server; sockets: Set<Socket> }[] = [];
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'zkd-tls-'));
  });
  afterAll(async () => {
    rmSync(folder, { recursive: true });
    for (const { server, sockets } of servers.splice(0)) {
      for (const socket of sockets) socket.destroy();
      server.close();
      await once(server, 'close');
    }
  });

  const listen = async (server: Server): Promise<ServerAddress> => {
    const sockets = new Set<Socket>();
    server.on('connection', (socket: Socket) => {
      sockets.add(socket);
      socket.on('error', () => undefined);
    });
    servers.push({ server, sockets });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  };
  const refused = async (): Promise<ServerAddress> => {
    const server = createServer();
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    server.close();
    await once(server, 'close');
    return { host: '127.0.0.1', port };
  };
  const says = (line: string): Promise<ServerAddress> => listen(createServer((socket) => socket.end(line)));

  const problemOf = async (address: ServerAddress): Promise<{ problem: unknown; message: string; tookMs: number }> => {
    const startedAt = performance.now();
    const error = await failureOf(openSession({ servers: [address], timeoutMs: TIMEOUT_MS }));
    const tookMs = performance.now() - startedAt;
    expect(error.code).toBe('zookeeper-unavailable');
    expect(error.details['reason']).toBe('connection-lost');
    expect(error.message).toContain(`${address.host}:${address.port}`);
    expect(tookMs).toBeLessThan(TIMEOUT_MS + TOLERANCE_MS);
    const [first] = error.details['servers'] as { problem: string }[];
    return { problem: first?.problem, message: error.message, tookMs };
  };

  const problemsOf = async (addresses: readonly ServerAddress[]): Promise<unknown[]> =>
    (await Promise.all(addresses.map(problemOf))).map(({ problem }) => problem);

  it('immediately reports a name that does not resolve', async () => {
    const { problem, message, tookMs } = await problemOf({ host: 'no-such-host.invalid', port: 2181 });
    expect([problem, message]).toEqual([
      'unresolved',
      'Cannot connect to ZooKeeper: no-such-host.invalid:2181 does not resolve',
    ]);
    expect(tookMs).toBeLessThan(TIMEOUT_MS);
  });

  it('reports that nothing is listening', async () => {
    expect((await problemOf(await refused())).problem).toBe('refused');
  });

  it('reports a server of another protocol, whichever side speaks first', async () => {
    const servers = [await says('SSH-2.0-OpenSSH_9.2\r\n'), await listen(createHttpServer())];
    expect(await problemsOf(servers)).toEqual(['foreign', 'foreign']);
  });

  it('reports a server that requires TLS', async () => {
    const { cert, key } = makeCertificates(folder, ['127.0.0.1']);
    const server = createTlsServer({ cert, key });
    server.on('tlsClientError', () => undefined);
    const { problem, message } = await problemOf(await listen(server));
    expect([problem, message]).toEqual(['tls-only', expect.stringContaining('requires TLS')]);
  });

  it('reports a server that does not respond, or that closes the connection', async () => {
    const servers = [await listen(createServer()), await listen(createServer((socket) => socket.destroy()))];
    expect(await problemsOf(servers)).toEqual(['silent', 'hangs-up']);
  });

  it('reports a server without a quorum', async () => {
    const noQuorum = await says('This ZooKeeper instance is not currently serving requests\n');
    // This is the response of a read-only server, which closes the connections of all other clients.
    const readOnly = await says('Zookeeper version: 3.8.4\nMode: read-only\nNode count: 5\n');
    expect(await problemsOf([noQuorum, readOnly])).toEqual(['no-quorum', 'no-quorum']);
  });

  it('names every server with its own reason', async () => {
    const dead = await refused();
    const error = await failureOf(
      openSession({ servers: [{ host: 'no-such-host.invalid', port: 1 }, dead], timeoutMs: TIMEOUT_MS }),
    );
    expect(error.message).toBe(
      `Cannot connect to ZooKeeper: no-such-host.invalid:1 does not resolve; 127.0.0.1:${dead.port} refuses connections`,
    );
  });

  it('respects a short timeout', async () => {
    const address = await listen(createServer());
    const startedAt = performance.now();
    await failureOf(openSession({ servers: [address], timeoutMs: 300 }));
    expect(performance.now() - startedAt).toBeLessThan(2500);
  });

  it('times out even if not all servers have been tried', async () => {
    const servers = await Promise.all([listen(createServer()), listen(createServer()), listen(createServer())]);
    // One attempt ends before the second server has its turn.
    const failure = failureOf(openSession({ servers, timeoutMs: 300 }));
    expect((await failure).code).toBe('zookeeper-unavailable');
  });

  it('rejects with the reason of the signal when it is aborted', async () => {
    const given = new AbortController();
    const reason = new Error('enough');
    const opening = openSession({ servers: [await listen(createServer())], timeoutMs: 60_000, signal: given.signal });
    setTimeout(() => given.abort(reason), 100);
    await expect(opening).rejects.toBe(reason);
  });

  /** Starts a silent server that aborts the signal at the first request. A later connection would delay zkd's exit. */
  const abortAtRequest = async () => {
    const controller = new AbortController();
    const connections: Socket[] = [];
    const server = createServer((socket) => {
      connections.push(socket);
      socket.once('data', () => controller.abort());
    });
    const address = { ...(await listen(server)), name: 'localhost' };
    return { address, signal: controller.signal, connections };
  };

  it('tries no further server after the resumption of a session is aborted', async () => {
    const { address, signal, connections } = await abortAtRequest();
    const resumeToken = { id: '1', password: Buffer.alloc(16), server: undefined, zxid: 0n };
    expect(await openProtocolClient([address, address], { resumeToken }, signal)).toBeUndefined();
    expect(connections).toHaveLength(1);
  });

  it('opens no further connection after a probe is aborted', async () => {
    const { address, signal, connections } = await abortAtRequest();
    const { problem } = await probeServer(address, { timeoutMs: TIMEOUT_MS, signal });
    expect(problem).toBe('silent');
    expect(connections).toHaveLength(1);
  });
});
