// Compares acquiring a free lock, and handing one over, with kazoo and Curator within one process. Also compares `lock
// run` with a kazoo script, and inspecting a long queue with plain reads of its znodes. The ensemble has three members,
// which is zkd's default.
import { execFile, execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { SETUP_CACHE } from './cache.js';
import { findKazoo } from './kazoo.js';
import { compare, compareSeveral, median, timeProcess } from './measure.js';
import { openSession, parseConnectString } from '../../dist/zookeeper/index.js';

const HOSTS = '127.0.0.1:24181,127.0.0.1:24182,127.0.0.1:24183';
/** The number of acquisitions of each kind that a process makes in one round. */
const TURNS = 100;
const WAITERS = 10_000;
const env = { ZKD_CONNECT: HOSTS, ZKD_CLUSTER: '', CI: '' };
const JARS = join(SETUP_CACHE, 'curator', '*');
const here = fileURLToPath(new URL('.', import.meta.url));

/** Returns the benchmarks of locks. benches.js describes the parameter. */
export function lockBenches({ ensemble, rounds, zkdScript }) {
  const zkd = (...args) => timeProcess(process.execPath, [zkdScript, 'lock', ...args], env);

  const within = async (work) => {
    const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
    try {
      await ensemble.up();
      return await work({ kazoo: findKazoo(), folder });
    } finally {
      await ensemble.remove();
      rmSync(folder, { recursive: true });
    }
  };

  return {
    turns: () =>
      within(async ({ kazoo, folder }) => {
        execFileSync('javac', ['-cp', JARS, '-d', folder, `${here}curator/LockTimes.java`]);
        const programs = {
          zkd: [process.execPath, `${here}lock-times.js`],
          kazoo: kazoo.command('lock_times.py'),
          curator: ['java', '-cp', `${folder}:${JARS}`, 'LockTimes'],
        };
        const timesOf = async (client) => readTimes(programs[client], [HOSTS, `/bench-${client}`, String(TURNS)]);
        return compareSeveral({
          comparisons: [
            { name: 'a free lock, acquired and released', baseline: 'kazoo', goal: 1 },
            { name: 'a free lock, acquired and released', baseline: 'Curator' },
            { name: 'a lock handed to the next waiter', baseline: 'kazoo', goal: 1 },
            { name: 'a lock handed to the next waiter', baseline: 'Curator' },
          ],
          rounds: rounds(5),
          async measure() {
            const zkdTimes = await timesOf('zkd');
            const kazooTimes = await timesOf('kazoo');
            const curatorTimes = await timesOf('curator');
            return ['free', 'handed'].flatMap((kind) => [
              kazooTimes[kind],
              zkdTimes[kind],
              curatorTimes[kind],
              zkdTimes[kind],
            ]);
          },
        });
      }),
    lockrun: () =>
      within(({ kazoo }) =>
        compare({
          name: 'zkd lock run -- true',
          baseline: 'a kazoo script',
          rounds: rounds(20),
          goal: 0.9,
          measureBaseline: () => kazoo.lockRun(HOSTS, '/bench-kazoo', 'true'),
          measureSubject: () => zkd('run', '/bench-zkd', '--quiet', '--', 'true'),
        }),
      ),
    queue: () =>
      within(async ({ kazoo, folder }) => {
        const session = await openSession({ servers: parseConnectString(HOSTS).servers, sessionTimeoutMs: 40_000 });
        try {
          await session.create('/queue', Buffer.alloc(0));
          const enter = () =>
            session.create(`/queue/_c_${randomUUID()}-lock-`, Buffer.from('10.0.0.1'), {
              mode: 'ephemeral-sequential',
            });
          await Promise.all(Array.from({ length: WAITERS }, enter));
          return await compareSeveral({
            comparisons: [
              { name: `lock inspect, ${WAITERS} contenders`, baseline: 'kazoo reads them, 500 requests in flight' },
              { name: `lock inspect, ${WAITERS} contenders`, baseline: 'zkd znode export' },
            ],
            rounds: rounds(5),
            async measure() {
              const theirs = await kazoo.asynchronous(
                HOSTS,
                'bench:secret',
                'export',
                '/queue',
                join(folder, 'export'),
              );
              const plain = await timeProcess(
                process.execPath,
                [zkdScript, 'znode', 'export', '/queue', join(folder, 'plain')],
                env,
              );
              const ours = await zkd('inspect', '/queue', '--json');
              return [theirs, ours, plain, ours];
            },
          });
        } finally {
          await session.close();
        }
      }),
  };
}

/** Runs a program that prints lines of the form `<kind> <milliseconds>`, and returns the median of each kind. */
async function readTimes([file, ...args], more) {
  const { stdout } = await promisify(execFile)(file, [...args, ...more]);
  const lines = stdout
    .trim()
    .split('\n')
    .map((line) => line.split(' '));
  const medianOf = (kind) => median(lines.filter(([name]) => name === kind).map(([, ms]) => Number(ms)));
  return { free: medianOf('free'), handed: medianOf('handed') };
}
