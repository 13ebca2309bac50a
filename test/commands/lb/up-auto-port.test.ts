/** `lb up --publish auto`, and the template that prints the port. */
import { beforeEach, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createBalancerWorld, type BalancerWorld } from '../../support/worlds/balancer-world.js';

const hostPorts = useFakeHostPorts();

let world: BalancerWorld;
beforeEach(async () => {
  world = await createBalancerWorld();
  await world.serve('web', 'web-1');
});

/** Runs `lb up`, and returns the port that it prints. */
async function publish(service = 'web', ...flags: string[]): Promise<number> {
  const argv = [service, '--publish', 'auto', '--format', '{{.publish}}', ...flags];
  const { exitCode, stdout, stderr } = await world.run('up', argv);
  expect([exitCode, stdout], stderr).toEqual([0, expect.stringMatching(/^127\.0\.0\.1:\d+\n$/)]);
  return Number(stdout.split(':')[1]);
}

it('publishes the port that it prints, and keeps the port and the container on the next run', async () => {
  const port = await publish();
  const { id, spec } = world.container();
  expect(spec.ports).toEqual([{ containerPort: 8080, hostAddress: '127.0.0.1', hostPort: port }]);
  hostPorts.add(port);
  expect(await publish()).toBe(port);
  expect(world.container().id).toBe(id);
});

it('keeps a port that was passed earlier, also on another address', async () => {
  await world.run('up', ['web', '--publish', '8080']);
  const { document } = await world.json('up', ['web', '--publish', '0.0.0.0:auto']);
  expect(document).toHaveProperty('balancer.publish', '0.0.0.0:8080');
});

it.each([
  ['a program of this machine', (port: number) => hostPorts.add(port)],
  ['something that only the engine notices', (port: number) => world.engine.occupyPort(port)],
])('avoids a port that is used by %s', async (_, occupy) => {
  const port = await publish();
  await world.run('rm', ['web', '--force']);
  occupy(port);
  expect(await publish()).not.toBe(port);
});

it('avoids the port of a stopped balancer', async () => {
  const port = await publish('web', '--name', 'stopped');
  await world.engine.stopContainer('stopped');
  expect(await publish()).not.toBe(port);
});

it('moves a stopped balancer whose port has been taken', async () => {
  const port = await publish();
  await world.engine.stopContainer('zkd-lb-web');
  world.engine.occupyPort(port);
  expect(await publish()).not.toBe(port);
  expect(world.container().state).toBe('running');
});

it('has the fields of lb ls, and rejects another one before it changes anything', async () => {
  expect(await world.run('up', ['web', '--format', '{{.url}}'])).toMatchObject({ exitCode: 2 });
  expect(await world.engine.findContainer('zkd-lb-web')).toBeUndefined();
  const template = ['--format', '{{.Name}} {{.up}}/{{.total}}'];
  expect(await world.run('up', ['web', ...template])).toMatchObject({ stdout: 'zkd-lb-web 1/1\n' });
  expect(await world.run('ls', template)).toMatchObject({ stdout: 'zkd-lb-web 1/1\n' });
});

it('prints no address in a dry run', async () => {
  const argv = ['web', '--publish', 'auto', '--format', '{{.publish}}', '--dry-run'];
  expect(await world.run('up', argv)).toMatchObject({ exitCode: 0, stdout: '' });
  expect(await world.engine.findContainer('zkd-lb-web')).toBeUndefined();
});
