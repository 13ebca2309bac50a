/**
 * Jobs in containers contend for one lock while members fail and zkd is killed. Their heartbeats show whether two ever
 * ran at once. The soak run has more contenders, and repeats all faults for five minutes.
 */
// @module-tag linux
import { readFile, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { expect, it } from 'vitest';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { isSoak } from '../../support/run/long-forms.js';
import { docker, fetchStatus, IMAGE, succeed, useEnsembles, type Cluster } from '../../support/scenario.js';
import { expectNoOverlap, makeTermLog, type TermLog } from '../../support/term-log.js';
import { startZkd } from '../../support/zkd.js';

const PATH = '/locks/ledger';
const CONTENDERS = isSoak ? 4 : 2;
const SOAK_MS = 5 * 60_000;
const HAND_OVER = { timeoutMs: 90_000, intervalMs: 50 };

const ensembles = useEnsembles();

/** The zkd process whose job is running. */
interface Holder {
  readonly pid: number;
  readonly token: string;
}

/** Keeps several zkd processes contending. Each job runs until the test ends it, and ignores SIGTERM. */
class Jobs {
  readonly exitCodes: number[] = [];
  readonly #loops: Promise<void>[];
  #latest: Holder | undefined;
  #isOver = false;

  constructor(
    readonly cluster: Cluster,
    readonly log: TermLog,
  ) {
    this.#loops = Array.from({ length: CONTENDERS }, () => this.#contend());
  }

  /** Waits for a job that has started after `previous`, and has written a heartbeat. */
  async next(previous?: Holder): Promise<Holder> {
    const found = await retryUntil(async () => (this.#latest === previous ? undefined : this.#latest), HAND_OVER);
    const holder = found ?? expect.fail(`no job has got the lock; exit codes: ${this.exitCodes.join()}`);
    await this.log.begins(holder.token);
    return holder;
  }

  /** Lets a job exit with 0. */
  finish({ token }: Holder): Promise<void> {
    return writeFile(`${this.log.file}.${token}`, '');
  }

  async end(): Promise<void> {
    this.#isOver = true;
    await this.log.release();
    await Promise.all(this.#loops);
  }

  async #contend(): Promise<void> {
    const { file } = this.log;
    const folder = dirname(file);
    const flags = [
      '--cluster',
      this.cluster.name,
      '--session-timeout',
      '8s',
      '--user',
      '0',
      '--volume',
      `${folder}:${folder}`,
    ];
    const endOnRequest = `until [ -e ${file}.$ZKD_FENCING_TOKEN -o -e ${file}.released ]; do sleep 0.1; done`;
    const line = `(${this.log.beat('$ZKD_FENCING_TOKEN')}) & echo $ZKD_FENCING_TOKEN; ${endOnRequest}`;
    while (!this.#isOver) {
      const zkd = startZkd(['containers', 'run', '--rm', '--lock', PATH, ...flags, IMAGE, '--', 'bash', '-c', line]);
      zkd.stdout.once('data', (chunk: Buffer) => {
        this.#latest = { pid: zkd.pid ?? Number.NaN, token: chunk.toString().trim() };
      });
      const { exitCode = 137 } = await zkd;
      this.exitCodes.push(exitCode);
    }
  }
}

/** Causes a fault, and returns the next holder. */
type Fault = (jobs: Jobs, holder: Holder) => Promise<Holder>;

const killZkd: Fault = (jobs, holder) => {
  process.kill(holder.pid, 'SIGKILL');
  return jobs.next(holder);
};

/** The container then runs until the next job on its engine kills it. */
const killZkdAndWatchdog: Fault = async (jobs, holder) => {
  const watchdog = Number(await readFile(`/proc/${holder.pid}/task/${holder.pid}/children`, 'utf8'));
  expect(watchdog).toBeGreaterThan(1);
  process.kill(holder.pid, 'SIGSTOP');
  process.kill(watchdog, 'SIGKILL');
  return killZkd(jobs, holder);
};

const suspendZkd: Fault = async (jobs, holder) => {
  process.kill(holder.pid, 'SIGSTOP');
  return jobs.next(holder).finally(() => process.kill(holder.pid, 'SIGCONT'));
};

async function waitUntilReady({ name }: Cluster): Promise<void> {
  await succeed(['cluster', 'wait', name, '--for', 'ready', '--timeout', '90s']);
}

/** A holder may survive this, so its job is ended afterwards. */
const killLeader: Fault = async (jobs, holder) => {
  const { members } = (await fetchStatus(jobs.cluster.name)).cluster;
  const { container } = members.find(({ mode }) => mode === 'leader') ?? expect.fail('there is no leader');
  await docker('kill', container);
  await jobs.finish(holder);
  const next = await jobs.next(holder).finally(() => docker('start', container));
  await waitUntilReady(jobs.cluster);
  return next;
};

/** The holder has to stop its job without any response from ZooKeeper. */
const loseQuorum: Fault = async (jobs, holder) => {
  const majority = jobs.cluster.members.slice(0, 2).map(({ container }) => container);
  const exits = jobs.exitCodes.filter((code) => code === 8).length;
  await docker('pause', ...majority);
  try {
    await expect
      .poll(() => jobs.exitCodes.filter((code) => code === 8).length, { timeout: 60_000 })
      .toBeGreaterThan(exits);
  } finally {
    await docker('unpause', ...majority);
  }
  await waitUntilReady(jobs.cluster);
  return jobs.next(holder);
};

const finishJob: Fault = async (jobs, holder) => {
  await jobs.finish(holder);
  return jobs.next(holder);
};

function* listFaults(): Generator<Fault> {
  const endsAt = Date.now() + SOAK_MS;
  yield* [finishJob, killZkd, killLeader, killZkdAndWatchdog];
  while (isSoak && Date.now() < endsAt)
    yield* [suspendZkd, loseQuorum, finishJob, killZkd, killLeader, killZkdAndWatchdog];
}

it(
  'jobs in containers never overlap while members fail and zkd is killed',
  async () => {
    const { cluster } = await ensembles.share(3);
    const log = await makeTermLog(ensembles);
    const jobs = new Jobs(cluster, log);
    let faultCount = 0;
    try {
      let holder = await jobs.next();
      for (const fault of listFaults()) {
        await fault(jobs, holder);
        faultCount += 1;
        // A failure of members may also have ended the job that followed it.
        holder = await finishJob(jobs, await jobs.next());
      }
    } finally {
      await jobs.end();
    }
    const terms = await log.terms();
    process.stdout.write(`${terms.length} jobs, ${faultCount} faults\n`);
    expect(terms.length).toBeGreaterThan(2 * faultCount);
    expectNoOverlap(terms);
    const tokens = terms.map(({ id }) => Number(id));
    expect(tokens).toEqual(tokens.toSorted((a, b) => a - b));
    // A contender that starts during an outage exits with 6.
    expect(jobs.exitCodes.filter((code) => ![0, 6, 8, 137].includes(code))).toEqual([]);
    expect(
      await docker(
        'ps',
        '--all',
        '--quiet',
        '--filter',
        'label=zkd.job',
        '--filter',
        `label=zkd.run.cluster=${cluster.name}`,
      ),
    ).toBe('');
  },
  isSoak ? 3 * SOAK_MS : 180_000,
);
