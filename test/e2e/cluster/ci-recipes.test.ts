/**
 * Runs the CI recipes of docs/ci.md and docs/drills.md as written, on a runner whose name server is silent: twice at
 * once, and killed.
 *
 * Each recipe is found by a text in its code block. Instead of measuring a failover, the test checks that no query has
 * reached the name server.
 */
// @module-tag root
// @module-tag portable-node
import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import {
  JOB_TIMEOUT,
  KDC,
  listEnsembleResources,
  NAME_SERVERS,
  useCiRunner,
  type Job,
  type JobRequest,
} from '../../support/machines/ci-runner.js';
import { DEFAULT_SOCKET } from '../../support/machines/machine.js';
import { isSoak, itInSoak } from '../../support/run/long-forms.js';
import { docker, IMAGE, status, succeed, up } from '../../support/scenario.js';
import { findCodeBlock, readManual } from '../../support/scenarios/manual-section.js';

const runner = useCiRunner();
const GUIDE = readManual('docs/ci.md');
const DRILLS = readManual('docs/drills.md', 'Run a drill in CI');

interface GitHubJob {
  readonly container?: { readonly options: string };
  readonly steps: readonly { readonly run?: string }[];
}

const parseGitHubJob = (text: string): GitHubJob =>
  (parse(findCodeBlock(GUIDE, text)) as { jobs: { test: GitHubJob } }).jobs.test;
const toScript = ({ steps }: GitHubJob): string =>
  steps.flatMap(({ run = '' }) => (run.startsWith('zkd ') ? [run] : [])).join('\n');

type Recipe = Pick<JobRequest, 'script' | 'containerOptions'>;

interface GitLabJob {
  readonly script: readonly string[];
}

/** One scenario is enough to test a recipe. */
const shortenDrill = (script: string): string =>
  script.replace('cluster drill', 'cluster drill --scenario kill-leader');

function addDrillOnGitHub(): Recipe {
  const { steps } = parseGitHubJob('upload-artifact');
  const drillSteps = parse(findCodeBlock(DRILLS, 'run: ')) as GitHubJob['steps'];
  return { script: shortenDrill(toScript({ steps: [...steps, ...drillSteps] })) };
}

function addDrillOnGitLab(): Recipe {
  const { test } = parse(findCodeBlock(GUIDE, 'docker:dind')) as { test: GitLabJob };
  const drill = parse(findCodeBlock(DRILLS, 'script:')) as GitLabJob;
  return { script: shortenDrill([...test.script, ...drill.script].join('\n')) };
}

/** Creates the network and mounts the socket, as GitHub's runner does for a job in a container. */
async function prepareGitHubContainer(): Promise<Recipe> {
  const job = parseGitHubJob('job.container.network');
  const network = `job-${randomBytes(4).toString('hex')}`;
  await docker('network', 'create', network);
  const options = job.container?.options.split(' ') ?? [];
  return {
    script: toScript(job).replace('${{ job.container.network }}', network),
    containerOptions: [...options, '--network', network, '--volume', `${DEFAULT_SOCKET}:${DEFAULT_SOCKET}`],
  };
}

const RECIPES: Readonly<Record<string, () => Recipe | Promise<Recipe>>> = {
  'starts the ensemble while it builds': () => ({ script: findCodeBlock(GUIDE, 'make build') }),
  ...(isSoak && {
    'only runs its tests': () => ({ script: findCodeBlock(GUIDE, 'make test') }),
    'waits for brokers and a service': () => ({ script: 'zkd cluster run --size 1 -- wait-and-test' }),
    'runs on GitHub Actions, with a drill': addDrillOnGitHub,
    'runs on GitLab, with a drill': addDrillOnGitLab,
    'runs in a container on GitHub Actions': prepareGitHubContainer,
    'runs in a container on Jenkins': () => ({
      script: findCodeBlock(GUIDE, 'make test'),
      containerOptions: findCodeBlock(GUIDE, '--group-add').trim().split(' '),
    }),
  }),
};

/** Reports its process id, and waits for the test. Its znode shows whether another job uses or removes the ensemble. */
const WAITING_TEST = `zkd znode create /mine
echo $$ >pid; mv pid testing
until [ -e go ]; do sleep 0.1; done
zkd znode rm /mine`;
const PROGRAMS = {
  make: `[ "$1" = test ] || exit 0\n${WAITING_TEST}\n[ -z "$AFTER_TEST" ] || "$AFTER_TEST"`,
  './my-test': 'exec zkd lock run /test -- sh -c \'until [ -e "$ZKD_DRILL_HEALED" ]; do sleep 0.1; done\'',
  'wait-and-test': `start-services &\n${findCodeBlock(GUIDE, 'znode wait')}[ "$pool_size" = 5 ]\nexec make test`,
  'start-services': `for id in 1 2 3; do zkd znode set /brokers/ids/$id up --parents; done
for id in 1 2; do
  zkd znode set /docker/web/$id '{"address":"192.0.2.'$id'","port":80,"serviceType":"STATIC"}' --parents
done`,
  // With one member, there is no failover.
  failover: `case $ZKD_CONNECT in *,*) ;; *) exit 0 ;; esac
zkd cluster fault kill leader --cluster "$ZKD_CLUSTER"
zkd znode create /after --timeout 60s`,
};

/** Waits until the process that the job has reported is gone. It may remain as a zombie if nothing reaps it. */
async function expectEnded(job: Job, pid: string): Promise<void> {
  const findProcess = (): Promise<unknown> => job.run('grep', '-qs', '^State:.[^Z]', `/proc/${pid}/status`);
  await expect.poll(findProcess, { ...JOB_TIMEOUT, timeout: 30_000 }).not.toBe(0);
}

describe.each(Object.entries(RECIPES))('a job that %s', (_, prepare) => {
  const start = async (env: JobRequest['env']): Promise<Job> =>
    runner.startJob({ ...(await prepare()), programs: PROGRAMS, env });

  it('does not meet another job, and needs no name server', async () => {
    const env: JobRequest['env'] = isSoak ? { AFTER_TEST: 'failover' } : { ZKD_SIZE: '1' };
    const jobs = await Promise.all([start(env), start(env)]);
    await Promise.all(jobs.map((job) => job.waitForFile('testing')));
    for (const job of jobs) {
      await job.createFile('go');
      const { exitCode, output } = await job.end;
      expect(exitCode, output).toBe(0);
    }
    expect(await listEnsembleResources()).toEqual([]);
    expect(await runner.listQueries()).toEqual([]);
  });

  it('leaves neither its tests nor its ensemble when it is killed', async () => {
    const job = await start({ ZKD_SIZE: '1' });
    const pid = await job.waitForFile('testing');
    await job.kill();
    await expectEnded(job, pid);
    await expect.poll(listEnsembleResources, JOB_TIMEOUT).toEqual([]);
  });
});

describe('an ensemble on a machine with a silent name server', () => {
  /** Kills a member, and checks that the others elect a leader and serve without any query to the name server. */
  async function expectFailoverWithoutQueries(name: string, target: string): Promise<void> {
    await succeed(['cluster', 'fault', 'kill', target, '--cluster', name]);
    await succeed(['znode', 'set', '/after', target, '--create', '--cluster', name, '--timeout', '60s']);
    expect(await runner.listQueries()).toEqual([]);
  }
  const create = async (...flags: string[]): Promise<string> => {
    await runner.ensembles.removeAll();
    const name = runner.ensembles.name();
    await up(name, '--image', IMAGE, '--heap', '64m', '--tick-time', '500ms', ...flags);
    return name;
  };

  it('fails over without a query, and still resolves outside names, also by the search domain', async () => {
    const name = await create();
    await expectFailoverWithoutQueries(name, 'leader');
    const member = `zkd-${name}-${(await status(name)).cluster.leader}`;
    for (const host of [KDC.name, KDC.shortName])
      expect(await docker('exec', member, 'getent', 'ahostsv4', host)).toContain(KDC.address);
    expect(await runner.listQueries()).toContain(KDC.name);
  });

  async function expectLoopbackServerWorks(containerOptions?: readonly string[]): Promise<void> {
    await runner.useNameServer(NAME_SERVERS.loopback);
    await runner.ensembles.removeAll();
    const name = runner.ensembles.name();
    const script = `zkd cluster up ${name} --size 1 --no-wait`;
    const job = await runner.startJob({ script, programs: {}, containerOptions });
    expect(await job.end).toMatchObject({ exitCode: 0 });
    expect(await docker('exec', `zkd-${name}-1`, 'getent', 'ahostsv4', KDC.shortName)).toContain(KDC.address);
  }

  it('resolves outside names through a name server on loopback', () => expectLoopbackServerWorks());

  itInSoak('resolves outside names through a name server on loopback, if zkd runs in a container', () =>
    expectLoopbackServerWorks(['--volume', `${DEFAULT_SOCKET}:${DEFAULT_SOCKET}`]),
  );

  itInSoak('fails over without a query if it is secure, has an alias, and is on a network of the user', async () => {
    await docker('network', 'create', 'own');
    await expectFailoverWithoutQueries(await create('--secure', '--alias', 'zookeeper', '--network', 'own'), 'leader');
  });

  itInSoak('fails over without a query for a member that a resize has added', async () => {
    const name = await create();
    await up(name, '--size', '5', '--yes');
    await expectFailoverWithoutQueries(name, '5');
    await expectFailoverWithoutQueries(name, 'leader');
  });

  it('stops tests that ignore the cancellation of their job, after their shell has exited', async () => {
    const script = `export JOB_PID=$$; exec zkd cluster run --size 1 --no-wait -- sh -c 'stubborn && echo passed'`;
    const stubborn = 'trap "" TERM; echo $$ >pid; mv pid testing; kill -TERM $JOB_PID; exec sleep 600';
    const job = await runner.startJob({ script, programs: { stubborn } });
    await expectEnded(job, await job.waitForFile('testing'));
    expect(await job.end).toMatchObject({ exitCode: 143 });
  });

  it('does not leave the command of a killed drill running', async () => {
    const name = await create('--size', '1');
    const script = `zkd cluster drill ${name} --scenario expire --wait-ready --yes -- make test`;
    const job = await runner.startJob({ script, programs: PROGRAMS });
    const pid = await job.waitForFile('testing');
    await job.kill();
    await expectEnded(job, pid);
  });
});
