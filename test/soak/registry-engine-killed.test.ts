/** Kills the engine under an agent, its ensemble and its containers. Some containers do not start again. */
import { createInterface } from 'node:readline';
import { expect, it } from 'vitest';
import type { Registration } from '../../src/services/registry/index.js';
import { retryUntil } from '../../src/runtime/async/retry-until.js';
import { httpServerImage } from '../support/http-server.js';
import { usePrivateEngine } from '../support/machines/private-engine.js';
import { docker, IMAGE, run, succeed, up, useEnsembles } from '../support/scenario.js';
import { resultOf, startZkd } from '../support/zkd.js';

const engine = usePrivateEngine();
const ensembles = useEnsembles();

it('the registry becomes correct again by itself after the engine was killed', async () => {
  const name = ensembles.name();
  await up(name, '--image', IMAGE, '--heap', '64m', '--size', '1');
  const image = await httpServerImage();
  const serve = (container: string, ...flags: string[]): Promise<string> =>
    docker(
      'run',
      '--detach',
      '--name',
      container,
      '--network',
      `zkd-${name}`,
      '--label',
      'zkd.service=web',
      ...flags,
      image,
    );
  await serve('stays', '--restart', 'always');
  await serve('dies');
  const agent = startZkd(['containers', 'agent', '--explicit', '--json', '--cluster', name]);
  const events: string[] = [];
  createInterface({ input: agent.stdout }).on('line', (line) =>
    events.push((JSON.parse(line) as { event: string }).event),
  );

  const registered = async (): Promise<string[]> => {
    // The list is empty while the ensemble is unavailable.
    const { document } = await run(['containers', 'ls', '--cluster', name]);
    const { containers = [] } = document as { readonly containers?: readonly Registration[] };
    return containers
      .map(({ container, usable }) => `${container?.name ?? '-'}${usable ? '' : ' (not usable)'}`)
      .sort();
  };
  // Poll slowly, because each poll starts a process that competes with the private engine.
  const shows = (...expected: string[]) =>
    expect.poll(registered, { timeout: 60_000, interval: 1000 }).toEqual(expected);

  await shows('dies', 'stays');
  await engine.kill();
  await retryUntil(async () => (events.includes('engine') ? true : undefined), { timeoutMs: 20_000, intervalMs: 50 });
  // Without live-restore, the engine stops the surviving containers, restarts them by their policy, and assigns new
  // addresses.
  await engine.start();
  await up(name);
  await shows('stays');
  await serve('comes');
  await shows('comes', 'stays');
  expect(await succeed(['containers', 'diff', '--explicit', '--cluster', name])).toEqual({ drift: [] });
  agent.kill('SIGTERM');
  expect(resultOf(await agent).exitCode).toBe(143);
  expect(events.filter((event) => event === 'engine')).toHaveLength(2);
});
