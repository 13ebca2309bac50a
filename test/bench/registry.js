// Measures how soon after the engine's event a container's record is created or deleted, one pass of the agent over
// many containers, and listing many records. The ensemble has three members, which is zkd's default, and the containers
// have a minimal image. The delay of the engine's own event is measured for the same container start.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { listenToEngine, call } from './bare-engine.js';
import { buildHttpImage, HTTP_IMAGE } from './http-image.js';
import { findKazoo } from './kazoo.js';
import { compare, compareSeveral, median, timeProcess } from './measure.js';
import { openSession, parseConnectString } from '../../dist/zookeeper/index.js';

const HOSTS = '127.0.0.1:24181,127.0.0.1:24182,127.0.0.1:24183';
const NETWORK = 'zkd-zkdbench';
/** How much later than the engine's event the record may change. */
const ALLOWED_MS = 20;
const CONTAINERS = 50;
const MANY_CONTAINERS = 200;
const RECORDS = 10_000;
const env = { ZKD_CONNECT: HOSTS, ZKD_CLUSTER: '', CI: '' };

/** Returns the benchmarks of the registry. benches.js describes the parameter. */
export function registryBenches({ ensemble, rounds, zkdScript }) {
  const zkd = (...args) => timeProcess(process.execPath, [zkdScript, 'containers', ...args], env);

  const within = async (work) => {
    buildHttpImage();
    const containerIds = [];
    const create = async (name, labels) => {
      const { Id } = await call('POST', `/containers/create?name=${name}`, {
        Image: HTTP_IMAGE,
        Labels: labels,
        HostConfig: { NetworkMode: NETWORK },
      });
      containerIds.push(Id);
      return Id;
    };
    try {
      await ensemble.up();
      return await work(create);
    } finally {
      for (const id of containerIds) await call('DELETE', `/containers/${id}?force=true`).catch(() => undefined);
      await ensemble.remove();
    }
  };

  return {
    register: () =>
      within(async (create) => {
        const session = await openSession({ servers: parseConnectString(HOSTS).servers, sessionTimeoutMs: 40_000 });
        const agent = spawn(process.execPath, [zkdScript, 'containers', 'agent', '--explicit', '--json'], {
          env: { ...process.env, ...env },
        });
        const events = await listenToEngine();
        try {
          await once(createInterface({ input: agent.stdout }), 'line');
          const times = { start: [], kill: [] };
          for (let count = -1; count < CONTAINERS; count += 1) {
            const service = `bench${count + 1}`;
            const id = await create(`zkdbench-${process.pid}-${count + 1}`, { 'zkd.service': service });
            const path = `/docker/${service}/${id.slice(0, 12)}-80`;
            const started = await timeBoth(
              events,
              { id, action: 'start', act: 'start' },
              waitForNode(session, path, true),
            );
            const killed = await timeBoth(
              events,
              { id, action: 'kill', act: 'kill' },
              waitForNode(session, path, false),
            );
            if (count < 0) continue;
            times.start.push(started);
            times.kill.push(killed);
          }
          return [
            ...summarize('docker start to record', times.start),
            ...summarize('docker kill to record gone', times.kill),
          ];
        } finally {
          agent.kill('SIGTERM');
          await once(agent, 'exit');
          events.close();
          await session.close();
        }
      }),
    look: () =>
      within(async (create) => {
        const look = () => zkd('agent', '--once', '--explicit', '--quiet');
        const starts = [];
        for (let count = 0; count < 9; count += 1) starts.push(await look());
        const ids = [];
        for (let count = 0; count < MANY_CONTAINERS; count += 1) {
          const id = await create(`zkdbench-${process.pid}-${count}`, { 'zkd.service': `bench${count % 10}` });
          await call('POST', `/containers/${id}/start`);
          ids.push(id);
        }
        const name = `containers agent --once, nothing to do, ${MANY_CONTAINERS} containers`;
        const baseline = 'docker inspect of them all';
        return compareSeveral({
          comparisons: [
            { name, baseline },
            { name: 'the same, less its time without containers', baseline, goal: 1.5 },
          ],
          rounds: rounds(9),
          async measure() {
            const theirs = await timeProcess('docker', ['inspect', ...ids]);
            const ours = await look();
            return [theirs, ours, theirs, ours - median(starts)];
          },
        });
      }),
    ls: () =>
      within(async () => {
        const kazoo = findKazoo();
        const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
        const session = await openSession({ servers: parseConnectString(HOSTS).servers });
        try {
          await seed(session);
          return await compare({
            name: `containers ls, ${RECORDS} records`,
            baseline: 'kazoo reads them, 500 requests in flight',
            rounds: rounds(3),
            measureBaseline: () =>
              kazoo.asynchronous(HOSTS, 'bench:secret', 'export', '/docker', join(folder, 'export')),
            measureSubject: () => zkd('ls', '--json'),
          });
        } finally {
          await session.close();
          rmSync(folder, { recursive: true });
        }
      }),
  };
}

/** Calls the engine, and returns the milliseconds until it reports the event and until the record has changed. */
async function timeBoth(events, { id, action, act }, recordChanged) {
  const eventReported = events.next(id, action);
  // Lets the requests for the previous container finish.
  await sleep(50);
  const startedAt = performance.now();
  const [, event, record] = await Promise.all([
    call('POST', `/containers/${id}/${act}`),
    eventReported.then(() => performance.now() - startedAt),
    recordChanged.then(() => performance.now() - startedAt),
  ]);
  return { event, record };
}

async function waitForNode(session, path, shouldExist) {
  for (;;) {
    const { node, watch } = await session.watchNode(path);
    if ((node !== null) === shouldExist) return;
    while ((await watch.next()) !== 'fired');
  }
}

/** Returns the rows that compare the record with the engine's event: the median, with a goal, and the slowest. */
function summarize(name, samples) {
  const sortedTimes = (which) => samples.map((sample) => sample[which]).sort((a, b) => a - b);
  const row = (kind, pick, allowedMs) => {
    const baselineMedian = pick(sortedTimes('event'));
    const subjectMedian = pick(sortedTimes('record'));
    const goal = allowedMs === undefined ? undefined : (baselineMedian + allowedMs) / baselineMedian;
    const ratio = subjectMedian / baselineMedian;
    return {
      unit: 'ms',
      name: `${name}, ${kind}`,
      baseline: "the engine's event",
      rounds: samples.length,
      baselineMedian,
      subjectMedian,
      ratio,
      goal,
      samples,
    };
  };
  return [row('median', median, ALLOWED_MS), row('slowest', (sorted) => sorted.at(-1))];
}

/** Creates 100 services with 100 instances each, in the format of Curator. */
async function seed(session) {
  const make = (path, data = '') => session.create(path, Buffer.from(data));
  await make('/docker');
  const instance = (service, id) =>
    JSON.stringify({
      name: service,
      id,
      address: '10.0.0.1',
      port: 80,
      sslPort: null,
      payload: null,
      registrationTimeUTC: 0,
      serviceType: 'DYNAMIC',
      uriSpec: null,
    });
  for (let service = 0; service < 100; service += 1) {
    const path = `/docker/service-${service}`;
    await make(path);
    await Promise.all(
      Array.from({ length: RECORDS / 100 }, (_, id) =>
        make(`${path}/${id}`, instance(`service-${service}`, String(id))),
      ),
    );
  }
}
