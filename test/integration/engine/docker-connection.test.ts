// @module-tag bridge
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
// Loading execa opens stdin. If the engine did that during a test, it would look like a leaked handle.
import 'execa';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { ZkdError } from '../../../src/errors.js';
import { openEngine } from '../../../src/engine/index.js';
import type { Engine } from '../../../src/engine/index.js';
import type { EngineErrorReason } from '../../../src/reasons.js';
import { makeCertificates } from '../../support/certificates.js';
import { IMAGE } from '../../support/images.js';
import { openTcpListener, forwardToEngine } from '../../support/machines/engine-proxy.js';
import type { TcpListener } from '../../support/machines/engine-proxy.js';
import { startSshd } from '../../support/machines/sshd.js';

const RUN = `c${process.pid}`;
const folder = mkdtempSync(join(tmpdir(), 'zkd-engine-'));
const doors: TcpListener[] = [];
const environment = { ...process.env };

async function door(...args: Parameters<typeof openTcpListener>): Promise<TcpListener> {
  const opened = await openTcpListener(...args);
  doors.push(opened);
  return opened;
}

async function rejection(engine: Engine, attempt: Promise<unknown>, reason: EngineErrorReason): Promise<ZkdError> {
  const error = (await attempt.then(
    () => expect.fail('should be refused'),
    (thrown: unknown) => thrown,
  )) as ZkdError;
  expect(error.details['reason'], String(error)).toBe(reason);
  await engine.close();
  return error;
}

/** Returns the handles that keep the process alive, including those of the test runner. */
const handles = (): string =>
  process
    .getActiveResourcesInfo()
    .filter((kind) => /Socket|Pipe|TLS|Process|TCP/.test(kind))
    .sort()
    .join(' ');

/** Returns the handles after those that earlier tests closed are gone. */
async function settledHandles(): Promise<string> {
  for (;;) {
    const before = handles();
    await delay(100);
    if (handles() === before) return before;
  }
}

/** Uses plain requests, streams and upgraded connections, so that a transport has to support all three. */
async function worksThrough(engine: Engine): Promise<void> {
  const name = `zkd-${RUN}-${Math.random().toString(36).slice(2)}`;
  const id = await engine.createContainer({
    name,
    image: IMAGE,
    network: 'none',
    labels: { 'zkd.test': RUN },
    command: ['sh', '-c', 'echo up; sleep 60'],
  });
  try {
    await engine.startContainer(id);
    const big = 'x'.repeat(300_000);
    const { stdout, exitCode } = await engine.exec(id, { command: ['cat'], stdin: big });
    expect([exitCode, stdout.toString() === big]).toEqual([0, true]);
    await engine.writeFiles(id, [{ path: '/tmp/big', content: big, mode: 0o600, uid: 0, gid: 0 }]);
    expect((await engine.readFile(id, '/tmp/big'))?.length).toBe(big.length);
    for await (const { line } of engine.logs(id, { follow: true })) {
      expect(line).toBe('up');
      break;
    }
    const stop = new AbortController();
    const seen: string[] = [];
    const watching = (async () => {
      for await (const { action } of engine.events({ labels: { 'zkd.test': RUN }, signal: stop.signal }))
        seen.push(action);
    })();
    // Events arrive only once the stream is open, which over ssh takes a login.
    const isSeen = async (): Promise<boolean> => {
      await engine.killContainer(id, 'WINCH');
      return seen.includes('kill');
    };
    await expect.poll(isSeen, { interval: 100 }).toBe(true);
    stop.abort();
    await watching;
    expect(
      (await Promise.all(Array.from({ length: 20 }, () => engine.findContainer(name)))).every(
        (found) => found?.id === id,
      ),
    ).toBe(true);
  } finally {
    await engine.removeContainer(id, { force: true, anonymousVolumes: true });
  }
}

beforeAll(async () => {
  // The client library is loaded once, before the tests that change users or count handles.
  const engine = await openEngine();
  await engine.info();
  await engine.close();
});
afterEach(() => {
  process.env = { ...environment };
  for (const opened of doors.splice(0)) opened.close();
});
afterAll(() => rmSync(folder, { recursive: true }));

describe('an engine that cannot be reached', () => {
  it('is reported with its URL, the setting that selected it, and suggestions', async () => {
    const engine = await openEngine({ dockerHost: `unix://${folder}/no-such.sock` });
    const error = await rejection(engine, engine.info(), 'unreachable');
    expect(error.code).toBe('engine-unavailable');
    expect(error.message).toBe(
      `Cannot reach the container engine at unix://${folder}/no-such.sock (--docker-host) to get its version: the socket does not exist`,
    );
    expect(error.suggestions).toContainEqual('docker context ls');
    expect(error.cause).toMatchObject({ code: 'ENOENT' });
  });

  it('is reported for a port or socket on which nothing listens', async () => {
    const closed = await door(() => undefined);
    closed.close();
    const engine = await openEngine({ dockerHost: `tcp://127.0.0.1:${closed.port}` });
    expect((await rejection(engine, engine.listContainers({}), 'unreachable')).message).toContain(
      'nothing is listening there',
    );
    const path = join(folder, 'stale.sock');
    // The listener is killed, so that its socket file remains.
    spawnSync(process.execPath, [
      '-e',
      `require('net').createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, 'SIGKILL'))`,
    ]);
    const stale = await openEngine({ dockerHost: `unix://${path}` });
    expect((await rejection(stale, stale.info(), 'unreachable')).message).toContain('nothing is listening there');
  });

  it('is reported for a host name that does not resolve', async () => {
    // A name with two dots in a row is invalid, so no name server is queried.
    const engine = await openEngine({ dockerHost: 'tcp://engine..invalid:2375' });
    expect((await rejection(engine, engine.info(), 'unreachable')).message).toContain('the host name does not resolve');
  });

  it('fails streams with the same error', async () => {
    const engine = await openEngine({ dockerHost: `unix://${folder}/no-such.sock` });
    const read = async (items: AsyncIterable<unknown>): Promise<void> => {
      for await (const item of items) expect.fail(`gave ${JSON.stringify(item)}`);
    };
    await rejection(engine, read(engine.logs('x', { follow: true })), 'unreachable');
    await rejection(engine, read(engine.events({ labels: {}, signal: new AbortController().signal })), 'unreachable');
    await rejection(engine, engine.pullImage('x'), 'unreachable');
  });

  it('is reported as a permission error if the socket is not accessible', async () => {
    const path = join(folder, 'locked.sock');
    const server = createServer().listen(path);
    await new Promise((resolve) => server.once('listening', resolve));
    chmodSync(path, 0);
    const engine = await openEngine({ dockerHost: `unix://${path}` });
    try {
      // Root may open anything. The socket is connected in this thread, so the effective user counts.
      if (process.getuid?.() === 0) chmodSync(folder, 0o755);
      if (process.getuid?.() === 0) process.seteuid?.(65534);
      const error = await rejection(engine, engine.info(), 'permission-denied');
      expect(error.code).toBe('engine-unavailable');
      expect(error.message).toBe(
        `Permission denied while connecting to the container engine at unix://${path} (--docker-host) to get its version`,
      );
      expect(error.suggestions).toEqual(['sudo usermod -aG docker "$USER"', 'newgrp docker']);
    } finally {
      if (process.getuid?.() === 0) process.seteuid?.(0);
      server.close();
    }
  });

  it('is distinguished from a server that is not an engine', async () => {
    let visits = 0;
    const elsewhere = await door((socket) => {
      visits += 1;
      socket.destroy();
    });
    const answers: Record<string, string> = {
      html: 'HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nContent-Length: 6\r\n\r\n<html>',
      moved: `HTTP/1.1 301 Moved\r\nLocation: http://127.0.0.1:${elsewhere.port}/\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`,
      'not http': 'SSH-2.0-OpenSSH_9.2\r\n',
    };
    for (const [what, answer] of Object.entries(answers)) {
      const wrong = await door((socket) => socket.once('data', () => socket.end(answer)));
      const engine = await openEngine({ dockerHost: `tcp://127.0.0.1:${wrong.port}` });
      await rejection(engine, engine.info(), what === 'moved' ? 'other' : 'unreachable');
    }
    expect(visits).toBe(0);
  });

  it('uses the newest API version that both sides support, and rejects one that is too old', async () => {
    const asked: string[] = [];
    const offering = async (version: string): Promise<Engine> => {
      const body = '{"Version":"1"}';
      const head = `HTTP/1.1 200 OK\r\nApi-Version: ${version}\r\nConnection: close\r\nContent-Length: ${body.length}`;
      const opened = await door((socket) =>
        socket.once('data', (request) => {
          asked.push(String(request).split(' ')[1] ?? '');
          socket.end(`${head}\r\n\r\n${body}`);
        }),
      );
      return openEngine({ dockerHost: `tcp://127.0.0.1:${opened.port}` });
    };
    for (const version of ['1.41', '1.99']) {
      const engine = await offering(version);
      await engine.info();
      await engine.close();
    }
    expect(asked).toEqual(['/_ping?', '/v1.41/version?', '/_ping?', '/v1.51/version?']);
    const old = await offering('1.40');
    const { code, message } = await rejection(old, old.info(), 'unreachable');
    expect([code, message]).toEqual(['engine-unavailable', 'The container engine is too old: its API version is 1.40']);
  });

  it('is distinguished from a TLS mismatch in either direction', { tags: ['openssl'] }, async () => {
    const certs = join(folder, 'one-sided');
    const secure = await door((socket) => forwardToEngine(socket), makeCertificates(certs, ['localhost']));
    const plain = await openEngine({ dockerHost: `tcp://127.0.0.1:${secure.port}` });
    await rejection(plain, plain.info(), 'unreachable');
    const open = await door((socket) => forwardToEngine(socket));
    Object.assign(process.env, { DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: certs });
    const wanting = await openEngine({ dockerHost: `tcp://127.0.0.1:${open.port}` });
    expect((await rejection(wanting, wanting.info(), 'unreachable')).message).toContain('it does not use TLS');
  });

  it('fails pending requests if it disappears in the middle of a response', async () => {
    for (const cutAfter of [0, 10, 150, 400]) {
      const cut = await door((socket) => forwardToEngine(socket, { cutAfter }));
      const engine = await openEngine({ dockerHost: `tcp://127.0.0.1:${cut.port}` });
      await rejection(engine, engine.listImages({}), 'unreachable');
    }
  });

  it('ends an event stream with an error, so that the outage is not mistaken for a quiet period', async () => {
    const way = await door((socket) => forwardToEngine(socket));
    const engine = await openEngine({ dockerHost: `tcp://127.0.0.1:${way.port}` });
    const watching = (async () => {
      for await (const event of engine.events({
        labels: { 'zkd.test': 'nobody' },
        signal: new AbortController().signal,
      }))
        expect.fail(JSON.stringify(event));
    })();
    await expect.poll(() => way.sockets.size).toBe(1);
    await delay(200);
    for (const socket of way.sockets) socket.destroy();
    await rejection(engine, watching, 'unreachable');
  });
});

describe('a reachable engine', () => {
  it('works the same over TCP as over its socket', async () => {
    const way = await door((socket) => forwardToEngine(socket));
    const engine = await openEngine({ dockerHost: `tcp://127.0.0.1:${way.port}` });
    await worksThrough(engine);
    await engine.close();
    await expect.poll(() => way.sockets.size).toBe(0);
  });

  it('is verified by its certificate over TCP with TLS', { tags: ['openssl'] }, async () => {
    const certs = join(folder, 'certs');
    const tls = makeCertificates(certs, ['localhost', '127.0.0.1']);
    const way = await door((socket) => forwardToEngine(socket), tls);
    const dockerHost = `tcp://127.0.0.1:${way.port}`;

    Object.assign(process.env, { DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: certs });
    const engine = await openEngine({ dockerHost });
    await worksThrough(engine);
    await engine.close();

    // Without the CA certificate, the engine is not trusted.
    Object.assign(process.env, { DOCKER_CERT_PATH: folder });
    const untrusting = await openEngine({ dockerHost });
    expect((await rejection(untrusting, untrusting.info(), 'unreachable')).message).toContain(
      'its certificate is not trusted',
    );
  });

  it("is reached through the user's own ssh, which exits on close", async () => {
    const record = join(folder, 'ssh-arguments');
    const relay = `
      if (process.argv[2] === '-G') process.exit(console.log('hostname 10.9.8.7'));
      require('fs').appendFileSync(${JSON.stringify(record)}, JSON.stringify(process.argv.slice(2)) + '\\n');
      const engine = require('net').connect({ path: '/var/run/docker.sock', allowHalfOpen: true });
      process.stdin.pipe(engine).pipe(process.stdout);`;
    writeFileSync(join(folder, 'relay.cjs'), relay);
    writeFileSync(join(folder, 'ssh'), `#!/bin/sh\nexec ${process.execPath} ${join(folder, 'relay.cjs')} "$@"\n`, {
      mode: 0o755,
    });
    process.env['PATH'] = `${folder}:${process.env['PATH'] ?? ''}`;
    const before = await settledHandles();
    const engine = await openEngine({ dockerHost: 'ssh://ann@far:2222' });
    expect(engine.endpoint).toMatchObject({ kind: 'ssh', remoteHost: '10.9.8.7' });
    await worksThrough(engine);
    await engine.close();
    await expect.poll(handles).toBe(before);
    const [first] = readFileSync(record, 'utf8').split('\n');
    expect(JSON.parse(first ?? '')).toEqual([
      '-o',
      'ConnectTimeout=15',
      '-oRequestTTY=no',
      '-oPermitLocalCommand=no',
      '-oRemoteCommand=none',
      '-l',
      'ann',
      '-p',
      '2222',
      '--',
      'far',
      'docker',
      'system',
      'dial-stdio',
    ]);
  });

  it(
    'limits concurrent ssh logins to what sshd allows, and does not let streams block requests',
    { tags: ['sshd'] },
    async () => {
      const home = mkdtempSync(join(folder, 'sshd-'));
      const sshd = await startSshd(home);
      process.env['PATH'] = sshd.path();
      const engine = await openEngine({ dockerHost: `ssh://127.0.0.1:${sshd.port}` });
      const stops = Array.from({ length: 15 }, () => new AbortController());
      try {
        const watching = stops.map(async ({ signal }) => {
          for await (const { id } of engine.events({ labels: { 'zkd.test': RUN }, signal })) expect.fail(id);
        });
        const asked = await Promise.all(Array.from({ length: 40 }, () => engine.info()));
        expect(new Set(asked.map(({ os }) => os))).toEqual(new Set(['linux']));
        for (const stop of stops) stop.abort();
        await Promise.all(watching);
      } finally {
        for (const stop of stops) stop.abort();
        await engine.close();
        await sshd.close();
      }
    },
  );

  it('keeps many logs open at once over ssh', { tags: ['sshd'] }, async () => {
    const sshd = await startSshd(mkdtempSync(join(folder, 'sshd-')));
    process.env['PATH'] = sshd.path();
    const engine = await openEngine({ dockerHost: `ssh://127.0.0.1:${sshd.port}` });
    const name = `zkd-${RUN}-logs`;
    const command = ['seq', '20000'];
    const id = await engine.createContainer({
      name,
      image: IMAGE,
      network: 'none',
      labels: { 'zkd.test': RUN },
      command,
    });
    const stop = new AbortController();
    try {
      await engine.startContainer(id);
      await expect.poll(() => engine.findContainer(id), { timeout: 30_000 }).toMatchObject({ state: 'exited' });
      const logs = Array.from({ length: 8 }, () => engine.logs(id, { signal: stop.signal })[Symbol.asyncIterator]());
      for (const first of await Promise.all(logs.map((log) => log.next())))
        expect(first).toMatchObject({ value: { line: '1' } });
    } finally {
      stop.abort();
      await engine.removeContainer(id, { force: true, anonymousVolumes: true });
      await engine.close();
      await sshd.close();
    }
  });

  it('reports the error of ssh if the login fails', async () => {
    writeFileSync(join(folder, 'ssh'), '#!/bin/sh\necho "ann@far: Permission denied (publickey)." >&2\nexit 255\n', {
      mode: 0o755,
    });
    process.env['PATH'] = `${folder}:${process.env['PATH'] ?? ''}`;
    const engine = await openEngine({ dockerHost: 'ssh://ann@far' });
    const error = await rejection(engine, engine.info(), 'unreachable');
    expect(error.message).toContain('ann@far: Permission denied (publickey).');
    expect(String(error.suggestions[0])).toBe('ssh ann@far docker version');
    expect(engine.endpoint.remoteHost).toBe('far');
  });

  it('is the selected one, regardless of DOCKER_HOST', async () => {
    let visits = 0;
    const other = await door((socket) => {
      visits += 1;
      socket.destroy();
    });
    for (const value of [`tcp://127.0.0.1:${other.port}`, 'no URL', 'unix:///no/such.sock']) {
      Object.assign(process.env, { DOCKER_HOST: value, DOCKER_CERT_PATH: '/no/such/folder', DOCKER_TLS_VERIFY: '1' });
      const engine = await openEngine({ dockerHost: 'unix:///var/run/docker.sock' });
      expect((await engine.info()).os).toBe('linux');
      expect(process.env['DOCKER_HOST']).toBe(value);
      await engine.close();
    }
    expect(visits).toBe(0);
  });

  it('leaves no handles open after close, even with active streams', async () => {
    const before = await settledHandles();
    const engine = await openEngine();
    const stop = new AbortController();
    const watching = (async () => {
      for await (const event of engine.events({ labels: { 'zkd.test': 'nobody' }, signal: stop.signal }))
        expect.fail(JSON.stringify(event));
    })();
    await Promise.all([engine.info(), engine.listContainers({}), delay(100)]);
    stop.abort();
    await watching;
    await engine.close();
    await expect.poll(handles).toBe(before);
  });
});

it('an engine that did not respond at first is tried again', async () => {
  let isThere = false;
  const { port } = await door((socket) => (isThere ? forwardToEngine(socket) : socket.destroy()));
  const engine = await openEngine({ dockerHost: `tcp://127.0.0.1:${port}` });
  await expect(engine.findImage(IMAGE)).rejects.toMatchObject({ code: 'engine-unavailable' });
  isThere = true;
  expect(await engine.findImage(IMAGE)).toBeDefined();
  await engine.close();
});
