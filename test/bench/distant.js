// Compares walks of a large tree with kazoo, over a link with a round trip of 50 ms. Another client next to the server
// writes meanwhile. Also measures memory in a tree that is ten times as large.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { openSlowLink } from '../support/slow-link.js';
import { writeSnapshot } from './generated-snapshot.js';
import { findKazoo } from './kazoo.js';
import { PREFIX } from './leftovers.js';
import { against, compareSeveral, peakMegabytes, timeProcess } from './measure.js';

const ROUND_TRIP_MS = 50;
const PORT = 24181;
const HOST = `127.0.0.1:${PORT}`;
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

const docker = (...args) => execFileSync('docker', args, { stdio: 'ignore' });

/** Starts the other client. Each call of the returned `readPercentile` covers the time since the previous one. */
function startNeighbour(kazoo) {
  const [file, ...args] = kazoo.command('neighbour.py');
  const child = spawn(file, [...args, HOST], { stdio: ['pipe', 'pipe', 'inherit'] });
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

  /** Replaces the server with one that has a generated tree, and warms it up. */
  async function startServer(folder, count) {
    const files = join(folder, 'version-2');
    mkdirSync(files, { recursive: true });
    writeSnapshot(join(files, 'snapshot.1'), 'tree', count);
    execFileSync('chmod', ['-R', 'a+rwX', files]);
    docker('rm', '--force', '--volumes', PREFIX);
    docker('create', '--name', PREFIX, '--publish', `${HOST}:2181`, '--env', 'JVMFLAGS=-Xmx2g', image);
    docker('cp', files, `${PREFIX}:/data`);
    docker('start', PREFIX);
    await zkd('cluster', 'wait', '--connect', HOST, '--timeout', '2m');
    await zkd('znode', 'export', '/app', '--connect', HOST);
  }

  return {
    async distant() {
      const count = 2 * nodes;
      const kazoo = findKazoo();
      const folder = mkdtempSync(join(tmpdir(), 'distant.'));
      const link = await openSlowLink(PORT, ROUND_TRIP_MS);
      const distantHost = `127.0.0.1:${link.port}`;

      /** Returns the duration of a task, and the other client's 99th percentile meanwhile. */
      async function observe(task, run) {
        if (task.removes) await startServer(folder, count);
        const neighbour = startNeighbour(kazoo);
        await neighbour.readPercentile();
        const tookMs = await run();
        const percentileMs = await neighbour.readPercentile();
        await neighbour.stop();
        return { tookMs, percentileMs };
      }

      await startServer(folder, count);
      const rows = [];
      for (const [name, task] of Object.entries(tasksIn(folder))) {
        const baseline = 'kazoo, 500 requests in flight';
        const comparisons = [
          { name: `${name}, ${count} znodes at ${ROUND_TRIP_MS} ms`, baseline, limit: 0.5 },
          { name: `another client's 99th percentile during ${name}`, baseline, limit: 1 },
        ];
        const measure = async () => {
          const theirs = await observe(task, () => kazoo.asynchronous(distantHost, 'bench:secret', ...task.kazoo));
          const ours = await observe(task, () => zkd(...task.zkd, '--connect', distantHost));
          return [theirs.tookMs, ours.tookMs, theirs.percentileMs, ours.percentileMs];
        };
        rows.push(...(await compareSeveral({ comparisons, rounds: rounds(1), isWarm: true, measure })));
      }
      link.close();
      return rows;
    },
    async 'distant-memory'() {
      const count = 20 * nodes;
      const folder = mkdtempSync(join(tmpdir(), 'distant.'));
      const link = await openSlowLink(PORT, ROUND_TRIP_MS);
      await startServer(folder, count);
      const rows = [];
      for (const [name, task] of Object.entries(tasksIn(folder))) {
        const args = [zkdScript, ...task.zkd, '--quiet', '--connect', `127.0.0.1:${link.port}`];
        const title = `${name}, ${count} znodes at ${ROUND_TRIP_MS} ms, most memory`;
        rows.push(...(await against(title, MAX_MB, 1, () => peakMegabytes(folder, args, env), 'MB')));
      }
      link.close();
      return rows;
    },
  };
}
