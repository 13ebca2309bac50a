/** Commands report data that a newer zkd has stored, and leave it unchanged. */
import { beforeEach, describe, expect, it } from 'vitest';
import { createBalancerWorld, type BalancerWorld } from '../support/worlds/balancer-world.js';
import { createWorld } from '../support/worlds/ensemble-world.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { runCommand, runJson } from '../support/run-command.js';
import { CONNECT } from '../support/worlds/znode-world.js';

useFakeHostPorts();

const MESSAGE = 'was written by a newer zkd; upgrade zkd to use it';

describe('a balancer of a newer zkd', () => {
  let world: BalancerWorld;
  beforeEach(async () => {
    world = await createBalancerWorld();
    const labels = { 'zkd.schema': '3', 'zkd.role': 'balancer' };
    await world.engine.createContainer({ name: 'zkd-lb-web', image: 'haproxy:2.6', labels });
  });

  it.each([
    ['up', ['web']],
    ['rm', ['zkd-lb-web', '--force']],
    ['sync', ['zkd-lb-web']],
  ])('is rejected by lb %s, and left unchanged', async (id, argv) => {
    const { id: container } = world.container();
    const { exitCode, document } = await world.json(id, argv);
    expect(exitCode).toBe(12);
    expect(document['error']).toMatchObject({
      message: `Balancer "zkd-lb-web" ${MESSAGE}`,
      details: { version: '3', known: '2' },
    });
    expect(world.container().id).toBe(container);
  });

  it('is reported by lb ls, which still lists the others', async () => {
    await world.serve('api', 'api-1');
    await world.run('up', ['api']);
    const { stdout, stderr, exitCode } = await world.run('ls', ['--output', 'name']);
    expect({ stdout, exitCode }).toEqual({ stdout: 'zkd-lb-api\n', exitCode: 0 });
    expect(stderr).toContain(`Balancer "zkd-lb-web" ${MESSAGE}`);
  });
});

describe('a balancer that is replaced', () => {
  it('keeps settings and labels of a newer zkd', async () => {
    const world = await createBalancerWorld();
    await world.serve('web', 'web-1');
    await world.run('up', ['web']);
    const labels = world.container().spec.labels as Record<string, string>;
    const creation = { ...(JSON.parse(labels['zkd.balancer'] ?? '') as object), tls: true };
    Object.assign(labels, { 'zkd.balancer': JSON.stringify(creation), 'zkd.team': 'a' });
    const { document } = await world.json('up', ['web', '--publish', '8080']);
    expect(document['plan']).toContain('replace container zkd-lb-web (publish)');
    expect(world.container().spec.labels).toMatchObject({ 'zkd.team': 'a' });
    expect(JSON.parse(world.container().spec.labels?.['zkd.balancer'] ?? '')).toMatchObject({
      tls: true,
      publish: { port: 8080 },
    });
  });
});

describe('records of a newer zkd', () => {
  it('are reported by config status, which shows the other targets and exits with 9', async () => {
    const world = await createBalancerWorld();
    world.znodes.put('/zkd/config/targets/web-1:%2Fapp.env@E', { data: '{"version":4}' });
    const options = { env: { ZKD_CONNECT: CONNECT } };
    const { exitCode, stderr } = await runCommand(
      'config:status',
      [],
      { ...world, zooKeeper: createWorld().zooKeeper },
      options,
    );
    expect(exitCode).toBe(9);
    expect(stderr).toContain(`The record of target "web-1:/app.env" ${MESSAGE}`);
  });

  it('are reported by containers ls, and their instances stay in use', async () => {
    const world = await createBalancerWorld();
    await world.serve('web', 'web-1');
    const path = '/docker/web/web-1';
    const record = JSON.parse(world.znodes.text(path) ?? '') as { readonly zkd: object };
    world.znodes.put(path, { data: JSON.stringify({ ...record, zkd: { ...record.zkd, version: 3 } }) });
    const options = { env: { ZKD_CONNECT: CONNECT } };
    const outside = { ...world, zooKeeper: createWorld().zooKeeper };
    const { exitCode, stderr } = await runCommand('containers:ls', [], outside, options);
    expect(exitCode).toBe(0);
    expect(stderr).toContain(`Field "zkd" of "${path}" ${MESSAGE}`);
    expect((await runJson('containers:resolve', ['web'], outside, options)).document).toMatchObject({
      service: 'web',
      id: 'web-1',
      port: 80,
    });
  });
});

describe('a container of a newer containers run', () => {
  it('is rejected without a suggestion to remove it', async () => {
    const world = createWorld();
    world.engine.addImage('web:1');
    await world.up({ explicitSettings: { size: 1 } });
    const argv = ['--service', 'web', '--port', '80', 'web:1'];
    expect((await runJson('containers:run', argv, world)).exitCode).toBe(0);
    const labels = world.engine.container('web-1').spec.labels as Record<string, string>;
    labels['zkd.run'] = JSON.stringify({ ...(JSON.parse(labels['zkd.run'] ?? '') as object), '--gpus': 'abc' });
    const { exitCode, document } = await runJson('containers:run', argv, world);
    expect(exitCode).toBe(12);
    expect(document['error']).toMatchObject({
      message: `Label zkd.run of container "web-1" ${MESSAGE}`,
      details: { unknown: ['--gpus'] },
    });
    expect(JSON.stringify(document)).not.toContain('docker rm');
  });
});
