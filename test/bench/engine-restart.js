// Measures how soon a container has its record again after a restart of the engine. The engine is a private one. It
// also runs the only ZooKeeper server, so the time includes the rest of that server's start.
import { on } from 'node:events';
import { createInterface } from 'node:readline';
import { loadTypeScript } from '../support/machines/load-typescript.js';
import { compare } from './measure.js';

const GOAL_MS = 5000;
const IMAGE = 'zkd/zookeeper:3.9';

/** Returns the benchmark of an engine's restart. benches.js describes the parameter. */
export function engineRestartBenches({ rounds, zkdScript }) {
  return {
    async 'engine-restart'() {
      const { NamespacedEngine, diskWithImage, newFolder } = await loadTypeScript('private-engine');
      const engine = new NamespacedEngine(await newFolder(), true);
      try {
        await engine.takeDisk(await diskWithImage());
        await engine.start();
        return await measureRestarts(engine, zkdScript, rounds(5));
      } finally {
        await engine.destroy();
      }
    },
  };
}

async function measureRestarts(engine, zkdScript, rounds) {
  const env = { DOCKER_HOST: `unix://${engine.socket}`, ZKD_CLUSTER: 'zk', ZKD_CONNECT: '' };
  const zkd = (line, options) => engine.inside([process.execPath, zkdScript, ...line.split(' ')], { env, ...options });
  await zkd(`cluster up --size 1 --image ${IMAGE}`);
  await zkd(`containers run --service web --port 80 --no-agent ${IMAGE} -- sleep 3600`);
  await engine.inside(['docker', 'update', '--restart', 'always', 'web-1'], { env });
  const agent = zkd('containers agent --explicit --json', { reject: false });
  const lines = on(createInterface({ input: agent.stdout }), 'line', { close: ['close'] });
  const waitForEntry = async (event) => {
    for (;;) {
      const { value, done } = await lines.next();
      if (done) throw new Error(`The agent has exited: ${(await agent).stderr}`);
      if (JSON.parse(value[0]).event === event) return;
    }
  };
  await waitForEntry('registered');
  return compare({
    name: "the engine's return to record",
    baseline: 'the goal',
    goal: 1,
    rounds,
    measureBaseline: () => GOAL_MS,
    async measureSubject() {
      // If ZooKeeper stopped first, the old record would survive. The restart policy starts the container again.
      await engine.inside(['docker', 'stop', '-t', '0', 'web-1'], { env });
      await waitForEntry('deregistered');
      await engine.stop();
      await engine.start();
      const returnedAt = performance.now();
      await waitForEntry('registered');
      return performance.now() - returnedAt;
    },
  });
}
