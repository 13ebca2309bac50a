/** What `containers run --wait` waits for, with a balancer and for workers. */
import { beforeEach, describe, expect, it } from 'vitest';
import { parseAcl } from '../../../src/zookeeper/index.js';
import { useFakeHostPorts, useRefusedConnections } from '../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { createTwoJobWorld, type TwoJobWorld } from '../../support/worlds/two-job-world.js';

useFakeHostPorts();
useRefusedConnections();
useQuickTime();

let world: TwoJobWorld;
let job: TwoJobWorld['a'];
beforeEach(async () => {
  world = await createTwoJobWorld();
  job = world.a;
});

describe('containers run --wait with a balancer', () => {
  const RUN = 'containers:run web:1 --service web --port 80 --replicas 2 --wait';
  beforeEach(async () => {
    await job.succeed('lb:up web');
    job.startAgent();
  });

  it('returns when the balancer has the new replicas', async () => {
    await job.succeed(RUN);
    expect(world.haproxy.servers(world.engine.container('zkd-lb-web'))).toHaveLength(2);
  });

  it("exits with 10 if a replica fails the balancer's check", async () => {
    world.haproxy.down.has = () => true;
    const { exitCode, stderr } = await job.run(`${RUN} --timeout 3s`);
    expect([exitCode, stderr]).toEqual([10, expect.stringContaining('fails the health check of balancer')]);
  });

  it("does not wait for another ensemble's balancer, or for a stopped one", async () => {
    await world.b.succeed('lb:up web');
    await world.engine.stopContainer('zkd-lb-web');
    await job.succeed(RUN);
    expect(world.haproxy.servers(world.engine.container('b-zkd-lb-web'))).toEqual([]);
  });
});

it("containers run --wait needs no access to the registry's id if the service has no balancer", async () => {
  job.znodes.put('/zkd/registry', { acl: parseAcl('world:anyone:c') });
  job.startAgent();
  await job.succeed('containers:run web:1 --service web --port 80 --wait');
});

describe('a service with --port none', () => {
  const RUN = 'containers:run web:1 --service worker --port none --replicas 2';

  it('is registered without an address, and can be awaited, rolled out and restarted', async () => {
    job.startAgent();
    await job.succeed(`${RUN} --wait`);
    const worker = { address: null, port: null, usable: true, problem: null };
    const { stdout } = await job.succeed('containers:ls --json');
    expect(JSON.parse(stdout)).toMatchObject({ containers: [worker, worker] });
    expect((await job.succeed('containers:ls')).stdout).not.toMatch(/null|NaN/);
    await job.succeed('containers:diff --explicit');
    await job.succeed('containers:wait worker --min-instances 2');
    await job.succeed('containers:rollout worker --image web:2');
    await job.succeed('containers:restart worker');
    expect(world.engine.container('worker-1').spec.labels).toHaveProperty(['zkd.port'], 'none');
  });

  it.each(['containers:resolve', 'lb:up'])('is refused by %s until the suggested rollout', async (command) => {
    job.startAgent();
    await job.succeed(`${RUN} --wait`);
    const { exitCode, stderr } = await job.run(`${command} worker`);
    expect([exitCode, stderr]).toEqual([12, expect.stringContaining('zkd containers rollout worker --port PORT')]);
    await job.succeed('containers:rollout worker --port 80');
    await job.succeed(`${command} worker`);
  });

  it('is refused by lb up before it is registered, but only in its own ensemble', async () => {
    await job.succeed(RUN);
    expect(await job.run('lb:up worker')).toMatchObject({ exitCode: 12 });
    await world.b.succeed('lb:up worker');
  });
});
