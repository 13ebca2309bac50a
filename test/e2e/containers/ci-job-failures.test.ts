/** Breaks each step of the CI guide's job for a service, and looks for the cause in the job's log. */
// @module-tag gcc
import { readFile, writeFile } from 'node:fs/promises';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { removeContainers } from '../../support/app-containers.js';
import { httpServerImage } from '../../support/http-server.js';
import { ZKD } from '../../support/machines/machine.js';
import { expectNothingLeft, IMAGE, useEnsembles } from '../../support/scenario.js';

const ensembles = useEnsembles();
const WORKFLOW = new URL('../../../docs/examples/ci/github-service.yml', import.meta.url);
const workflow = parse(await readFile(WORKFLOW, 'utf8')) as { jobs: { test: { steps: { run?: string }[] } } };
const STEPS = workflow.jobs.test.steps.flatMap(({ run = '' }) => (run.startsWith('zkd ') ? [run] : []));

let image: string;
let name: string;
const broken = new Set<string>();

beforeAll(async () => {
  image = await httpServerImage();
  name = ensembles.name();
  ensembles.defer(() => removeContainers(name));
});

function findStep(command: string): string {
  const step = STEPS.find((line) => line.startsWith(`zkd ${command}`));
  if (step === undefined) throw new Error(`The CI guide has no step "zkd ${command}"`);
  return step.replace('nginx:1.28', image).replace('shop', `${name}-shop`);
}

/** Runs lines as a runner does, which writes both streams to one log. */
async function runScript(script: string, variables: Record<string, string> = {}) {
  const env = { ZKD_CLUSTER: name, ZKD_CLUSTER_IMAGE: IMAGE, ZKD_PULL: 'never', ...variables };
  const lines = `set -euo pipefail; exec 2>&1; ${script.replaceAll(/\bzkd /g, `${ZKD} `)}`;
  const { stdout, exitCode } = await execa('bash', ['-c', lines], { env, stdin: 'ignore', reject: false });
  return { log: stdout, exitCode };
}

async function passScript(script: string): Promise<void> {
  const { log, exitCode } = await runScript(script);
  expect(exitCode, log).toBe(0);
}

const pass = (command: string): Promise<void> => passScript(findStep(command));
const removeService = (): Promise<void> => passScript(`zkd containers rm ${name}-shop --force --volumes`);

/** Runs a step whose JSON is read by another program, so that only stderr reaches the log. */
async function fail(command: string, exitCode: number, variables?: Record<string, string>): Promise<string> {
  const result = await runScript(`document=$(${findStep(command)} --json | cat)`, variables);
  expect(result.exitCode, result.log).toBe(exitCode);
  broken.add(findStep(command));
  return result.log;
}

describe("the log of the CI guide's job", () => {
  it('names the cause of each broken step, and shows no secret', async () => {
    expect(await fail('cluster up', 5, { ZKD_CLUSTER_IMAGE: 'zkdtest/missing:1' })).toContain('zkdtest/missing:1');
    await pass('cluster up');
    expect(await fail('cluster env', 2, { GITHUB_ENV: '' })).toContain('GITHUB_ENV');

    const { log: connect } = await runScript('eval "$(zkd cluster env)"; echo "$ZKD_CONNECT"');
    const chroot = { ZKD_CONNECT: `${connect}/jobs/7` };
    const belowChroot = await runScript(findStep('containers ls'), chroot);
    expect(belowChroot.log).toContain('The chroot "/jobs/7" of the connection string');

    const withoutAgent = await runScript(`${findStep('containers run')} --no-agent --timeout 1s`);
    broken.add(findStep('containers run'));
    expect(withoutAgent.exitCode).toBe(7);
    expect(withoutAgent.log).toMatch(/Warning: No agent is running.*zkd cluster start [^]*Error: /);
    await removeService();

    await writeFile('app.env', 'STRIPE_API_KEY=hidden-1\nDB_PASS=hidden-2\nAUTH_TOKEN=hidden-3\n');
    const crash = `'echo "$STRIPE_API_KEY, app:$DB_PASS@tcp(db), Bearer $AUTH_TOKEN: login failed"; exit 1'`;
    const crashing = await runScript(
      `${findStep('containers run').replace(image, IMAGE)} --env-from app.env -- sh -c ${crash}`,
    );
    expect(crashing.log).toContain('login failed');
    expect(crashing.exitCode).toBe(10);
    expect(crashing.log).not.toContain('hidden-');
    await removeService();
    await pass('containers run');
    await pass('containers ls');

    await runScript('zkd cluster stop');
    const stopped = `Error: Ensemble "${name}" is stopped\nTry:   zkd cluster start ${name}`;
    expect(await fail('containers ls', 6)).toContain(stopped);
    expect(await fail('containers ls', 6, { ZKD_CONNECT: connect })).toContain(stopped);
    const status = await runScript('zkd cluster status --json | cat >/dev/null');
    expect(status.log).toContain('member 1: not running');
    expect(status.exitCode).toBe(10);

    expect(await fail('cluster down', 5, { DOCKER_HOST: 'unix:///nonexistent.sock' })).toContain('/nonexistent.sock');
    await pass('cluster down');
    await expectNothingLeft(name);
    expect(broken.size).toBe(STEPS.length);
  });

  it.each([
    ['a failure', 'lock inspect /a --cluster zkdtest-missing', 3],
    ['a usage error', 'lock inspect --no-such-flag', 2],
    ['an unknown command', 'lock no-such-command', 2],
  ])('has the message of %s with --json, unless the streams are merged', async (_, line, exitCode) => {
    const separate = await runScript(`zkd ${line} --json >document.json`);
    const { error } = JSON.parse(await readFile('document.json', 'utf8')) as { error: { message: string } };
    expect(separate.log).toContain(`Error: ${error.message}`);
    expect(separate.exitCode).toBe(exitCode);
    for (const merge of ['2>&1 | cat', '>merged.json 2>&1 || cat merged.json'])
      expect(JSON.parse((await runScript(`zkd ${line} --json ${merge}`)).log)).toEqual({ error });
  });
});
