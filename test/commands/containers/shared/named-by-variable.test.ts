/** Every command finds the replicas that the agent would register, however they name their service. */
import { expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createReplicaWorld } from '../../../support/worlds/replica-world.js';

useFakeHostPorts();
useQuickTime({ maxJumpMs: 100 });

it.each([
  ['a variable', { env: { SERVICE_NAME: 'web' } }],
  ['the variable of a port', { env: { SERVICE_80_NAME: 'web' } }],
  ['the label of a port', { labels: { SERVICE_80_NAME: 'web' } }],
])('a crashed replica that names its service in %s is listed, shown, updated and started', async (_, naming) => {
  const world = await createReplicaWorld(1);
  const { engine } = world;
  const ports = [{ containerPort: 80, hostAddress: '127.0.0.1', hostPort: 8099 }];
  await engine.startContainer(
    await engine.createContainer({ name: 'extra', image: 'web:1', network: 'zkd-zk', ports, ...naming }),
  );
  const ignored = { labels: { 'zkd.service': 'web', 'zkd.port': '80' }, env: { SERVICE_IGNORE: '1' } };
  await engine.createContainer({ name: 'ignored', image: 'web:1', network: 'zkd-zk', ...ignored });
  const job = await engine.createContainer({
    name: 'job',
    image: 'web:1',
    network: 'zkd-zk',
    env: { SERVICE_NAME: 'web' },
  });
  await engine.startContainer(job);
  engine.exit(job, 1);
  await world.keepRegistered(2);
  engine.log('extra', 'disk full');
  engine.exit('extra', 1);
  await expect.poll(world.listUsable).toEqual(['web-1']);

  expect((await world.succeed('containers:ls web --all')).stdout).toContain('extra');
  expect((await world.succeed('containers:logs web')).stdout).toContain('disk full');
  await world.succeed('config:set app/color blue');
  await world.succeed('config:sync app --service web --path /app.env');
  expect(['extra', 'ignored'].map((name) => engine.container(name).files.get('/app.env') !== undefined)).toEqual([
    true,
    false,
  ]);
  await world.succeed('containers:restart web');
  expect(await world.listUsable()).toEqual(['extra', 'web-1']);
  expect(engine.container('job').state, 'a job without a port is no replica').toBe('exited');
});

it('a failed job with the variable and the port of a service is started again only by its own name', async () => {
  const world = await createReplicaWorld(1);
  const { engine } = world;
  const ports = [{ containerPort: 80, hostAddress: '127.0.0.1', hostPort: 8099 }];
  const settings = { image: 'web:1', network: 'zkd-zk', ports, env: { SERVICE_NAME: 'web' } };
  await engine.startContainer(await engine.createContainer({ name: 'job', command: ['migrate'], ...settings }));
  engine.exit('job', 1);
  await world.keepRegistered(1);

  const { stdout } = await world.succeed('containers:restart web --json');
  expect(JSON.parse(stdout)).toMatchObject({ containers: [{ name: 'web-1' }], skipped: [{ container: 'job' }] });
  expect(engine.container('job').state).toBe('exited');
  await world.succeed('containers:restart job');
  expect(engine.container('job').state).toBe('running');
});
