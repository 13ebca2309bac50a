/**
 * An unfriendly CI runner: a private engine on a machine that has a search domain, and whose name server answers only
 * for one name. Its jobs run in their own process groups, on the machine or in a container.
 */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, beforeEach, expect } from 'vitest';
import { docker, IMAGE, useEnsembles, type Ensembles } from '../scenario.js';
import { DEFAULT_SOCKET } from './machine.js';
import { usePrivateEngine, type PrivateEngine } from './private-engine.js';
import { startContainerWithZkd } from './zkd-container.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const NAME_SERVER = fileURLToPath(new URL('name-server.js', import.meta.url));
const SEARCH_DOMAIN = 'runner.test';
/** The addresses of the name server. Both exist only in the runner's network namespace. */
export const NAME_SERVERS = { outside: '192.0.2.53', loopback: '127.0.0.53' } as const;
/** The only outside host that the name server knows. */
export const KDC = { shortName: 'kdc', name: `kdc.${SEARCH_DOMAIN}`, address: '192.0.2.88' } as const;
export const JOB_TIMEOUT = { timeout: 150_000, interval: 200 } as const;

export interface JobRequest {
  readonly script: string;
  /** The shell code of the job's programs, by their names. */
  readonly programs: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
  /** The options of `docker run` for the job's container. Without them, the job runs on the machine. */
  readonly containerOptions?: readonly string[];
}

export interface Job {
  readonly end: Promise<{ readonly exitCode: number | undefined; readonly output: string }>;
  /** Waits until the job has created a file in its folder, and returns the content. */
  waitForFile(name: string): Promise<string>;
  createFile(name: string): Promise<void>;
  /** Sends SIGKILL to the job's process group. */
  kill(): Promise<void>;
  /** Runs a command where the job runs, and returns its exit code. */
  run(...command: string[]): Promise<number | undefined>;
}

export interface CiRunner {
  readonly ensembles: Ensembles;
  startJob(request: JobRequest): Promise<Job>;
  /** Changes the machine's name server for the rest of the current test. */
  useNameServer(address: string): Promise<void>;
  /** Returns the names that have reached the name server during the current test. */
  listQueries(): Promise<string[]>;
}

/** Starts a runner for a test file. Call this before anything else that registers hooks. */
export function useCiRunner(): CiRunner {
  const boot = [
    // With the machine's name, a zkd outside the runner would take the machine's resolv.conf for the runner's.
    'hostname runner',
    `ip address add ${NAME_SERVERS.outside}/32 dev lo`,
    'touch "$0/resolv.conf"',
    'mount --bind "$0/resolv.conf" /etc/resolv.conf',
  ].join(' && ');
  const engine = usePrivateEngine({ parts: { boot } });
  const ensembles = useEnsembles();
  let folder = '';
  const logFile = (): string => join(folder, 'queries');
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'zkd-runner-'));
    // The name server ends with the machine.
    const args = [KDC.name, logFile(), ...Object.values(NAME_SERVERS)];
    const server = engine.inside([process.execPath, NAME_SERVER, ...args], { reject: false });
    await once(server.stdout as Readable, 'data');
  });
  const useNameServer = async (address: string): Promise<void> => {
    const text = `nameserver ${address}\nsearch ${SEARCH_DOMAIN}`;
    await engine.inside(['sh', '-c', 'echo "$0" >/etc/resolv.conf', text]);
  };
  beforeEach(async () => {
    await useNameServer(NAME_SERVERS.outside);
    await writeFile(logFile(), '');
  });
  afterAll(() => rm(folder, { recursive: true, force: true }));
  return {
    ensembles,
    useNameServer,
    startJob: async (request) => startJob(request, await mkdtemp(join(folder, 'job-')), engine, ensembles),
    listQueries: async () => (await readFile(logFile(), 'utf8')).split('\n').filter(Boolean),
  };
}

/** Where a job runs. `prefix` starts a command there. */
interface Executor {
  readonly prefix: readonly string[];
  readonly zkd: readonly string[];
}

async function startExecutor(
  { containerOptions }: JobRequest,
  folder: string,
  { socket }: PrivateEngine,
  ensembles: Ensembles,
): Promise<Executor> {
  if (!containerOptions)
    return { prefix: ['env', `DOCKER_HOST=unix://${socket}`], zkd: [process.execPath, join(ROOT, 'bin/run.js')] };
  const options = containerOptions.map((option) => option.replace(`${DEFAULT_SOCKET}:`, `${socket}:`));
  const { name, program } = await startContainerWithZkd(ensembles, ...options, '--volume', `${folder}:${folder}`);
  return { prefix: ['docker', '--host', `unix://${socket}`, 'exec', name], zkd: program };
}

async function startJob(
  request: JobRequest,
  folder: string,
  engine: PrivateEngine,
  ensembles: Ensembles,
): Promise<Job> {
  const { prefix, zkd } = await startExecutor(request, folder, engine, ensembles);
  const programs = {
    zkd: `exec ${zkd.join(' ')} "$@"`,
    ...request.programs,
  };
  await mkdir(join(folder, 'bin'));
  for (const [name, code] of Object.entries(programs))
    await writeFile(join(folder, name.startsWith('./') ? '' : 'bin', name), `#!/bin/sh -e\n${code}\n`, { mode: 0o755 });
  await cp(join(ROOT, 'docs/examples/ci/zkd.yaml'), join(folder, 'zkd.yaml'));
  const env = { ZKD_CLUSTER_IMAGE: IMAGE, ZKD_HEAP: '64m', ...request.env };
  const setup = [
    `cd ${folder}`,
    // With a pipe, the end of the job would be noticed only when its last process has exited.
    'exec >output 2>&1',
    'echo $$ >group',
    `export PATH=${folder}/bin:$PATH`,
    ...Object.entries(env).map(([name, value]) => `export ${name}=${value}`),
  ];
  const run = async (...command: string[]): Promise<number | undefined> =>
    (await engine.inside([...prefix, ...command], { reject: false })).exitCode;
  const read = (name: string): Promise<string> => readFile(join(folder, name), 'utf8');
  let hasEnded = false;
  const end = run('setsid', '--wait', 'bash', '-ec', [...setup, request.script].join('\n')).then(async (exitCode) => {
    hasEnded = true;
    return { exitCode, output: await read('output') };
  });
  return {
    end,
    run,
    async waitForFile(name) {
      const exists = (): boolean => existsSync(join(folder, name));
      await expect.poll(() => exists() || hasEnded, JOB_TIMEOUT).toBe(true);
      expect(exists(), await read('output')).toBe(true);
      return (await read(name)).trim();
    },
    createFile: (name) => writeFile(join(folder, name), ''),
    async kill() {
      expect(await run('bash', '-c', `kill -KILL -- -${await read('group')}`)).toBe(0);
      await end;
    },
  };
}

/** Lists the containers, volumes and networks of all ensembles on the runner. */
export async function listEnsembleResources(): Promise<string[]> {
  const lists = [
    ['ps', '--all'],
    ['volume', 'ls'],
    ['network', 'ls'],
  ].map((command) => docker(...command, '--quiet', '--filter', 'label=zkd.cluster'));
  return (await Promise.all(lists)).flatMap((list) => list.split('\n')).filter(Boolean);
}
