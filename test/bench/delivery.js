// Measures the time from setting a key until the program in a container reports that it has loaded the new file, while
// `config sync --watch` runs. The baseline is the manual way, `docker cp` and `docker kill`. The ensemble has three
// members, which is zkd's default.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { median, timeProcess } from './measure.js';
import { changeKeys } from '../../dist/services/configuration/index.js';
import { openSession, parseConnectString } from '../../dist/zookeeper/index.js';

const HOSTS = '127.0.0.1:24181,127.0.0.1:24182,127.0.0.1:24183';
const CONTAINER = 'zkdbench-delivery';
const FILE = '/tmp/app.env';
const PROGRAM = `trap "cat ${FILE}" HUP; sleep infinity & while :; do wait; done`;
const SYNC = ['config', 'sync', 'bench', '--target', `${CONTAINER}:${FILE}`, '--signal', 'HUP', '--watch'];
const CHANGES = 25;
const GOAL = 2;
const RELOAD_TIMEOUT_MS = 30_000;
const env = { ZKD_CONNECT: HOSTS, ZKD_CLUSTER: '', CI: '' };

/** Returns the benchmark of `config sync --watch`. benches.js describes the parameter. */
export function deliveryBenches({ ensemble, rounds, image, zkdScript }) {
  return {
    async delivery() {
      const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
      let session;
      let watch;
      let log;
      try {
        await ensemble.up();
        execFileSync('docker', ['run', '--detach', '--name', CONTAINER, '--entrypoint', 'bash', image, '-c', PROGRAM]);
        session = await openSession({ servers: parseConnectString(HOSTS).servers, sessionTimeoutMs: 40_000 });
        log = spawn('docker', ['logs', '--follow', CONTAINER], { stdio: ['ignore', 'pipe', 'ignore'] });
        const logLines = createInterface({ input: log.stdout });
        const waitForColor = async (value) => {
          const signal = AbortSignal.timeout(RELOAD_TIMEOUT_MS);
          for (;;) if ((await once(logLines, 'line', { signal }))[0] === `COLOR=${value}`) return;
        };
        const set = (value) =>
          changeKeys(session, {
            root: '/config',
            by: 'bench',
            changes: [{ key: 'bench/color', value: Buffer.from(value) }],
          });
        const time = async (value, act) => {
          const reloaded = waitForColor(value);
          const startedAt = performance.now();
          await Promise.all([act(), reloaded]);
          return performance.now() - startedAt;
        };
        const timeDeliveries = async (label, flags) => {
          await set(label);
          const firstReload = waitForColor(label);
          const options = { env: { ...process.env, ...env }, stdio: 'ignore' };
          watch = spawn(process.execPath, [zkdScript, ...SYNC, ...flags], options);
          await firstReload;
          const times = [];
          for (let round = 0; round < rounds(CHANGES); round += 1) {
            // zkd monitors the container for a second after each delivery.
            await sleep(1500);
            times.push(await time(`${label}${round}`, () => set(`${label}${round}`)));
          }
          watch.kill('SIGINT');
          await once(watch, 'exit');
          return times;
        };
        const byZkd = await timeDeliveries('zkd', []);
        const withoutSettling = await timeDeliveries('prompt', ['--settle', '1ms']);
        const byHand = [];
        for (let round = 0; round < rounds(CHANGES); round += 1) {
          const file = join(folder, 'app.env');
          writeFileSync(file, `COLOR=hand${round}\n`);
          const copyAndSignal = async () => {
            await timeProcess('docker', ['cp', file, `${CONTAINER}:${FILE}`]);
            await timeProcess('docker', ['kill', '--signal', 'HUP', CONTAINER]);
          };
          byHand.push(await time(`hand${round}`, copyAndSignal));
        }
        return [
          summarize('median', median, byHand, byZkd, GOAL),
          summarize('slowest', slowest, byHand, byZkd),
          summarize('median with --settle 1ms', median, byHand, withoutSettling),
        ];
      } finally {
        log?.kill();
        watch?.kill('SIGKILL');
        await session?.close();
        execFileSync('docker', ['rm', '--force', '--volumes', CONTAINER], { stdio: 'ignore' });
        await ensemble.remove();
        rmSync(folder, { recursive: true });
      }
    },
  };
}

const slowest = (values) => Math.max(...values);

function summarize(kind, pick, baseline, subject, goal) {
  const baselineMedian = pick(baseline);
  const subjectMedian = pick(subject);
  return {
    unit: 'ms',
    name: `config set to the reload in the container, ${kind}`,
    baseline: 'docker cp, docker kill',
    rounds: subject.length,
    baselineMedian,
    subjectMedian,
    ratio: subjectMedian / baselineMedian,
    goal,
    samples: { baseline, subject },
  };
}
