/** A CI job that starts a service passes twice on the same engine. Each of its steps is a separate process. */
// @module-tag gcc
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { execa } from 'execa';
import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { removeContainers } from '../../support/app-containers.js';
import { httpServerImage } from '../../support/http-server.js';
import { ZKD } from '../../support/machines/machine.js';
import { docker, expectNothingLeft, IMAGE, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';

const ensembles = useEnsembles();
const WORKFLOW = new URL('../../../docs/examples/ci/github-service.yml', import.meta.url);

let image: string;
let name: string;
let service: string;
beforeAll(async () => {
  image = await httpServerImage();
});
beforeEach(() => {
  name = ensembles.name();
  service = `${name}-shop`;
  const prefix = service;
  ensembles.defer(() => removeContainers(prefix));
});

/** Runs a step in its own shell, and returns its stdout. Like a runner, it waits until the step's pipes are closed. */
async function runStep(line: string, variables: NodeJS.ProcessEnv = {}): Promise<string> {
  const env = { ZKD_CLUSTER: name, ZKD_CLUSTER_IMAGE: IMAGE, ZKD_CLIENT_PORT: 'auto', ZKD_SIZE: '1' };
  const { stdout } = await execa('sh', ['-ec', line.replaceAll(/\bzkd /g, `${ZKD} `)], {
    env: { ...env, ...variables },
    stdin: 'ignore',
  });
  return stdout;
}

const listContainers = (format: string): Promise<string> =>
  docker('ps', '--all', '--filter', `name=^${service}`, '--format', format);

/** A process that has exited may remain as a zombie if nothing reaps it. */
async function isRunning(pid: number): Promise<boolean> {
  const { stdout } = await execa('ps', ['-o', 'stat=', '-p', String(pid)], { reject: false });
  return /^[^Z]/.test(stdout.trim());
}

describe('a job with a service', () => {
  it.each([
    ['plain', ''],
    ['secure', '--secure'],
  ])('passes twice on a %s ensemble, and leaves no container or process', async (_, flag) => {
    for (const round of ['first job', 'second job']) {
      await runStep(`zkd cluster up ${flag}`);
      const { pid } = JSON.parse(await runStep('zkd containers agent --explicit --detach --json')) as { pid: number };
      await runStep(`zkd containers run --service ${service} --port 80 --replicas 2 --wait ${image}`);
      const list = await runStep('zkd containers ls');
      for (const replica of [1, 2]) expect(list, round).toMatch(new RegExp(`${service}-${replica} .* running`));
      await runStep(`zkd containers rm ${service} --force`);
      expect(await isRunning(pid), round).toBe(true);
      await runStep(`zkd cluster down ${name} --volumes`);
      expect(await isRunning(pid), round).toBe(false);
      expect(await listContainers('{{.Names}}'), round).toBe('');
      await expectNothingLeft(name);
    }
  });

  it('works as the CI guide shows, and its clean-up also succeeds if ZooKeeper is stopped or nothing exists', async () => {
    const workflow = parse(await readFile(WORKFLOW, 'utf8')) as {
      jobs: { test: { steps: { run?: string; if?: string }[] } };
    };
    const { steps } = workflow.jobs.test;
    const cleanUp = steps.filter((step) => step.if === 'always()');
    const GITHUB_ENV = resolve('github.env');
    await writeFile(GITHUB_ENV, '');
    let output = '';
    for (const { run = '' } of [...steps, ...cleanUp]) {
      const variables: NodeJS.ProcessEnv = { ...parseEnv(await readFile(GITHUB_ENV, 'utf8')), GITHUB_ENV };
      if (run === 'make test') {
        expect(variables['ZKD_CONNECT']).toMatch(/:\d+$/);
        await runStep(`zkd cluster stop ${name}`);
      }
      // Unlike the test's web server, ZooKeeper's image has anonymous volumes.
      const line = run
        .replace('shop', service)
        .replace('nginx:1.28', `${IMAGE} -- sh -c 'trap exit TERM; sleep 600 & wait'`);
      if (run.startsWith('zkd ')) output += await runStep(line, variables);
    }
    expect(output).toContain('deleted the data in 6 anonymous volumes');
    expect(output).toContain(`${service}-2: removed`);
    expect(await listContainers('{{.Names}}')).toBe('');
    await expectNothingLeft(name);
  });

  it('passes twice under cluster run, which saves the logs of a failure and leaves no container or volume', async () => {
    const program = String.raw`trap exit TERM; echo \"started with \$API_TOKEN\"; sleep 600 & wait`;
    const script = [
      `zkd containers run --service ${service} --port 80 --env API_TOKEN=hidden-value ${IMAGE} -- sh -c "${program}"`,
      `zkd lb up ${service} --name ${service}-lb --image ${HAPROXY}`,
      `docker inspect --format "{{range .Mounts}}{{.Name}} {{end}}" ${service}-1 >volumes.txt`,
      'exit $CODE',
    ].join('\n');
    for (const CODE of ['0', '42']) {
      const line = `code=0; zkd cluster run --logs logs -- sh -ec '${script}' || code=$?; test $code = $CODE`;
      await runStep(line, { CODE });
      expect(await listContainers('{{.Names}}'), CODE).toBe('');
      const mounted = (await readFile('volumes.txt', 'utf8')).trim().split(' ');
      expect(mounted).toHaveLength(3);
      const volumes = await docker('volume', 'ls', '--quiet');
      for (const volume of mounted) expect(volumes).not.toContain(volume);
    }
    const log = await readFile(`logs/containers/${service}-1.txt`, 'utf8');
    expect(log).toContain('started with');
    expect(log).not.toContain('hidden-value');
    expect(await readdir('logs/containers')).toContain(`${service}-lb.txt`);
  });

  it('is kept by --keep-on-failure, until the next run removes it', async () => {
    const script = `zkd containers run --service ${service} --port 80 --env GRACE_MS=0 ${image} && false`;
    await runStep(`! zkd cluster run ${name} --keep-on-failure -- sh -c '${script}'`);
    expect(await listContainers('{{.State}}')).toBe('running');
    await runStep(`zkd cluster run ${name} -- true`);
    expect(await listContainers('{{.Names}}')).toBe('');
    await expectNothingLeft(name);
  });
});

describe('the detached agent of a job', () => {
  const DETACH = 'zkd containers agent --explicit --detach --json';

  it('has exited when cluster run returns', async () => {
    const output = await runStep(`zkd cluster run -- ${DETACH} 2>&1`);
    const pid = Number(/"pid": ?(\d+)/.exec(output)?.[1]);
    expect(output).toContain(`(process ${pid}) has exited`);
    expect(await isRunning(pid)).toBe(false);
  });

  it('exits if its state file is deleted, and leaves the file of its successor alone', async () => {
    await runStep('zkd cluster up');
    const { pid, logFile } = JSON.parse(await runStep(DETACH)) as { pid: number; logFile: string };
    await rm(logFile.replace(/log$/, 'json'));
    const successor = JSON.parse(await runStep(DETACH)) as { pid: number };
    await expect.poll(() => isRunning(pid), { timeout: 15_000, interval: 250 }).toBe(false);
    expect(await runStep(`zkd cluster down ${name} --volumes 2>&1`)).toContain(`(process ${successor.pid}) has exited`);
  });
});
