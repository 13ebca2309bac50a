// `znode history` against ZooKeeper's TxnLogToolkit with grep. All transactions are in one log, so that the toolkit's
// Java starts only once.
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formatLog } from '../../dist/zookeeper/files/transaction-log.js';
import { PREFIX } from './leftovers.js';
import { compare, compareSeveral, peakMegabytes, timeProcess } from './measure.js';

const MILLION = 1_000_000;
const AT_ONCE = 10_000;
const MAX_MB = 150;
const PATH = '/app/service-0042';

/** Appends transactions that change a thousand znodes, each with 100 bytes of data and the tree's digest. */
function appendChanges(file, from, to) {
  for (let first = from; first < to; first += AT_ONCE) {
    const transactions = Array.from({ length: AT_ONCE }, (_, index) => ({
      session: 0x1000000000001n,
      zxid: BigInt(first + index + 1),
      timeMs: 1_700_000_000_000 + first + index,
      type: 5,
      writeBody: (body) =>
        body
          .string(`/app/service-${String(index % 1000).padStart(4, '0')}`)
          .string('x'.repeat(100))
          .int(1)
          .int(2)
          .long(1n),
    }));
    appendFileSync(file, formatLog(transactions).subarray(first === 0 ? 0 : 16));
  }
}

export const historyBenches = ({ image, rounds, zkdScript }) => ({
  async history() {
    const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
    const log = join(folder, 'log.1');
    const args = [zkdScript, 'znode', 'history', PATH, '--from-dir', folder];
    const run = [
      'run',
      '--detach',
      `--name=${PREFIX}-toolkit`,
      '--network',
      'none',
      '--volume',
      `${folder}:/bench:ro`,
      '--entrypoint',
      'sleep',
      image,
      '3600',
    ];
    const container = execFileSync('docker', run, { encoding: 'utf8' }).trim();
    const toolkit = `java -cp "$(echo /apache-*)/lib/*" org.apache.zookeeper.server.persistence.TxnLogToolkit /bench/log.1 | grep -a ${PATH}`;
    const memory = (count) =>
      compareSeveral({
        comparisons: [
          {
            name: `znode history, ${count} transactions, most memory`,
            baseline: 'its goal',
            goal: 1,
            unit: 'MB',
          },
        ],
        rounds: 1,
        isWarm: true,
        measure: async () => [MAX_MB, await peakMegabytes(folder, args)],
      });
    try {
      appendChanges(log, 0, MILLION);
      const speed = await compare({
        name: `znode history, ${MILLION} transactions`,
        baseline: 'TxnLogToolkit with grep',
        rounds: rounds(3),
        goal: 0.333,
        measureBaseline: () => timeProcess('docker', ['exec', container, 'bash', '-c', toolkit]),
        measureSubject: () => timeProcess(process.execPath, args),
      });
      const small = await memory(MILLION);
      appendChanges(log, MILLION, 10 * MILLION);
      return [speed, ...small, ...(await memory(10 * MILLION))];
    } finally {
      execFileSync('docker', ['rm', '--force', '--volumes', container]);
      rmSync(folder, { recursive: true });
    }
  },
});
