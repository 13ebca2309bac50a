/** Runs the CI guide's scripts for a service as written: twice in a row, cancelled, and as two jobs on one engine. */
// @module-tag linux
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { execa, type ResultPromise } from 'execa';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { removeContainers } from '../../support/app-containers.js';
import { ZKD } from '../../support/machines/machine.js';
import { docker, expectNothingLeft, IMAGE, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { findCodeBlock, readManual } from '../../support/scenarios/manual-section.js';

const ensembles = useEnsembles();
const GUIDE = readManual('docs/ci.md');
const COMMAND = findCodeBlock(GUIDE, './test.sh');
const SHORT_SCRIPT = findCodeBlock(GUIDE, 'pipefail');
const WHOLE_SCRIPT = findCodeBlock(GUIDE, 'containers rollout');

/** All jobs use the same names for their services and images, but other test files do not. */
const web = `${ensembles.name()}-web`;
const worker = `${ensembles.name()}-worker`;

/** The server responds with the configuration file. It does not start without it, and reads it again after SIGHUP. */
const WEB = String.raw`FROM ${HAPROXY}
USER root
RUN printf '%s\n' 'frontend web' 'mode http' 'bind :8000' 'maxconn 50' 'timeout client 5s' \
  'http-request return content-type application/json file /tmp/shop.json' >/web.cfg
EXPOSE 8000
STOPSIGNAL TERM
ENTRYPOINT []
CMD ["sh", "-c", "haproxy -W -db -n 100 -f /web.cfg & trap 'kill -USR2 $!' HUP; trap exit TERM; while kill -0 $!; do wait; done"]`;

const WORKER = String.raw`FROM ${HAPROXY}
USER root
WORKDIR /app
RUN printf '%s\n' '#!/bin/sh' 'echo migrated' >migrate && chmod +x migrate
STOPSIGNAL TERM
ENTRYPOINT []
CMD ["sh", "-c", "trap 'echo signalled; [ -n \"$IS_STUBBORN\" ] || exit' TERM; while :; do sleep 600 & wait; done"]`;

beforeAll(async () => {
  for (const [name, dockerfile] of Object.entries({ [web]: WEB, [worker]: WORKER })) {
    for (const version of [1, 2]) {
      const input = `${dockerfile}\nENV VERSION=${version}`;
      await execa('docker', ['build', '--force-rm', '--network', 'none', '--tag', `${name}:${version}`, '-'], {
        input,
      });
    }
    ensembles.defer(() => docker('rmi', '--force', `${name}:1`, `${name}:2`));
  }
});

interface Job {
  readonly name: string;
  /** Like a runner, it writes both streams to one log, and waits until that pipe is closed. */
  run(lines: string): Promise<string>;
  /** Starts the lines in their own process group. */
  start(lines: string): ResultPromise<typeof OPTIONS>;
  /** Saves the `test.sh` that the guide's command runs. */
  saveScript(lines: string): Promise<void>;
  /** Returns the name of the ensemble that the script has last run on. */
  readEnsemble(): Promise<string>;
}

const OPTIONS = { stdin: 'ignore', reject: false, detached: true } as const;

async function createJob(): Promise<Job> {
  const name = ensembles.name();
  ensembles.defer(() => removeContainers(`(${name}-)?(zkd-lb-)?(${web}|${worker})`));
  const cwd = resolve(name);
  await mkdir(cwd);
  await writeFile(`${cwd}/config.yaml`, `shop:\n  job: ${name}\n`);
  const words: Record<string, string> = { zkd: ZKD, web, worker };
  const adapt = (lines: string): string =>
    lines.replaceAll(/\bzkd(?= )|\bweb\b|\bworker\b/g, (word) => words[word] ?? word);
  const env = {
    ZKD_CLUSTER: name,
    ZKD_CLUSTER_IMAGE: IMAGE,
    ZKD_HEAP: '64m',
    ZKD_LB_IMAGE: HAPROXY,
    ZKD_TIMEOUT: '120s',
    no_proxy: '127.0.0.1',
  };
  const start: Job['start'] = (lines) => execa('bash', ['-ec', `exec 2>&1\n${adapt(lines)}`], { ...OPTIONS, env, cwd });
  const run = async (lines: string): Promise<string> => {
    const { stdout, exitCode } = await start(lines);
    expect(exitCode, stdout).toBe(0);
    return stdout;
  };
  const saveScript = (lines: string): Promise<void> => {
    const script = lines.replace('pipefail\n', 'pipefail\nprintf %s "$ZKD_CLUSTER" >ensemble\n');
    return writeFile(`${cwd}/test.sh`, adapt(script), { mode: 0o755 });
  };
  const readEnsemble = (): Promise<string> => readFile(`${cwd}/ensemble`, 'utf8');
  ensembles.defer(async () => run(`zkd cluster down ${await readEnsemble()} --services --volumes`));
  return { name, run, start, saveScript, readEnsemble };
}

const listServices = (): Promise<string> =>
  docker('ps', '--all', '--filter', `name=${web}|${worker}`, '--format', '{{.Names}}');

async function expectRemoved(name: string, log: string): Promise<void> {
  expect(log).toMatch(/\(process \d+\) has exited/);
  await expectNothingLeft(name);
}

function expectWholeJob({ name }: Job, log: string): void {
  expect(log).toContain('migrated');
  expect(log).toContain(`"job": "${name}"`);
  expect(log).not.toMatch(/Failed|Warning/);
}

/** Adds a replica with a changed configuration, which the balancer then serves on the same port. */
async function expectScaling(job: Job): Promise<void> {
  const readBalancer = (): Promise<string> =>
    job.run("zkd lb up web --publish auto --quiet --format '{{.publish}} {{.up}}'");
  const [address] = (await readBalancer()).split(' ');
  await job.run('zkd config set shop/job changed; zkd config sync --service web');
  await job.run('zkd containers run --service web --replicas 4 --config shop:/tmp/shop.json --wait web:2');
  expect(await job.run("zkd lb ls --format '{{.publish}} {{.up}}'")).toBe(`${address} 4`);
  expect(await readBalancer()).toBe(`${address} 4`);
  for (let request = 0; request < 4; request += 1) {
    const response = await fetch(`http://${address}`, { headers: { connection: 'close' } });
    expect(await response.json()).toEqual({ job: 'changed' });
  }
}

/** The default names lead to the job's own containers on its network. */
async function expectAliases(job: Job): Promise<void> {
  await job.run('zkd containers run --rm worker:1 getent hosts web-3 zkd-lb-web');
}

describe('the script at the start of the guide', () => {
  // The test's web server needs a file.
  const withService = (flags = ''): string =>
    SHORT_SCRIPT.replace('--wait web:1', `${flags} --port 80 --wait worker:1`);

  it('lists the replicas, and leaves nothing', async () => {
    const job = await createJob();
    await job.saveScript(withService());
    const log = await job.run(COMMAND);
    expect(log.match(/-web-\d .* running/g)).toHaveLength(2);
    expect(log).toContain('migrated');
    await expectRemoved(await job.readEnsemble(), log);
    expect(await listServices()).toBe('');
  });

  it('fails at its last line if a replica has crashed during the migration', async () => {
    const job = await createJob();
    // "docker kill" would count as a deliberate stop.
    const server = `sh -c 'trap exit TERM; until [ -e /crash ]; do sleep 0.2; done; exit 1'`;
    const crash = 'docker exec --detach web-1 touch /crash; docker wait web-1';
    const script = withService().replace('--wait worker:1', `--wait worker:1 ${server}`);
    await job.saveScript(script.replace('./migrate\n', `./migrate\n${crash}\n`));
    const { stdout, exitCode } = await job.start(COMMAND);
    expect(exitCode, stdout).toBe(10);
  });

  it('leaves nothing if the runner kills it while a service ignores its stop signal', async () => {
    const job = await createJob();
    const script = withService('--env IS_STUBBORN=1 --stop-timeout 5s');
    await job.saveScript(script.replace('./migrate', `sh -c 'trap exit TERM; echo migrating; sleep 600 & wait'`));
    const running = job.start(COMMAND);
    let log = '';
    running.stdout.on('data', (chunk) => {
      log += String(chunk);
    });
    const signalGroup = (signal: string) => execa('kill', ['-s', signal, '--', `-${running.pid}`], { reject: false });
    onTestFinished(async () => {
      await signalGroup('KILL');
    });
    const poll = <T>(read: () => T) => expect.poll(read, { timeout: 90_000, interval: 200 });
    await poll(() => log).toContain('migrating');

    await signalGroup('TERM');
    await poll(() => docker('logs', `${web}-1`)).toContain('signalled');
    await signalGroup('KILL');
    const name = await job.readEnsemble();
    await poll(() => expectNothingLeft(name)).toBeUndefined();
    expect(await listServices()).toBe('');
    const agent = /in the background \(process (\d+)\)/.exec(log)?.[1];
    expect(agent, log).toBeDefined();
    // A process that has exited may remain as a zombie if nothing reaps it.
    await poll(() => readFile(`/proc/${agent}/status`, 'utf8').catch(() => '')).not.toMatch(/^State:\s[^Z]/m);
  });

  it('names the volume that its migration leaves', async () => {
    const job = await createJob();
    const volume = `${job.name}-data`;
    ensembles.defer(() => docker('volume', 'rm', volume));
    await job.saveScript(
      SHORT_SCRIPT.replace(/^.*--replicas.*\n/m, '').replace('--rm', `--rm --volume ${volume}:/data`),
    );
    const removal = /docker volume rm .*/.exec(await job.run(COMMAND))?.[0] ?? '';
    expect(await job.run(removal)).toBe(volume);
  });
});

describe('the script with a configuration, workers, a balancer and a rollout', { timeout: 300_000 }, () => {
  it('passes twice in a row', async () => {
    const job = await createJob();
    await job.saveScript(WHOLE_SCRIPT);
    for (let round = 0; round < 2; round += 1) {
      const log = await job.run(COMMAND);
      expectWholeJob(job, log);
      await expectRemoved(await job.readEnsemble(), log);
      expect(await listServices()).toBe('');
    }
  });

  it('passes as two parallel jobs of several steps, each with its own replicas, file and balancer', async () => {
    const jobs = await Promise.all([createJob(), createJob()]);
    const runSteps = async (job: Job): Promise<void> => {
      await job.run('zkd cluster up --size 1 --client-port auto');
      expectWholeJob(job, await job.run(WHOLE_SCRIPT));
      await expectAliases(job);
    };
    await Promise.all(jobs.map(runSteps));

    const names = await listServices();
    const job = jobs.find(({ name }) => names.includes(`${name}-${web}-1`));
    if (!job) throw new Error(`No job has fallback names: ${names}`);
    await expectScaling(job);
    await job.run('zkd cluster down --force; zkd cluster up; zkd containers start web');
    await job.run('zkd containers run --service worker --replicas 2 --port none --wait worker:1; zkd lb up web');
    await expectAliases(job);
    await job.run('zkd containers rm web-1 --force');
    expect((await listServices()).split('\n').filter((name) => name.endsWith('-web-1'))).toEqual([`${web}-1`]);

    for (const each of jobs) await expectRemoved(each.name, await each.run(findCodeBlock(GUIDE, 'cluster down')));
    expect(await listServices()).toBe('');
  });
});
