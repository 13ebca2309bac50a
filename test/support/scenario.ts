/**
 * Helpers for scenarios on a real engine: ensembles that are dumped when a test fails and are always removed, the
 * docker CLI for breaking things without zkd's knowledge, and the checks that apply to every failure.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { execa } from 'execa';
import { afterAll, afterEach, beforeAll, expect, TestRunner, type RunnerTestCase } from 'vitest';
import { readStatus, withRenderedSuggestions } from '../../src/cluster/index.js';
import { openEngine, type Engine } from '../../src/engine/index.js';
import { queryServer } from '../../src/zookeeper/index.js';
import { stopBackgroundAgents } from './background-agents.js';
import { clearTree } from './clear-tree.js';
import { removeTestEnsemble, sharedEnsembleName, testEnsembleName } from './ensembles.js';
import { IMAGE } from './images.js';
import { isSoak } from './run/long-forms.js';
import { isZkdElsewhere, zkd, type ZkdOptions, type ZkdResult } from './zkd.js';

export { IMAGE };
/** Lets servers acknowledge writes without fsync, because the disk is busy and this machine does not lose power. */
export const WITHOUT_SYNC = ['--set', 'forceSync=no'] as const;
/**
 * Lets transaction logs grow in steps of 1 MB instead of 64 MB, because the engine copies the padding whenever zkd
 * reads a log. The soak run and test/e2e/cluster/conflicts.test.ts keep the default.
 */
export const SMALL_LOGS = isSoak ? [] : ['--set', 'preAllocSize=1024'];
/** Without this setting, zkd refuses a hard quota. */
const WITH_QUOTAS = ['--set', 'enforceQuota=true'] as const;

/** With one thread and no garbage collection, a call of the docker CLI takes a third less CPU time. */
const SHORT_GO_PROGRAM = { GOMAXPROCS: '1', GOGC: 'off' };

/** Runs the docker CLI and returns its stdout. Rejects if the command fails. */
export async function docker(...args: string[]): Promise<string> {
  return (await execa('docker', args, { env: SHORT_GO_PROGRAM })).stdout;
}

/** Matches the lag of an idle member of three, which may not have applied zkd's writes through the other two yet. */
export const idleLag = (): number =>
  expect.toSatisfy((lag: unknown) => typeof lag === 'number' && lag <= 2 * 3) as number;

export interface Member {
  readonly adminUrl: string | null;
  readonly id: number;
  readonly container: string;
  readonly containerId: string | null;
  readonly role: string;
  readonly state: string;
  readonly restarts: number;
  readonly mode: string | null;
  readonly version: string | null;
  readonly zxid: string | null;
  readonly epoch: number | null;
  readonly lag: number | null;
  readonly address: string;
  readonly internalAddress: string;
  readonly connections: number | null;
  readonly latencyMs: { readonly min: number; readonly avg: number; readonly max: number } | null;
  readonly outstanding: number | null;
  readonly error: string | null;
}

export interface Cluster {
  readonly name: string;
  readonly size: number;
  readonly image: string;
  readonly network: string;
  readonly connect: string;
  readonly internalConnect: string;
  readonly security: string | null;
  readonly leader: number | null;
  readonly epoch: number | null;
  readonly members: readonly Member[];
}

export interface UpDocument {
  readonly cluster: Cluster | null;
  readonly changed: boolean;
  readonly plan: readonly string[];
  readonly tookMs: number;
}

export interface StatusDocument {
  readonly cluster: Cluster;
  readonly healthy: boolean;
  readonly causes: readonly { readonly member: number; readonly cause: string }[];
  readonly suggestions: readonly string[];
  readonly warnings?: readonly string[];
}

export interface RemovalDocument {
  readonly cluster: string;
  readonly changed: boolean;
  readonly members: readonly {
    readonly id: number;
    readonly container: string;
    readonly action: string;
    readonly error: string | null;
  }[];
  readonly volumes: readonly string[];
}

export interface FailureDocument {
  readonly code: string;
  readonly message: string;
  readonly exitCode: number;
  readonly suggestions: readonly string[];
  readonly details: Readonly<Record<string, unknown>>;
}

/** The names of the resources that have an ensemble's label. */
export interface EnsembleResources {
  readonly containers: readonly string[];
  readonly networks: readonly string[];
  readonly volumes: readonly string[];
}

const NOTHING: EnsembleResources = { containers: [], networks: [], volumes: [] };

const sortedLines = (text: string): string[] => text.split('\n').filter(Boolean).sort();

/** Lists the containers, networks and volumes that have the ensemble's label. */
export async function listResources(name: string): Promise<EnsembleResources> {
  const label = `label=zkd.cluster=${name}`;
  const [containers, networks, volumes] = await Promise.all([
    docker('ps', '--all', '--filter', label, '--format', '{{.Names}}'),
    docker('network', 'ls', '--filter', label, '--format', '{{.Name}}'),
    docker('volume', 'ls', '--filter', label, '--format', '{{.Name}}'),
  ]);
  return { containers: sortedLines(containers), networks: sortedLines(networks), volumes: sortedLines(volumes) };
}

/** Checks that no resource with the ensemble's label is left. */
export async function expectNothingLeft(name: string): Promise<void> {
  expect(await listResources(name)).toEqual(NOTHING);
}

/** Returns the resources of a complete ensemble of this size. */
export function ensembleResources(name: string, size: number): EnsembleResources {
  const ids = Array.from({ length: size }, (_, index) => index + 1);
  return {
    containers: ids.map((id) => `zkd-${name}-${id}`).sort(),
    networks: [`zkd-${name}`],
    volumes: ids.flatMap((id) => ['conf', 'data', 'datalog'].map((kind) => `zkd-${name}-${id}-${kind}`)).sort(),
  };
}

/** Runs zkd with `--json`. Its stdout must be exactly one document. */
export async function run(
  args: readonly string[],
  options: ZkdOptions = {},
): Promise<ZkdResult & { readonly document: unknown }> {
  const result = await zkd([...args, '--json'], options);
  return { ...result, document: parseOnly(result) };
}

function parseOnly({ stdout, stderr, exitCode }: ZkdResult): unknown {
  try {
    return JSON.parse(stdout);
  } catch {
    throw new Error(`stdout is not one JSON document (exit ${exitCode}):\n${stdout}\n--- stderr\n${stderr}`);
  }
}

/** Runs zkd with `--json`, expects exit code 0, and returns the document. */
export async function succeed<T>(args: readonly string[], options: ZkdOptions = {}): Promise<T> {
  const { exitCode, document, stderr } = await run(args, options);
  expect(exitCode, `${JSON.stringify(document)}\n${stderr}`).toBe(0);
  return document as T;
}

/** Runs `cluster up`, and expects it to succeed. */
export async function up(name: string, ...args: string[]): Promise<UpDocument & { readonly cluster: Cluster }> {
  const document = await succeed<UpDocument>([
    'cluster',
    'up',
    name,
    ...(args.includes('--timeout') ? [] : ['--timeout', '120s']),
    ...args,
  ]);
  if (!document.cluster) throw new Error('up answered no cluster');
  return { ...document, cluster: document.cluster };
}

/** Creates a znode, so that the test can check later with `readFrom` that it has survived. */
export async function createZnode({ connect }: Cluster, path: string, data: string): Promise<void> {
  expect(await zkd(['znode', 'create', path, data, '--connect', connect])).toMatchObject({ exitCode: 0, stdout: path });
}

/** Creates a persistent znode for a lock. Contenders create a container znode, which disappears once it is empty. */
export async function createLockPath({ connect }: Cluster, path: string): Promise<void> {
  await succeed(['znode', 'create', path, '--parents', '--connect', connect]);
}

/** Reads a znode from this particular member. */
export async function readFrom({ address }: Member, path: string): Promise<string> {
  const { exitCode, stdout, stderr } = await zkd(['znode', 'get', path, '--connect', address]);
  expect(exitCode, stderr).toBe(0);
  return stdout;
}

/** Runs `cluster status` and returns its document, healthy or not. The exit code must agree with the document. */
export async function status(name: string): Promise<StatusDocument> {
  const { exitCode, ...result } = await run(['cluster', 'status', name]);
  const document = result.document as StatusDocument;
  expect(exitCode).toBe(document.healthy ? 0 : 10);
  return document;
}

/**
 * Returns the document of `cluster status`, computed in this process if the members are reachable from it. Scenarios
 * poll the status often, and would otherwise spend most of their time starting the command.
 */
export async function fetchStatus(name: string): Promise<StatusDocument> {
  if (isZkdElsewhere()) return status(name);
  const engine = await openEngine();
  try {
    return withRenderedSuggestions(await readStatus(engine, name, queryServer), (all) => all.map(String));
  } finally {
    await engine.close();
  }
}

/** Returns the failure document of a failed run, and checks its shape. */
export function failureOf(result: ZkdResult): FailureDocument {
  const document = parseOnly(result) as { error: FailureDocument };
  expect(Object.keys(document)).toEqual(['error']);
  expect(Object.keys(document.error).sort()).toEqual(['code', 'details', 'exitCode', 'message', 'suggestions']);
  expect(result.exitCode).toBe(document.error.exitCode);
  return document.error;
}

export interface ExpectedFailure {
  readonly exitCode: number;
  readonly code: string;
  /** Texts or patterns that the message must contain, with and without `--json`. */
  readonly messageParts: readonly (string | RegExp)[];
}

/** Checks a failed run without `--json`: the error is on stderr, and stdout is empty. */
export function expectHumanFailure(
  result: ZkdResult,
  { exitCode, messageParts }: Pick<ExpectedFailure, 'exitCode' | 'messageParts'>,
): void {
  expect(result.exitCode, result.stderr).toBe(exitCode);
  expect(result.stdout).toBe('');
  expect(result.stderr).toMatch(/^Error: /m);
  for (const part of messageParts) expect(result.stderr).toMatch(asPattern(part));
}

/** Checks a failed run with `--json`: stdout has the expected failure document, and stderr its message. */
export function expectJsonFailure(
  result: ZkdResult,
  { exitCode, code, messageParts }: ExpectedFailure,
): FailureDocument {
  const failure = failureOf(result);
  expect(failure, result.stderr).toMatchObject({ exitCode, code });
  for (const part of messageParts) expect(failure.message).toMatch(asPattern(part));
  expect(result.stderr).toContain(failure.message.split('\n')[0]);
  return failure;
}

const asPattern = (part: string | RegExp): RegExp =>
  typeof part === 'string' ? new RegExp(part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')) : part;

/** Runs a command with and without `--json`, checks that both runs fail as expected, and returns the document. */
export async function expectFailure(
  args: readonly string[],
  expected: ExpectedFailure,
  options: ZkdOptions = {},
): Promise<FailureDocument> {
  expectHumanFailure(await zkd(args, options), expected);
  // The arguments after "--" belong to the child command.
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  return expectJsonFailure(await zkd(args.toSpliced(end, 0, '--json'), options), expected);
}

/** The ensembles of a test file. They are dumped to `test-results/` when a test fails, and removed after the file. */
export interface Ensembles {
  /** Returns a new ensemble name, which is cleaned up after the file. */
  name(): string;
  /**
   * Returns the ensemble that the files of one worker use in turn, with an empty tree. Most files do not test the
   * ensemble itself, and starting one takes longer than many of their tests. Members that an earlier file stopped,
   * killed or removed are repaired. With three members, the ensemble has a short tick, so it detects failures quickly.
   */
  share(size?: 1 | 3): Promise<{ readonly cluster: Cluster }>;
  /** Removes the ensembles created so far. With ZKD_KEEP_FAILED, those that existed when a test failed stay. */
  removeAll(): Promise<void>;
  /** Registers a cleanup that runs after the file, in reverse order of registration. Its errors are ignored. */
  defer(undo: () => Promise<unknown>): void;
  readonly engine: Engine;
}

export function useEnsembles(): Ensembles {
  const names: string[] = [];
  const shared: string[] = [];
  const undos: (() => Promise<unknown>)[] = [];
  const failedTests = new Set<string>();
  const kept = new Set<string>();
  let engine: Engine | undefined;
  const keepsFailed = (): boolean => process.env['ZKD_KEEP_FAILED'] !== undefined;
  const dumpIfFailed = async (test: Readonly<RunnerTestCase> | undefined): Promise<void> => {
    if (test?.result?.state !== 'fail' || failedTests.has(test.id)) return;
    failedTests.add(test.id);
    if (keepsFailed()) for (const name of names) kept.add(name);
    await dump(test.name, [...names, ...shared]);
  };
  const removeAll = async (): Promise<void> => {
    // A file's own afterEach hook runs before the one below.
    await dumpIfFailed(TestRunner.getCurrentTest());
    const removable = names.splice(0).filter((name) => !kept.has(name));
    await stopBackgroundAgents(removable);
    if (engine) for (const name of removable) await removeTestEnsemble(engine, name);
  };
  beforeAll(async () => {
    engine = await openEngine();
  });
  afterEach(({ task }) => dumpIfFailed(task));
  afterAll(async () => {
    const isKept = failedTests.size > 0 && keepsFailed();
    for (const undo of undos.reverse()) if (!isKept) await undo().catch(() => undefined);
    if (!isKept) await removeAll();
    await stopBackgroundAgents(shared);
    await engine?.close();
  });
  return {
    removeAll,
    name() {
      const name = testEnsembleName();
      names.push(name);
      return name;
    },
    async share(size = 1) {
      const name = sharedEnsembleName(size);
      shared.push(name);
      // The heap is not reduced, because servers keep the last 500 transactions in memory, and some are large.
      const settings = [
        ...WITHOUT_SYNC,
        ...SMALL_LOGS,
        ...WITH_QUOTAS,
        ...(size === 1 ? [] : ['--tick-time', '500ms']),
      ];
      const { cluster } = await up(
        name,
        '--image',
        IMAGE,
        '--size',
        String(size),
        '--client-port',
        'auto',
        ...settings,
      );
      await stopBackgroundAgents([name]);
      await clearTree(cluster.connect, await docker('exec', `zkd-${name}-1`, 'cat', '/conf/zkd-super'));
      return { cluster };
    },
    defer: (undo) => void undos.push(undo),
    get engine() {
      if (!engine) throw new Error('the engine is open in tests and hooks only');
      return engine;
    },
  };
}

/** Writes the containers, networks, volumes and member logs of the ensembles into a folder for the failed test. */
async function dump(test: string, names: readonly string[]): Promise<void> {
  const folder = new URL(`../../test-results/${test.replace(/[^\w.-]+/g, '-').slice(0, 100)}/`, import.meta.url);
  await mkdir(folder, { recursive: true });
  const dockerOutput = async (...args: string[]): Promise<string> =>
    (await execa('docker', args, { reject: false, all: true })).all;
  for (const name of names) {
    const label = `label=zkd.cluster=${name}`;
    const ps = await dockerOutput('ps', '--all', '--no-trunc', '--filter', label);
    const containers = (await listResources(name)).containers;
    const rest = await Promise.all([
      dockerOutput('network', 'ls', '--filter', label),
      dockerOutput('volume', 'ls', '--filter', label),
    ]);
    await writeFile(new URL(`${name}.txt`, folder), [ps, ...rest].join('\n\n'));
    for (const container of containers) {
      const log = await dockerOutput('logs', '--timestamps', '--tail', '2000', container);
      await writeFile(new URL(`${container}.log`, folder), log);
      await writeFile(new URL(`${container}.json`, folder), await dockerOutput('inspect', container));
    }
  }
}
