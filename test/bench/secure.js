// Compares secure ensembles with plain ones.
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { against, compareSeveral, median } from './measure.js';

const { queryServer, openSession, parseConnectString } = createRequire(import.meta.url)(
  '../../dist/zookeeper/index.js',
);
const { servers } = parseConnectString('127.0.0.1:24181,127.0.0.1:24182,127.0.0.1:24183');

/** Returns the longest time between two acknowledged writes while the work runs. */
async function measureLongestPause(work, tls) {
  const session = await openSession({ servers, tls, sessionTimeoutMs: 30_000, timeoutMs: 30_000 });
  const state = { isOver: false };
  const working = work().finally(() => (state.isOver = true));
  let longest = 0;
  let last = performance.now();
  while (!state.isOver) {
    // A write whose response was lost is not counted.
    if (await session.set('/', Buffer.from(String(last))).catch(() => undefined)) {
      longest = Math.max(longest, performance.now() - last);
      last = performance.now();
    }
    await sleep(20);
  }
  await Promise.all([working, session.close()]);
  return longest;
}

export function secureBenches({ ensemble: { up, remove, name }, zkd, rounds }) {
  const upAndGet = async (...args) => {
    const upMs = await up(...args);
    const reads = [];
    for (let count = 0; count < 7; count += 1) reads.push(await zkd('znode', 'get', '/', '--cluster', name));
    await remove();
    return [upMs, median(reads)];
  };
  const read = (file) => execFileSync('docker', ['exec', `zkd-${name}-1`, 'cat', `/conf/${file}`]);
  const memberTls = () => ({ ca: read('ca.pem'), cert: read('member.pem'), key: read('member.pem') });
  /** Each election raises the epoch, which is the upper half of the zxid. */
  const readEpoch = async () => {
    const status = await queryServer({ ...servers[0], tls: memberTls() }, 'srvr', { timeoutMs: 30_000 });
    return BigInt(/^Zxid: (\w+)$/m.exec(status)[1]) >> 32n;
  };
  return {
    async 'user-add'() {
      const out = await mkdtemp(join(tmpdir(), 'zkd-bench-'));
      let count = 0;
      const addUser = () => {
        count += 1;
        return zkd('cluster', 'user', 'add', `user${count}`, '--out', out, '--cluster', name, '--quiet');
      };
      try {
        await up('--secure');
        const epoch = await readEpoch();
        const figures = await against('cluster user add', 3000, rounds(5), addUser);
        if ((await readEpoch()) !== epoch) throw new Error('Adding a user has caused an election');
        return figures;
      } finally {
        await Promise.all([remove(), rm(out, { recursive: true })]);
      }
    },
    secure: () =>
      compareSeveral({
        comparisons: [
          { name: 'cluster up --secure', baseline: 'plain', goal: 2 },
          { name: 'znode get --cluster, secure', baseline: 'plain', goal: 2 },
        ],
        rounds: rounds(5),
        async measure() {
          const plain = await upAndGet();
          const secure = await upAndGet('--secure');
          return [plain[0], secure[0], plain[1], secure[1]];
        },
      }).finally(remove),
    convert: () =>
      compareSeveral({
        comparisons: [
          { name: 'longest pause of a writer in a conversion', baseline: 'in a rolling restart', goal: 1.2 },
        ],
        rounds: rounds(3),
        isWarm: true,
        async measure() {
          await up();
          const restart = await measureLongestPause(() => zkd('cluster', 'restart', name));
          const halfway = await measureLongestPause(() => up('--secure', '--allow-plain'));
          const closing = await measureLongestPause(() => up('--secure', '--yes'), memberTls());
          await remove();
          return [restart, Math.max(halfway, closing)];
        },
      }).finally(remove),
  };
}
