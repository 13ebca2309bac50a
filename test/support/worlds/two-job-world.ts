/** Two managed ensembles, `a` and `b`, on one engine. Each has its own znodes. */
import { expect } from 'vitest';
import type { Engine } from '../../../src/engine/index.js';
import { FakeHaproxy } from '../../fakes/fake-haproxy.js';
import { FakeZooKeeper } from '../../fakes/fake-session.js';
import { interceptEngine } from '../../fakes/intercepted-engine.js';
import { runCommand } from '../run-command.js';
import { createWorld } from './ensemble-world.js';
import { startAgent } from './registry-agent.js';

export type TwoJobWorld = Awaited<ReturnType<typeof createTwoJobWorld>>;

/** Fake host ports have to be in use. */
export async function createTwoJobWorld() {
  const base = createWorld();
  const { engine } = base;
  const haproxy = new FakeHaproxy(engine);
  for (const image of ['web:1', 'web:2', 'haproxy:2.6']) engine.addImage(image, { files: { '/tmp/.keep': '' } });

  async function createJob(cluster: string) {
    const znodes = new FakeZooKeeper();
    await base.up({ name: cluster, explicitSettings: { size: 1, clientPort: 'auto' } });

    /** Runs a line such as `containers:logs web`. */
    function run(line: string, through: Engine = engine, env: Record<string, string> = { ZKD_CLUSTER: cluster }) {
      const [id = '', ...argv] = line.split(' ');
      return runCommand(id, argv, { ...base, engine: through, znodes }, { env });
    }

    async function succeed(line: string, through?: Engine) {
      const result = await run(line, through);
      expect(result.exitCode, `${line}\n${result.stderr}`).toBe(0);
      return result;
    }

    return {
      znodes,
      ports: { ...base, znodes },
      run,
      succeed,
      startAgent: () => startAgent({ engine, znodes }, { cluster }),
    };
  }

  /** Returns an engine that waits for `action` before the first call of this method. */
  function before(name: keyof Engine, action: () => unknown): Engine {
    let isDue = true;
    return interceptEngine(engine, async ({ method }) => {
      if (method !== name || !isDue) return;
      isDue = false;
      await action();
    });
  }

  /** Lists the sorted names of all containers except the members. */
  async function listNames(): Promise<string[]> {
    const containers = await engine.listContainers({});
    return containers.flatMap(({ name, labels }) => ('zkd.member' in labels ? [] : name)).sort();
  }

  return { engine, haproxy, a: await createJob('a'), b: await createJob('b'), before, listNames };
}
