/** Runs the CI guide's scripts for a service as written: twice in a row, and as two jobs on one engine. */
// @module-tag linux
import { writeFile } from 'node:fs/promises';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { removeContainers } from '../../support/app-containers.js';
import { ZKD } from '../../support/machines/machine.js';
import { docker, expectNothingLeft, IMAGE, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { findCodeBlock, readManual } from '../../support/scenarios/manual-section.js';

const ensembles = useEnsembles();
const GUIDE = readManual('docs/ci.md');
const SHORT_SCRIPT = findCodeBlock(GUIDE, 'trap ');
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
STOPSIGNAL KILL
ENTRYPOINT []
CMD ["sleep", "600"]`;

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
}

async function createJob(): Promise<Job> {
  const name = ensembles.name();
  ensembles.defer(() => removeContainers(`(${name}-)?(zkd-lb-)?(${web}|${worker})`));
  await writeFile(`${name}.yaml`, `shop:\n  job: ${name}\n`);
  const words: Record<string, string> = {
    zkd: ZKD,
    web,
    worker,
    'config.yaml': `${name}.yaml`,
    'ci-$RANDOM$RANDOM': name,
  };
  const env = {
    ZKD_CLUSTER: name,
    ZKD_CLUSTER_IMAGE: IMAGE,
    ZKD_HEAP: '64m',
    ZKD_LB_IMAGE: HAPROXY,
    ZKD_TIMEOUT: '120s',
    no_proxy: '127.0.0.1',
  };
  const run = async (lines: string): Promise<string> => {
    const script = lines.replaceAll(
      /\bzkd(?= )|\bweb\b|\bworker\b|config\.yaml|ci-\$\S+/g,
      (word) => words[word] ?? word,
    );
    const options = { env, stdin: 'ignore', reject: false } as const;
    const { stdout, exitCode } = await execa('bash', ['-ec', `exec 2>&1\n${script}`], options);
    expect(exitCode, stdout).toBe(0);
    return stdout;
  };
  return { name, run };
}

const listServices = (): Promise<string> =>
  docker('ps', '--all', '--filter', `name=${web}|${worker}`, '--format', '{{.Names}}');

async function expectRemoved({ name }: Job, log: string): Promise<void> {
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
  it('lists the replicas, and leaves nothing', async () => {
    const job = await createJob();
    // The test's web server needs a file.
    const log = await job.run(SHORT_SCRIPT.replace('--wait web:1', '--port 80 --wait worker:1'));
    expect(log.match(/-web-\d .* running/g)).toHaveLength(2);
    expect(log).toContain('migrated');
    await expectRemoved(job, log);
    expect(await listServices()).toBe('');
  });
});

describe('the script with a configuration, workers, a balancer and a rollout', { timeout: 300_000 }, () => {
  it('passes twice in a row', async () => {
    const job = await createJob();
    for (let round = 0; round < 2; round += 1) {
      const log = await job.run(WHOLE_SCRIPT);
      expectWholeJob(job, log);
      await expectRemoved(job, log);
      expect(await listServices()).toBe('');
    }
  });

  it('passes as two parallel jobs, each with its own replicas, file and balancer', async () => {
    const jobs = await Promise.all([createJob(), createJob()]);
    const runWithoutTrap = async (job: Job): Promise<void> => {
      expectWholeJob(job, await job.run(WHOLE_SCRIPT.replace(/^trap .*/m, '')));
      await expectAliases(job);
    };
    await Promise.all(jobs.map(runWithoutTrap));

    const names = await listServices();
    const job = jobs.find(({ name }) => names.includes(`${name}-${web}-1`));
    if (!job) throw new Error(`No job has fallback names: ${names}`);
    await expectScaling(job);
    await job.run('zkd cluster down --force; zkd cluster up; zkd containers start web');
    await job.run('zkd containers run --service worker --replicas 2 --port none --wait worker:1; zkd lb up web');
    await expectAliases(job);
    await job.run('zkd containers rm web-1 --force');
    expect((await listServices()).split('\n').filter((name) => name.endsWith('-web-1'))).toEqual([`${web}-1`]);

    for (const each of jobs) await expectRemoved(each, await each.run('zkd cluster down --services --volumes'));
    expect(await listServices()).toBe('');
  });
});
