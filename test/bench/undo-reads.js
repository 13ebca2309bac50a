// What the undo of a recent delete costs through --exec-via, on a server with 200 MB or 2 GB of older logs.
import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formatLog, LogReader } from '../../dist/zookeeper/files/transaction-log.js';
import { nameOf, writeSnapshot } from './generated-snapshot.js';
import { PREFIX } from './leftovers.js';
import { compareSeveral, peakMegabytes } from './measure.js';

const CONTAINER = `${PREFIX}-undo`;
const CONNECT = '127.0.0.1:24181';
const EXEC_VIA = `docker exec -i ${CONTAINER}`;
/** Each log has 20 MB. */
const TRANSACTIONS_PER_LOG = 20_000;
const DATA = 'x'.repeat(939);
const PADDED_BYTES = 64 * 1024 * 1024;
const OLD_LOGS = 100;
const LOG_INTERVAL_MS = 2 * 3_600_000;

/** Writes a log, and returns its name. The one after the old logs has started two hours ago. */
function writeLog(folder, index) {
  const first = index * TRANSACTIONS_PER_LOG + 1;
  const startMs = Date.now() - (OLD_LOGS + 1 - index) * LOG_INTERVAL_MS;
  const transactions = Array.from({ length: TRANSACTIONS_PER_LOG }, (_, offset) => ({
    session: 1n,
    zxid: BigInt(first + offset),
    timeMs: startMs + Math.floor((offset * LOG_INTERVAL_MS) / TRANSACTIONS_PER_LOG),
    type: 5,
    writeBody: (body) => body.string('/app').string(DATA).int(1),
  }));
  const name = `log.${first.toString(16)}`;
  writeFileSync(join(folder, name), formatLog(transactions));
  truncateSync(join(folder, name), PADDED_BYTES);
  return name;
}

function readUsedBytes(log) {
  const reader = new LogReader(log);
  reader.push(readFileSync(log));
  return reader.usedBytes;
}

function startServer(image, folder) {
  writeFileSync(join(folder, 'zoo.cfg'), 'dataDir=/bench\nclientPort=24181\nadmin.enableServer=false\n');
  const java =
    'exec java -Xmx512m -cp "/conf:$(echo /apache-*)/lib/*" org.apache.zookeeper.server.quorum.QuorumPeerMain';
  const flags = [
    `--name=${CONTAINER}`,
    `--user=${process.getuid()}`,
    `--publish=${CONNECT}:24181`,
    `--volume=${folder}:/bench`,
  ];
  execFileSync('docker', ['run', '--detach', ...flags, '--entrypoint=sh', image, '-c', `${java} /bench/zoo.cfg`]);
}

export const undoReadBenches = ({ image, nodes, rounds, zkd, zkdScript }) => ({
  async 'undo-reads'() {
    const folder = mkdtempSync(join(tmpdir(), 'undo.'));
    const data = join(folder, 'version-2');
    mkdirSync(data);
    const oldLogs = Array.from({ length: OLD_LOGS }, (_, index) => writeLog(data, index));
    writeLog(data, OLD_LOGS);
    const snapshot = join(data, `snapshot.${(OLD_LOGS * TRANSACTIONS_PER_LOG).toString(16)}`);
    writeSnapshot(snapshot, 'tree', nodes(100_000));
    startServer(image, folder);
    let deletedTrees = 0;

    /** Deletes another tree, and returns the arguments that select it. */
    async function deleteTree(execVia) {
      const path = `/app/${nameOf(deletedTrees)}`;
      deletedTrees += 1;
      await zkd('znode', 'rm', path, '--recursive', '--yes', '--connect', CONNECT, '--timeout', '2m');
      return [path, '--connect', CONNECT, '--exec-via', execVia];
    }

    /** Finds the deletion with `history`, and undoes it. */
    async function measureUndo() {
      const tree = await deleteTree(EXEC_VIA);
      const startedAt = performance.now();
      const history = [zkdScript, 'znode', 'history', ...tree, '--recursive', '--since', '1h', '--json'];
      const changes = execFileSync(process.execPath, history, { encoding: 'utf8', stdio: 'pipe', maxBuffer: Infinity });
      const { zxid } = JSON.parse(changes.split('\n')[0]);
      const megabytes = await peakMegabytes(folder, [
        zkdScript,
        'znode',
        'restore',
        ...tree,
        '--deleted',
        '--before',
        zxid,
        '--yes',
      ]);
      return { megabytes, ms: performance.now() - startedAt };
    }

    /** Returns the needed and the transferred megabytes of a command that both finds and reads the deletion. */
    async function measureTransfer() {
      const via = join(folder, 'via');
      const transferred = join(folder, 'transferred');
      writeFileSync(via, `#!/bin/sh\n${EXEC_VIA} "$@" | tee -a ${transferred}\n`, { mode: 0o755 });
      writeFileSync(transferred, '');
      await zkd('znode', 'restore', ...(await deleteTree(via)), '--deleted', '--dry-run');
      const logs = readdirSync(data).filter((name) => name.startsWith('log.') && !oldLogs.includes(name));
      const needed = logs.reduce((sum, name) => sum + readUsedBytes(join(data, name)), statSync(snapshot).size);
      return [needed / 1e6, statSync(transferred).size / 1e6];
    }

    function moveOldestLogs(from, to) {
      for (const name of oldLogs.slice(0, 0.9 * OLD_LOGS)) renameSync(join(from, name), join(to, name));
    }

    const title = 'undo with 2 GB of older logs';
    return compareSeveral({
      comparisons: [
        { name: `${title}, transferred`, baseline: 'the needed snapshot and logs', goal: 1.2, unit: 'MB' },
        { name: title, baseline: 'with 200 MB', goal: 1.3 },
        { name: `${title}, most memory`, baseline: 'with 200 MB', goal: 1.1, unit: 'MB' },
      ],
      rounds: rounds(5),
      async measure() {
        const transfer = await measureTransfer();
        moveOldestLogs(data, folder);
        const small = await measureUndo();
        moveOldestLogs(folder, data);
        const large = await measureUndo();
        return [...transfer, small.ms, large.ms, small.megabytes, large.megabytes];
      },
    });
  },
});
