/** A service `web` of `containers run` beside a managed ensemble, for the commands that take a service's name. */
import { expect } from 'vitest';
import { FakeHaproxy } from '../../fakes/fake-haproxy.js';
import { FakeZooKeeper } from '../../fakes/fake-session.js';
import { runCommand, type RunOptions } from '../run-command.js';
import { createWorld } from './ensemble-world.js';
import { startAgent } from './registry-agent.js';

export type ReplicaWorld = Awaited<ReturnType<typeof createReplicaWorld>>;

/** Fake host ports have to be in use. `flags` go to `containers run`. */
export async function createReplicaWorld(replicas = 2, flags: readonly string[] = []) {
  const base = createWorld();
  const { engine } = base;
  const znodes = new FakeZooKeeper();
  const haproxy = new FakeHaproxy(engine);
  await base.up({ explicitSettings: { size: 1 } });
  for (const image of ['web:1', 'haproxy:2.6']) engine.addImage(image);

  /** Runs a line such as `containers:logs web`. */
  function run(line: string, options?: RunOptions) {
    const [id = '', ...argv] = line.split(' ');
    return runCommand(id, argv, { ...base, znodes }, options);
  }

  async function succeed(line: string, options?: RunOptions) {
    const result = await run(line, options);
    expect(result.exitCode, `${line}\n${result.stderr}`).toBe(0);
    return result;
  }

  /** Starts a container as `docker run` or compose would. */
  async function start(name: string, labels: Record<string, string> = { 'zkd.service': 'web', 'zkd.port': '80' }) {
    await engine.startContainer(await engine.createContainer({ name, image: 'web:1', network: 'zkd-zk', labels }));
  }

  const listUsable = async () => {
    const { stdout } = await run('containers:ls web --json');
    const { containers } = JSON.parse(stdout) as { containers: { usable: boolean; container: { name: string } }[] };
    return containers.flatMap(({ usable, container }) => (usable ? container.name : [])).sort();
  };

  async function keepRegistered(count = replicas): Promise<void> {
    startAgent({ engine, znodes }, { cluster: 'zk' });
    await succeed(`containers:wait web --min-instances ${count}`);
  }

  await succeed([`containers:run web:1 --service web --port 80 --replicas ${replicas}`, ...flags].join(' '));
  return { engine, znodes, haproxy, run, succeed, start, listUsable, keepRegistered };
}
