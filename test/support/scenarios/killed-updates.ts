/** Kills a rollout, a restart or a delivery of two replicas behind a balancer, and then runs one of the three. */
import { expect } from 'vitest';
import { waitUntil } from '../../../src/runtime/async/retry-until.js';
import { KILLED, withFlags, type ServiceEnvironment } from './service-drill.js';

export const UPDATES = ['rollout', 'restart', 'sync'] as const;
type Update = (typeof UPDATES)[number];

const FILE = '/tmp/shop/shop.env';

/** Deploys the service, and returns the function that plays one pair of commands on it. */
export async function deployForKills(environment: ServiceEnvironment) {
  const { cluster, service, args } = environment;
  // The next command waits until the session of the killed one has expired.
  const target = ['--cluster', cluster, '--session-timeout', '4s'];
  const run = (command: readonly string[], killAfter?: number) =>
    environment.zkd(withFlags(command, target), killAfter);
  const succeed = async (command: readonly string[]) => {
    const { exitCode, stderr } = await run(command);
    expect(exitCode, `${command.join(' ')}\n${stderr}`).toBe(0);
  };
  let version = 0;
  const prepare = async (update: Update): Promise<string[]> => {
    version += 1;
    if (update === 'restart') return ['containers', 'restart', service];
    if (update === 'rollout') return ['containers', 'rollout', service, '--env', `VERSION=v${version}`];
    await succeed(['config', 'set', 'shop/color', `color${version}`]);
    return ['config', 'sync', 'shop', '--service', service, '--path', FILE, '--restart'];
  };

  const up = await environment.zkd([
    'cluster',
    'up',
    cluster,
    '--size',
    '1',
    '--client-port',
    'auto',
    ...args.ensemble,
  ]);
  expect(up.exitCode, up.stderr).toBe(0);
  await environment.startAgent(['containers', 'agent', '--explicit', '--cluster', cluster]);
  const replicas = ['--service', service, '--replicas', '2', '--port', '8000', '--wait'];
  await succeed(['containers', 'run', ...replicas, ...args.replicas]);
  await succeed(['lb', 'up', service, '--check-path', '/', ...args.balancer]);
  for (const number of [1, 2]) await succeed(['containers', 'undrain', `${service}-${number}`]);
  const traffic = environment.startTraffic();
  const isComplete = async () => (await traffic.sample()).length === 2;

  /** Returns false if the first command makes fewer than `killAfter` changes on the engine. */
  return async (killed: Update, killAfter: number, next: Update): Promise<boolean> => {
    const first = await run(await prepare(killed), killAfter);
    if (first.exitCode === 0) return false;
    const title = `${next} after a ${killed} that was killed after change ${killAfter}`;
    expect(first.exitCode, `${title}\n${first.stderr}`).toBe(KILLED);
    const { exitCode, stderr } = await run(await prepare(next));
    // Only a rollout finishes a rollout. A delivery has to say that the old container keeps its file.
    const isBlocked = killed === 'rollout' && next !== 'rollout';
    expect(isBlocked ? [0, 12, ...(next === 'sync' ? [9] : [])] : [0], `${title}\n${stderr}`).toContain(exitCode);
    if (isBlocked) await succeed(['containers', 'rollout', service]);
    expect(await waitUntil(isComplete, { timeoutMs: 20_000, intervalMs: 200 }), `${title}: both serve`).toBe(true);
    expect(await traffic.takeFailures(), `${title}\n${stderr}`).toEqual([]);
    return true;
  };
}
