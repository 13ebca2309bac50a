/** Tests `containers agent --detach` and `--stop` with real processes. */
// @module-tag gcc
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { processTable } from '../../../src/runtime/process/process-table.js';
import { AgentStore, loadAgentProcesses, type DetachResult } from '../../../src/services/registry/detached/index.js';
import { httpServerImage } from '../../support/http-server.js';
import { docker, failureOf, IMAGE, SMALL_LOGS, succeed, up, useEnsembles } from '../../support/scenario.js';
import { resultOf, startZkd, zkd, type ZkdResult } from '../../support/zkd.js';

const RUN = fileURLToPath(new URL('../../../bin/run.js', import.meta.url));
const SETTINGS = ['--image', IMAGE, '--size', '1', '--client-port', 'auto', ...SMALL_LOGS];
const POLL = { timeout: 60_000, interval: 200 };

const ensembles = useEnsembles();
const name = ensembles.name();
let env: { XDG_STATE_HOME: string; ZKD_CLUSTER: string; ZKD_AUTH: string };
let store: AgentStore;
beforeAll(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-agents-'));
  env = { XDG_STATE_HOME: folder, ZKD_CLUSTER: name, ZKD_AUTH: 'digest:app:s3cret' };
  store = new AgentStore(env, await loadAgentProcesses());
  ensembles.defer(async () => {
    for (const running of await store.listRunning()) await store.processes.stop(running);
    await rm(folder, { recursive: true });
    await docker('rm', '--force', `${name}-app`);
  });
  await up(name, ...SETTINGS);
  const image = await httpServerImage('plain');
  await docker('run', '--detach', '--name', `${name}-app`, '--label', `zkd.service=${name}`, image);
});

const AGENT = ['containers', 'agent', '--explicit', '--json'];
const agent = async (...flags: string[]): Promise<ZkdResult> => resultOf(await startZkd([...AGENT, ...flags], { env }));
const isRunning = (pid: number): boolean => processTable().find(pid)?.hasEnded === false;
const isRegistered = async (): Promise<boolean> => (await zkd(['containers', 'resolve', name], { env })).exitCode === 0;

async function detach(): Promise<DetachResult> {
  const { exitCode, stdout } = await agent('--detach');
  expect(exitCode, stdout).toBe(0);
  return JSON.parse(stdout) as DetachResult;
}

describe('a detached agent', () => {
  it('has registered the containers when the command returns, and keeps no pipe open', async () => {
    const { stdout } = await execa(
      'bash',
      ['-c', '"$@" 3>&1 99>&1', 'bash', process.execPath, RUN, ...AGENT, '--detach'],
      { env },
    );
    const { pid, logFile } = JSON.parse(stdout) as DetachResult;
    expect(await readFile(logFile, 'utf8')).toContain(`${name}-app at `);
    expect(await isRegistered()).toBe(true);
    expect((await execa('ps', ['-ww', '-o', 'command=', '-p', String(pid)])).stdout).toMatch(/detached-agent\.js$/);
    expect(await detach()).toEqual({ status: 'leading', changed: false, pid, logFile });
    await agent('--stop');
    expect([isRunning(pid), await isRegistered()]).toEqual([false, false]);
  });

  it('stands by for another agent, and takes over from it', async () => {
    const first = startZkd(AGENT, { env });
    ensembles.defer(async () => first.kill());
    await expect.poll(isRegistered, POLL).toBe(true);
    expect(await detach()).toMatchObject({ status: 'standing-by', changed: true });
    first.kill();
    await expect.poll(() => store.listRunning(), POLL).toMatchObject([{ status: 'leading' }]);
  });

  it('can be stopped, but not started, while ZooKeeper is down', async () => {
    const { pid } = await detach();
    await succeed(['cluster', 'stop', name]);
    expect((await agent('--stop')).exitCode).toBe(0);
    expect(isRunning(pid)).toBe(false);
    const failed = await agent('--detach', '--timeout', '1s', '--on-exit', 'keep');
    expect(failureOf(failed).code).toBe('zookeeper-unavailable');
    expect(await store.listRunning()).toEqual([]);
  });

  it('survives cluster down, and has exited after cluster down --volumes', async () => {
    await up(name);
    const { pid } = await detach();
    await succeed(['cluster', 'down', name], { env });
    expect(isRunning(pid)).toBe(true);
    await succeed(['cluster', 'down', name, '--volumes'], { env });
    expect(isRunning(pid)).toBe(false);
  });

  it('survives a restore that changes the id, and exits when another user removes the ensemble', async () => {
    await up(name, ...SETTINGS, '--ephemeral');
    const backup = join(env.XDG_STATE_HOME, 'backup.tar.gz');
    await succeed(['cluster', 'backup', backup, '--cluster', name]);
    const { pid, logFile } = await detach();
    const readId = async (): Promise<string | undefined> => (await store.listRunning())[0]?.ensembleId;
    const firstId = await readId();
    const restore = ['cluster', 'restore', backup, name, '--replace', '--yes'];
    expect(resultOf(await startZkd(restore, { cwd: env.XDG_STATE_HOME }))).toMatchObject({ exitCode: 0 });
    await expect.poll(readId, POLL).not.toBe(firstId);
    await expect.poll(isRegistered, POLL).toBe(true);
    await succeed(['cluster', 'down', name, '--volumes']);
    await expect.poll(() => isRunning(pid), POLL).toBe(false);
    expect(await readFile(logFile, 'utf8')).toContain('was removed with its data');
  });
});
