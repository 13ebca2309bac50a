/** Scenarios in which `up` is killed or races with another `up`, and the checks of the resulting ensemble. */
import { createHash } from 'node:crypto';
import { expect } from 'vitest';
import { openCountingEngine, type EngineCall } from '../machines/counting-engine.js';
import type { PrivateEngine } from '../machines/private-engine.js';
import {
  listResources,
  docker,
  expectJsonFailure,
  IMAGE,
  fetchStatus,
  succeed,
  up,
  ensembleResources,
} from '../scenario.js';
import { resultOf, startZkd, zkd, type ZkdResult } from '../zkd.js';

/** The flags for three small members of the default image. It is never pulled, so a locally built image is used. */
export const UP = '--size 3 --client-port auto --pull never --heap 64m --tick-time 500ms --timeout 120s'.split(' ');

/** Returns a predicate that is true for the n-th successful call that matches the pattern. */
export const nth = (number: number, pattern: RegExp): ((call: EngineCall) => boolean) => {
  let seen = 0;
  return ({ what, status }) => status < 300 && pattern.test(what) && (seen += 1) === number;
};

/**
 * Runs `up`, by default for a new ensemble, and kills it with SIGKILL when the engine has completed a call that
 * satisfies the predicate, before zkd gets the response. Returns that call, or undefined if `up` finished first.
 */
export async function killUp(
  name: string,
  isTargetCall: (call: EngineCall) => boolean,
  args: readonly string[] = UP,
): Promise<EngineCall | undefined> {
  const engine = await openCountingEngine();
  try {
    const child = startZkd(['cluster', 'up', name, ...args], { env: { DOCKER_HOST: engine.url } });
    let point: EngineCall | undefined;
    engine.onResponse = async (call) => {
      if (!point && isTargetCall(call)) {
        point = call;
        child.kill('SIGKILL');
      }
      // Concurrent calls get no response either.
      if (point) await child;
    };
    const { exitCode, stderr } = resultOf(await child);
    expect(exitCode, stderr).toBe(point ? 137 : 0);
    return point;
  } finally {
    await engine.close();
  }
}

/**
 * Checks that another `up` completes the ensemble: it is healthy, and has three containers, one network, nine volumes,
 * one id and one credential. Then removes it.
 */
export async function expectUpCompletes(name: string): Promise<void> {
  const { cluster } = await up(name, ...UP);
  expect(cluster.leader).not.toBeNull();
  await expectCompleteEnsemble(name);
  await succeed(['cluster', 'down', name, '--volumes']);
}

/**
 * Kills a change of the heap after the engine call that satisfies the predicate, and checks that the same command
 * finishes the change.
 */
export async function expectRollResumes(name: string, isTargetCall: (call: EngineCall) => boolean): Promise<void> {
  await up(name, '--client-port', 'auto', '--image', IMAGE, '--heap', '64m', '--tick-time', '500ms');
  expect(await killUp(name, isTargetCall, ['--heap', '80m', '--timeout', '120s'])).toBeDefined();
  await up(name, '--heap', '80m');
  expect(await fetchStatus(name)).toMatchObject({ healthy: true });
  const { containers, networks, volumes } = ensembleResources(name, 3);
  const memory = await docker('inspect', '--format', '{{.HostConfig.Memory}}', ...containers);
  expect(memory.split('\n')).toEqual(Array(3).fill(String((80 + 256) * 1024 ** 2)));
  expect(await listResources(name)).toEqual({
    containers,
    networks,
    volumes: [...volumes, `zkd-${name}-settings-2`].sort(),
  });
}

/** The fields of `docker inspect` that are checked, for containers, volumes and networks. */
interface Inspected {
  readonly Config?: { readonly Labels: Readonly<Record<string, string>> };
  readonly Labels?: Readonly<Record<string, string>>;
  readonly HostConfig?: { readonly RestartPolicy: { readonly Name: string } };
}

/** Checks that the ensemble is healthy, and contains no parts of a second one. */
export async function expectCompleteEnsemble(name: string): Promise<void> {
  expect(await fetchStatus(name)).toMatchObject({ healthy: true, causes: [] });
  const belongings = await listResources(name);
  expect(belongings).toEqual(ensembleResources(name, 3));
  const networksOfName = await docker('network', 'ls', '--filter', `name=^zkd-${name}$`, '--format', '{{.ID}}');
  expect(networksOfName.split('\n')).toHaveLength(1);
  const all = [...belongings.containers, ...belongings.volumes, ...belongings.networks];
  const seen = JSON.parse(await docker('inspect', ...all)) as Inspected[];
  const ids = seen.map(({ Config: config, Labels: labels }) => (config?.Labels ?? labels)?.['zkd.ensemble']);
  expect(ids).toEqual(Array(13).fill(expect.stringMatching(/^[0-9a-f]{16}$/)));
  expect(new Set(ids).size).toBe(1);
  const policies = seen.slice(0, 3).map(({ HostConfig: host }) => host?.RestartPolicy.Name);
  expect(policies).toEqual(Array(3).fill('unless-stopped'));
  const digests = await Promise.all(
    belongings.containers.map(async (container) => {
      const [credential = '', ...zooCfg] = (
        await docker('exec', container, 'sh', '-c', 'cat /conf/zkd-super; echo; cat /conf/zoo.cfg')
      ).split('\n');
      const digest = createHash('sha1').update(credential.trim()).digest('base64');
      // The properties format escapes some characters of the digest.
      expect(zooCfg.join('\n').replaceAll('\\', '')).toContain(`superDigest=super:${digest}`);
      return digest;
    }),
  );
  expect(new Set(digests).size).toBe(1);
}

/**
 * Stalls an `up` at the engine call that satisfies the predicate until a second `up` has finished, and checks that they
 * create one ensemble. Returns that call, or undefined if the first `up` never made it.
 */
export async function expectStalledUpCreatesOneEnsemble(
  name: string,
  isTargetCall: (call: EngineCall) => boolean,
): Promise<EngineCall | undefined> {
  const engine = await openCountingEngine();
  try {
    let point: EngineCall | undefined;
    let quick: Promise<ZkdResult> | undefined;
    engine.onResponse = async (call) => {
      if (!point && isTargetCall(call)) {
        point = call;
        quick = zkd(['cluster', 'up', name, ...UP]);
      }
      await quick;
    };
    const slow = await zkd(['cluster', 'up', name, ...UP], { env: { DOCKER_HOST: engine.url } });
    await expectOneEnsemble(name, quick ? [slow, await quick] : [slow]);
    return point;
  } finally {
    await engine.close();
  }
}

/** Checks that two concurrent `up` commands create one ensemble. Each exits with 0 or 4, and at least one with 0. */
export async function expectConcurrentUpsCreateOneEnsemble(name: string): Promise<void> {
  const both = await Promise.all([1, 2].map(() => zkd(['cluster', 'up', name, ...UP, '--image', IMAGE])));
  await expectOneEnsemble(name, both);
}

async function expectOneEnsemble(name: string, both: readonly ZkdResult[]): Promise<void> {
  const output = both
    .map(({ exitCode, stdout, stderr }) => `exit ${exitCode}\n${stdout}\n${stderr}`)
    .join('\n=== the other\n');
  expect(
    both.every(({ exitCode }) => exitCode === 0 || exitCode === 4),
    output,
  ).toBe(true);
  expect(
    both.some(({ exitCode }) => exitCode === 0),
    output,
  ).toBe(true);
  await expectCompleteEnsemble(name);
  await succeed(['cluster', 'down', name, '--volumes']);
}

/**
 * Runs `up`, by default for a new ensemble, and kills the engine when it has completed a call that satisfies the
 * predicate, before zkd gets the response. Expects exit code 5, and then restarts the engine.
 */
export async function upUntilEngineDies(
  engine: PrivateEngine,
  name: string,
  isTargetCall: (call: EngineCall) => boolean,
  args: readonly string[] = UP,
): Promise<void> {
  const proxy = await openCountingEngine(engine.socket);
  try {
    let point: EngineCall | undefined;
    let killed: Promise<void> | undefined;
    proxy.onResponse = async (call) => {
      if (!point && isTargetCall(call)) {
        point = call;
        killed = engine.kill().then(() => proxy.close());
      }
      await killed;
    };
    const result = resultOf(
      await startZkd(['cluster', 'up', name, ...args, '--image', IMAGE, '--json'], { env: { DOCKER_HOST: proxy.url } }),
    );
    expect(point, result.stderr).toBeDefined();
    const messageParts = ['Cannot reach the container engine', proxy.socketPath];
    const failure = expectJsonFailure(result, { exitCode: 5, code: 'engine-unavailable', messageParts });
    expect(failure.details).toMatchObject({ reason: 'unreachable' });
  } finally {
    await proxy.close().catch(() => undefined);
  }
  await engine.start();
  await freePorts(engine, name, args);
}

/**
 * Restarts the engine once more if a port is still taken. If Docker 20.10 dies while it publishes a port, it may hold
 * that port after its next start, and releases it only at the start after that.
 */
async function freePorts(engine: PrivateEngine, name: string, args: readonly string[]): Promise<void> {
  const result = await zkd(['cluster', 'up', name, ...args, '--json']);
  if (result.exitCode === 0) return;
  const failure = expectJsonFailure(result, {
    exitCode: 4,
    code: 'conflict',
    messageParts: [
      /Port 127\.0\.0\.1:\d+ is taken by process \d+ \(docker-proxy\), probably left over from a container that no longer exists/,
    ],
  });
  expect(failure.suggestions).toEqual(['sudo systemctl restart docker']);
  await engine.kill();
  await engine.start();
}
