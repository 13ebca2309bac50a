/** Dry runs, rejections and rollbacks of the commands that change load balancers. */
import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../../src/errors.js';
import { createBalancerWorld, type BalancerWorld } from '../../../support/worlds/balancer-world.js';
import { recordMutations } from '../../../support/worlds/registry-world.js';
import { CONNECT } from '../../../support/worlds/znode-world.js';

let world: BalancerWorld;
beforeEach(async () => {
  world = await createBalancerWorld();
  await world.serve('web', 'web-1');
});

const failure = (message: string): ZkdError => new ZkdError('failure', message);

it('a dry run of the first lb up does not even give the registry an id', async () => {
  const mutations = recordMutations(world);
  expect((await world.json('up', ['web', '--image', 'haproxy:3', '--dry-run'])).document).toEqual({
    name: 'zkd-lb-web',
    service: 'web',
    changed: true,
    plan: ['pull image haproxy:3', 'create container zkd-lb-web', expect.stringMatching(/^add server /)],
    dryRun: true,
  });
  expect(mutations()).toEqual([]);
});

describe('with a running balancer', () => {
  beforeEach(async () => {
    await world.run('up', ['web', '--publish', '8080']);
    await world.serve('web', 'web-2');
    world.haproxy.changes.length = 0;
  });

  it.each([
    ['up', ['web', '--check-path', '/health'], /^reload HAProxy\nadd server /],
    ['up', ['web', '--publish', '8081'], /^replace container zkd-lb-web \(publish\)\nadd server /],
    ['sync', [], /^zkd-lb-web: would add /],
    ['sync', ['--watch'], /^zkd-lb-web: would add /],
    ['rm', ['web', '--force'], /^remove container zkd-lb-web\n/],
  ])('a dry run of lb %s %j shows the plan and the target, and changes nothing', async (command, argv, plan) => {
    const mutations = recordMutations(world);
    const { exitCode, stdout } = await world.run(command, argv, { env: { ZKD_DRY_RUN: 'true' } });
    expect(exitCode).toBe(0);
    expect(stdout).toMatch(plan);
    expect(stdout).toContain(`(on ${CONNECT})`);
    expect((await world.json(command, [...argv, '--dry-run'])).document).toMatchObject({ dryRun: true });
    expect([...mutations(), ...world.haproxy.changes]).toEqual([]);
  });

  it('lb up applies the plan that its dry run has shown', async () => {
    const argv = ['web', '--hold', '5s'];
    const predicted = await world.json('up', [...argv, '--dry-run']);
    expect(predicted.document['plan']).toHaveLength(2);
    expect((await world.json('up', argv)).document['plan']).toEqual(predicted.document['plan']);
  });

  it.each([
    ['up', ['web', '--root', '/other'], 4],
    ['up', ['web', '--image', 'haproxy:3', '--pull', 'never'], 5],
    ['rm', ['zkd-lb-web'], 12],
    ['sync', ['other'], 3],
  ])('a rejected lb %s %j keeps even the container of an interrupted replacement', async (command, argv, exitCode) => {
    await world.run('up', ['web', '--name', 'zkd-lb-web-new']);
    const mutations = recordMutations(world);
    expect(await world.run(command, argv)).toMatchObject({ exitCode });
    expect(await world.run(command, [...argv, '--dry-run'])).toMatchObject({ exitCode });
    expect(mutations()).toEqual([]);
  });

  it('lb up restores the configuration of a stopped balancer that does not start', async () => {
    await world.engine.stopContainer('zkd-lb-web');
    world.engine.occupyPort(8080);
    expect(await world.run('up', ['web', '--check-path', '/health'])).toMatchObject({ exitCode: 4 });
    expect((await world.json('ls', [])).document).toMatchObject({ balancers: [{ state: 'exited', checkPath: null }] });
  });

  it('lb up reports both errors if the old container does not start again', async () => {
    world.haproxy.onMode = (container) => {
      if (container.name !== 'zkd-lb-web-new') return;
      world.engine.failNext('startContainer', failure('the new one fails'));
      world.engine.failNext('startContainer', failure('the old one fails'));
      world.haproxy.onMode = undefined;
    };
    expect((await world.json('up', ['web', '--publish', '0.0.0.0:8080'])).document).toMatchObject({
      error: {
        message: 'the new one fails\nThe rollback failed to start container zkd-lb-web again: the old one fails',
        suggestions: ['docker start zkd-lb-web'],
      },
    });
  });
});

it('lb up names the container that it could not remove, and its suggestion removes it', async () => {
  world.engine.failNext('startContainer', failure('no such user'));
  world.engine.failNext('removeContainer', failure('device is busy'));
  expect((await world.json('up', ['web'])).document).toMatchObject({
    error: {
      message: 'no such user\nThe rollback failed to remove container zkd-lb-web: device is busy',
      suggestions: ['zkd lb rm zkd-lb-web --force'],
    },
  });
  expect(await world.run('rm', ['zkd-lb-web', '--force'])).toMatchObject({ exitCode: 0 });
});
