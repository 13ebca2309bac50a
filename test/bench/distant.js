// Compares walks of a large tree with kazoo, over a link with a round trip of 50 ms. Another client next to the server
// writes meanwhile. Also measures memory in a tree that is ten times as large.
//
// The server and the other client have a core of their own, because in production they share none with the laptop.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { openSlowLink } from '../support/slow-link.js';
import { nameOf, writeSnapshot } from './generated-snapshot.js';
import { findKazoo } from './kazoo.js';
import { PREFIX } from './leftovers.js';
import { against, compareSeveral, peakMegabytes, timeProcess } from './measure.js';

const ROUND_TRIP_MS = 50;
const PORT = 2181;
const SERVER_CORE = availableParallelism() - 1;
const MAX_MB = 310;
const env = { ZKD_CLUSTER: '', CI: '' };

/** The arguments of zkd and of the kazoo script for each task. The removal is last, because it needs a new server. */
const tasksIn = (folder) => ({
  'znode du': { zkd: ['znode', 'du', '/app'], kazoo: ['du', '/app'] },
  'znode find --name': { zkd: ['znode', 'find', '/app', '--name', 'beef'], kazoo: ['find', '/app', 'beef'] },
  'lock inspect': { zkd: ['lock', 'inspect'], kazoo: ['find', '/', 'lock'] },
  'znode export': {
    zkd: ['znode', 'export', '/app', join(folder, 'export')],
    kazoo: ['export', '/app', join(folder, 'export')],
  },
  'znode rm --recursive': {
    zkd: ['znode', 'rm', '/app', '--recursive', '--yes'],
    kazoo: ['rm', '/app'],
    removes: true,
  },
});

const docker = (...args) => execFileSync('docker', args, { encoding: 'utf8', stdio: 'pipe' }).trim();

/** Starts the other client. Each call of the returned `readPercentile` covers the time since the previous one. */
function startNeighbour(kazoo, host) {
  const args = ['--cpu-list', String(SERVER_CORE), ...kazoo.command('neighbour.py'), `${host}:${PORT}`];
  const child = spawn('taskset', args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface(child.stdout);
  return {
    async readPercentile() {
      child.stdin.write('\n');
      const [line] = await once(lines, 'line');
      return Number(line);
    },
    async stop() {
      child.stdin.end();
      await once(child, 'close');
    },
  };
}

export function distantBenches({ image, nodes, rounds, zkdScript }) {
  const zkd = (...args) => timeProcess(process.execPath, [zkdScript, ...args, '--quiet'], env);

  /** Replaces the server with one that has a generated tree. Returns its address, and a link to it. */
  async function startServer(folder, count) {
    const files = join(folder, 'version-2');
    mkdirSync(files, { recursive: true });
    writeSnapshot(join(files, 'snapshot.1'), 'tree', count);
    execFileSync('chmod', ['-R', 'a+rwX', files]);
    docker('rm', '--force', '--volumes', PREFIX);
    docker('create', '--name', PREFIX, `--cpuset-cpus=${SERVER_CORE}`, '--env', 'JVMFLAGS=-Xmx2g', image);
    docker('cp', files, `${PREFIX}:/data`);
    docker('start', PREFIX);
    const host = docker('inspect', '--format', '{{.NetworkSettings.Networks.bridge.IPAddress}}', PREFIX);
    await zkd('cluster', 'wait', '--connect', `${host}:${PORT}`, '--timeout', '5m');
    // This warms up the server.
    await zkd('znode', 'export', `/app/${nameOf(0)}`, '--connect', `${host}:${PORT}`);
    const link = await openSlowLink({ host, port: PORT }, ROUND_TRIP_MS);
    return { host, distant: `127.0.0.1:${link.port}` };
  }

  return {
    async distant() {
      const count = nodes(50_000);
      const kazoo = findKazoo();
      const folder = mkdtempSync(join(tmpdir(), 'distant.'));
      execFileSync('taskset', ['--all-tasks', '--pid', '--cpu-list', `0-${SERVER_CORE - 1}`, String(process.pid)]);
      let server = await startServer(folder, count);

      /** Returns the duration of a task, and the other client's 99th percentile meanwhile. */
      async function observe(run) {
        const neighbour = startNeighbour(kazoo, server.host);
        await neighbour.readPercentile();
        const tookMs = await run();
        const percentileMs = await neighbour.readPercentile();
        await neighbour.stop();
        return { tookMs, percentileMs };
      }

      const rows = [];
      for (const [name, task] of Object.entries(tasksIn(folder))) {
        const baseline = 'kazoo, 500 requests in flight';
        const comparisons = [
          { name: `${name}, ${count} znodes at ${ROUND_TRIP_MS} ms`, baseline, goal: 0.5 },
          { name: `another client's 99th percentile during ${name}`, baseline, goal: 1 },
        ];
        const measure = async () => {
          if (task.removes) server = await startServer(folder, count);
          const theirs = await observe(() => kazoo.asynchronous(server.distant, 'bench:secret', ...task.kazoo));
          if (task.removes) server = await startServer(folder, count);
          const ours = await observe(() => zkd(...task.zkd, '--connect', server.distant));
          return [theirs.tookMs, ours.tookMs, theirs.percentileMs, ours.percentileMs];
        };
        rows.push(...(await compareSeveral({ comparisons, rounds: rounds(1), isWarm: true, measure })));
      }
      return rows;
    },
    async 'distant-memory'() {
      const count = nodes(2_000_000);
      const folder = mkdtempSync(join(tmpdir(), 'distant.'));
      const server = await startServer(folder, count);
      const args = [zkdScript, ...tasksIn(folder)['znode du'].zkd, '--quiet', '--connect', server.distant];
      const title = `znode du, ${count} znodes at ${ROUND_TRIP_MS} ms, most memory`;
      return against(title, MAX_MB, 1, () => peakMegabytes(folder, args, env), 'MB');
    },
  };
}
