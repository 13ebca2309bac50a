// Compares a backup of a running ensemble with `docker cp` of a member's two data folders, plain and compressed.
// Compares a restore into a new ensemble with starting servers that already have the same data. The ensemble has three
// members, which is zkd's default.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OPEN_ACL, openSession, parseConnectString } from '../../dist/zookeeper/index.js';
import { measureBareStarts } from './bare-engine.js';
import { compare, compareSeveral, timeProcess } from './measure.js';

const PORTS = [24181, 24182, 24183];
const SERVERS = PORTS.map((port) => `127.0.0.1:${port}`).join(',');
const RESTORED = 'zkdbench-restored';
const PER_TRANSACTION = 100;

/** Creates this number of znodes, each with 100 to 200 bytes of JSON. */
export async function fill(servers, nodes, parent = '/tree') {
  const session = await openSession({ servers: parseConnectString(servers).servers });
  const data = (index) =>
    Buffer.from(JSON.stringify({ id: (index * 7919) % 1e9, port: 8080, note: 'x'.repeat(70 + (index % 100)) }));
  try {
    await session.create(parent, Buffer.alloc(0));
    for (let first = 0; first < nodes; first += PER_TRANSACTION) {
      const indexes = Array.from({ length: Math.min(PER_TRANSACTION, nodes - first) }, (_, index) => first + index);
      await session.transact(
        indexes.map((index) => ({ kind: 'create', path: `${parent}/node-${index}`, data: data(index), acl: OPEN_ACL })),
      );
    }
  } finally {
    await session.close();
  }
}

/** Returns the benchmarks of backup and restore. benches.js describes the parameter. */
export function backupBenches({ ensemble, rounds, nodes, zkdScript }) {
  const count = nodes(100_000);
  const zkd = (...args) =>
    timeProcess(process.execPath, [zkdScript, 'cluster', ...args, '--quiet'], { ZKD_CLUSTER: '', CI: '' });

  const within = async (work) => {
    const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
    try {
      await ensemble.up();
      await fill(SERVERS, count);
      return await work({ folder, file: join(folder, 'zk.tar.gz') });
    } finally {
      await ensemble.remove();
      rmSync(folder, { recursive: true });
    }
  };

  return {
    backup: () =>
      within(async ({ folder, file }) => {
        const copy = join(folder, 'copy');
        const from = ['data', 'datalog'].map((kind) => `${ensemble.containers[0]}:/${kind}/version-2`);
        const name = `cluster backup --no-verify, ${count} znodes`;
        return compareSeveral({
          comparisons: [
            { name, baseline: 'docker cp of the two folders', goal: 1.6 },
            { name, baseline: 'docker cp of the two folders, through gzip', goal: 0.8 },
          ],
          rounds: rounds(5),
          async measure() {
            rmSync(copy, { recursive: true, force: true });
            mkdirSync(copy);
            let plain = 0;
            let compressed = 0;
            for (const [index, path] of from.entries()) {
              plain += await timeProcess('docker', ['cp', path, join(copy, String(index))]);
              compressed += await timeProcess('sh', [
                '-c',
                `docker cp "$0" - | gzip >"$1"`,
                path,
                `${copy}/${index}.gz`,
              ]);
            }
            const ours = await zkd('backup', file, '--cluster', ensemble.name, '--no-verify');
            return [plain, ours, compressed, ours];
          },
        });
      }),
    restore: () =>
      within(async ({ file }) => {
        await zkd('backup', file, '--cluster', ensemble.name);
        return compare({
          name: `cluster restore, ${count} znodes`,
          baseline: 'three bare starts with this data',
          rounds: rounds(3),
          goal: 1.5,
          measureBaseline: () => measureBareStarts(ensemble.containers, PORTS),
          async measureSubject() {
            const tookMs = await zkd('restore', file, RESTORED, '--client-port', 'auto', '--timeout', '5m');
            await zkd('down', RESTORED, '--volumes');
            return tookMs;
          },
        });
      }),
  };
}
