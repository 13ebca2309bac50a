/** Starts servers with plain `docker run`, as tutorials do, and reads the doctor's findings about them. */
import { expect } from 'vitest';
import type { CheckResult } from '../../../src/operations/doctor/index.js';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { freePort } from '../free-port.js';
import { docker, IMAGE, succeed, type Ensembles } from '../scenario.js';
import { zkd, type ZkdOptions } from '../zkd.js';

export interface PlainServers {
  readonly containers: readonly string[];
  readonly addresses: readonly string[];
  readonly connect: string;
  open(sessionTimeoutMs?: number): Promise<ZooKeeperSession>;
}

/** Starts the servers, and waits until they are ready. `options` are passed to `docker run`. */
export async function runPlainServers(
  ensembles: Pick<Ensembles, 'name' | 'defer'>,
  count: number,
  ...options: string[]
): Promise<PlainServers> {
  const network = `${ensembles.name()}-plain`;
  const containers = Array.from({ length: count }, (_, index) => `${network}-${index + 1}`);
  const addresses: string[] = [];
  await docker('network', 'create', network);
  ensembles.defer(async () => {
    await docker('rm', '--force', '--volumes', ...containers);
    await docker('network', 'rm', network);
  });
  for (const [index, name] of containers.entries()) {
    const address = `127.0.0.1:${await freePort()}`;
    const lines = containers.map(
      (other, at) => `server.${at + 1}=${other === name ? '0.0.0.0' : other}:2888:3888;2181`,
    );
    const member = ['--env', `ZOO_MY_ID=${index + 1}`, '--env', `ZOO_SERVERS=${lines.join(' ')}`];
    await docker(
      'run',
      '--detach',
      '--name',
      name,
      '--network',
      network,
      '--publish',
      `${address}:2181`,
      ...member,
      ...options,
      IMAGE,
    );
    addresses.push(address);
  }
  const connect = addresses.join();
  await succeed(['cluster', 'wait', '--connect', connect, '--timeout', '100s']);
  const open = async (sessionTimeoutMs = 30_000): Promise<ZooKeeperSession> => {
    const session = await openSession({
      servers: parseConnectString(connect).servers,
      sessionTimeoutMs,
      timeoutMs: 30_000,
    });
    ensembles.defer(() => session.close());
    return session;
  };
  return { containers, addresses, connect, open };
}

/** Runs the doctor, and returns the status, message and fixes of each check as one string, by check id. */
export async function readDoctorFindings(
  args: readonly string[],
  options?: ZkdOptions,
): Promise<Record<string, string>> {
  const { stdout, stderr, exitCode } = await zkd(['doctor', ...args, '--json'], options);
  const { checks } = JSON.parse(stdout) as { checks?: CheckResult[] };
  expect(exitCode, stdout + stderr).toBe(checks?.some(({ status }) => status === 'fail') ? 10 : 0);
  return Object.fromEntries(
    (checks ?? []).map(({ id, status, message, cures }) => [id, `${status}: ${[message, ...cures].join(' | ')}`]),
  );
}

export const objectMatching = (patterns: Readonly<Record<string, RegExp>>): object =>
  Object.fromEntries(Object.entries(patterns).map(([id, pattern]) => [id, expect.stringMatching(pattern) as string]));
