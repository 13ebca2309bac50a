// The baseline for `cluster up`: creates and starts three containers concurrently with direct engine calls, and waits
// until all three report a mode. The image, heap and JVM flags are those of zkd. It creates no named volumes, runs no
// checks, starts no process, and creates the network in advance.
import { request } from 'node:http';
import { createConnection } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const SOCKET = '/var/run/docker.sock';
const LABEL = 'zkd.bench';

/** The JVM flags that zkd uses for small servers. */
export const SERVER_JVMFLAGS =
  '-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5 -Xms64m -XX:MetaspaceSize=64m';

/** Calls the engine's API. Rejects if the engine returns an error. */
export function call(method, path, body) {
  return new Promise((resolve, reject) => {
    const payload = body === undefined ? undefined : JSON.stringify(body);
    const outgoing = request(
      {
        socketPath: SOCKET,
        method,
        path,
        headers: payload ? { 'content-type': 'application/json', 'content-length': Buffer.byteLength(payload) } : {},
      },
      (incoming) => {
        let text = '';
        incoming.on('data', (chunk) => (text += chunk));
        incoming.on('end', () => {
          if (incoming.statusCode >= 400) reject(new Error(`${method} ${path}: ${incoming.statusCode} ${text}`));
          else resolve(text === '' ? undefined : JSON.parse(text));
        });
      },
    );
    outgoing.on('error', reject);
    outgoing.end(payload);
  });
}

function queryMode(server) {
  return new Promise((resolve) => {
    const socket = createConnection(server);
    let text = '';
    socket.setTimeout(2000, () => socket.destroy());
    socket.on('connect', () => socket.write('srvr'));
    socket.on('data', (chunk) => (text += chunk));
    socket.on('error', () => undefined);
    socket.on('close', () => resolve(/^Mode: (\w+)/m.exec(text)?.[1]));
  });
}

export async function measureBareEngine(image, ports) {
  const name = `zkdbench-${process.pid}`;
  const network = await call('POST', '/networks/create', { Name: name, Labels: { [LABEL]: name } });
  const ids = [1, 2, 3];
  const servers = ids.map((id) => `server.${id}=${name}-${id}:2888:3888;2181`).join(' ');
  const startedAt = performance.now();
  const containers = [];
  try {
    await Promise.all(
      ids.map(async (id) => {
        const { Id } = await call('POST', `/containers/create?name=${name}-${id}`, {
          Image: image,
          Hostname: `${name}-${id}`,
          Labels: { [LABEL]: name },
          Env: [
            `ZOO_MY_ID=${id}`,
            `ZOO_SERVERS=${servers}`,
            'ZK_SERVER_HEAP=256',
            'JMXDISABLE=true',
            `SERVER_JVMFLAGS=${SERVER_JVMFLAGS}`,
          ],
          ExposedPorts: { '2181/tcp': {} },
          HostConfig: {
            NetworkMode: name,
            PortBindings: { '2181/tcp': [{ HostIp: '127.0.0.1', HostPort: String(ports[id - 1]) }] },
          },
        });
        containers.push(Id);
        await call('POST', `/containers/${Id}/start`);
      }),
    );
    await allAnswer(published(ports), 'three bare containers');
    return performance.now() - startedAt;
  } finally {
    await Promise.all(containers.map((id) => call('DELETE', `/containers/${id}?force=1&v=1`)));
    await call('DELETE', `/networks/${network.Id}`);
  }
}

/**
 * Measures the baseline for a rolling restart: restarts one container after the other, and waits after each one until
 * all three report a mode again.
 */
export async function measureBareRestarts(containers, ports) {
  const startedAt = performance.now();
  for (const container of containers) {
    await call('POST', `/containers/${container}/restart?t=10`);
    await allAnswer(published(ports), 'three restarted containers');
  }
  return performance.now() - startedAt;
}

/** Measures the baseline for a restore: starts stopped members that have their data, and waits until all respond. */
export async function measureBareStarts(containers, ports) {
  await Promise.all(containers.map((container) => call('POST', `/containers/${container}/stop?t=10`)));
  const startedAt = performance.now();
  await Promise.all(containers.map((container) => call('POST', `/containers/${container}/start`)));
  await allAnswer(published(ports), 'three started containers');
  return performance.now() - startedAt;
}

const published = (ports) => ports.map((port) => ({ host: '127.0.0.1', port }));

/** Waits until all servers, each `{ host, port }`, report a mode. */
export async function allAnswer(servers, description) {
  const startedAt = performance.now();
  for (;;) {
    const modes = await Promise.all(servers.map(queryMode));
    if (modes.every(Boolean)) return;
    if (performance.now() - startedAt > 60_000) throw new Error(`${description} reach no quorum within 60 s`);
    await sleep(20);
  }
}

/** Subscribes to the engine's container events. `next(id, action)` resolves at the next matching event. */
export async function listenToEngine() {
  const waiting = [];
  const incoming = await new Promise((resolve, reject) => {
    const filters = encodeURIComponent(JSON.stringify({ type: ['container'] }));
    request({ socketPath: SOCKET, path: `/events?filters=${filters}` }, resolve)
      .on('error', reject)
      .end();
  });
  createInterface({ input: incoming }).on('line', (line) => {
    const { Action, Actor } = JSON.parse(line);
    for (const waiter of waiting.filter(({ id, action }) => id === Actor.ID && action === Action)) {
      waiting.splice(waiting.indexOf(waiter), 1);
      waiter.resolve();
    }
  });
  return {
    next: (id, action) => new Promise((resolve) => waiting.push({ id, action, resolve })),
    close: () => incoming.destroy(),
  };
}
