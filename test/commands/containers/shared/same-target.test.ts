/** Every way to name one ZooKeeper selects the same containers, although another ensemble has the same service. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createReplicaWorld } from '../../../support/worlds/replica-world.js';

useFakeHostPorts();

const ADDRESS = '127.0.0.1:2181';

async function createTwoOwners() {
  const world = await createReplicaWorld(1);
  const folder = await mkdtemp(join(tmpdir(), 'zkd-remotes-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const run = (line: string, env = {}) => world.run(line, { env: { XDG_CONFIG_HOME: folder, ...env } });
  await world.keepRegistered();
  await world.succeed('cluster:up other --size 1 --client-port 2281');
  // This container sorts before web-1.
  await world.succeed('containers:run web:1 --service web --name a-other --port 80 --cluster other');
  await run(`remote:add local --connect ${ADDRESS}`);
  const started: string[] = [];
  world.engine.onAttach = ({ name }) => {
    started.push(name);
    return () => 0;
  };
  return { ...world, run, started };
}

const DIRECT = ['--cluster zk', `--connect ${ADDRESS}`, '--cluster local', `--connect ${ADDRESS} --exec-via env`];

describe.each([...DIRECT, '--connect proxy:2181'])('with %s', (target) => {
  it("exec and restart skip the other ensemble's container", async () => {
    const { run, started } = await createTwoOwners();
    await run(`containers:exec web ${target} -- true`);
    expect(started).toEqual(['web-1']);
    const { stdout } = await run(`containers:restart web ${target} --dry-run --json`);
    expect(JSON.parse(stdout)).toMatchObject({ containers: [{ name: 'web-1' }] });
  });
});

it.each(DIRECT)('with %s, exec finds the service while the ensemble is stopped', async (target) => {
  const { run, succeed, znodes, started } = await createTwoOwners();
  await succeed('cluster:stop zk');
  znodes.unreachable = 'No server responds';
  await run(`containers:exec web ${target} -- true`);
  expect(started).toEqual(['web-1']);
});

it.each([
  ['other', 2],
  ['gone', 3],
])("exec runs nothing at a stopped ensemble's address if ZKD_CLUSTER is %s", async (cluster, exitCode) => {
  const world = await createTwoOwners();
  await world.succeed('cluster:stop zk');
  world.znodes.unreachable = 'No server responds';
  const result = await world.run('containers:exec web -- true', { ZKD_CONNECT: ADDRESS, ZKD_CLUSTER: cluster });
  expect([result.exitCode, world.started]).toEqual([exitCode, []]);
});
