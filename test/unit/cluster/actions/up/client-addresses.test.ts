/** ZooKeeper 3.10 closes a client port whose address leaves the server list. */
import { describe, expect, it } from 'vitest';
import { readStatus } from '../../../../../src/cluster/index.js';
import type { ExplicitSettings } from '../../../../../src/cluster/model/settings.js';
import { useFakeHostPorts } from '../../../../fakes/fake-host-ports.js';
import { failureOf } from '../../../../support/failure-of.js';
import { useQuickTime } from '../../../../support/run/quick-time.js';
import { createWorld, type World } from '../../../../support/worlds/ensemble-world.js';

useFakeHostPorts();
useQuickTime();

const ALIAS = { alias: ['zookeeper'] };
const SECURE = { secure: true };
const ON_3_10 = { image: 'zookeeper:3.10' };

const up = (world: World, explicitSettings: ExplicitSettings, allowPlain = false) =>
  world.up({ explicitSettings, allowPlain, yes: true, timeoutMs: 20_000 });

async function worldWith(settings: ExplicitSettings): Promise<World> {
  const world = createWorld();
  world.engine.addImage(ON_3_10.image, {
    labels: { 'zkd.zookeeper.version': '3.10.0' },
    env: { ZOO_CONF_DIR: '/conf' },
    files: { '/conf/logback.xml': '' },
    volumes: ['/data', '/datalog', '/logs'],
  });
  await up(world, { clientPort: 3000, ...settings });
  return world;
}

/** Returns the error, after checking that the command has saved and changed nothing. */
async function expectRejection(world: World, settings: ExplicitSettings) {
  const before = await world.inventory();
  const error = await failureOf(up(world, settings));
  expect(error.code).toBe('refused');
  expect(await world.inventory()).toEqual(before);
  expect((await up(world, {})).changed).toBe(false);
  return error;
}

describe('an ensemble of ZooKeeper 3.10', () => {
  it.each([
    [{}, ALIAS, '--alias zookeeper'],
    [{ size: 1, growable: true }, ALIAS, '--alias zookeeper'],
    [{}, SECURE, '--secure'],
  ])('with %j refuses %j, and suggests a restore', async (shape, change, flags) => {
    const { suggestions } = await expectRejection(await worldWith({ ...ON_3_10, ...shape }), change);
    expect(suggestions.join('\n')).toContain(`zkd cluster restore zk.tar.gz zk-new ${flags}`);
  });

  it.each([
    [{ size: 1 }, ALIAS],
    [{ size: 1 }, SECURE],
    [SECURE, ALIAS],
    [ALIAS, SECURE],
  ])('with %j has no client addresses to lose, and accepts %j', async (shape, change) => {
    expect((await up(await worldWith({ ...ON_3_10, ...shape }), change)).changed).toBe(true);
  });
});

describe('an upgrade to ZooKeeper 3.10', () => {
  it('can add the first alias, because the list changes before the first member does', async () => {
    expect((await up(await worldWith({}), { ...ON_3_10, ...ALIAS })).cluster?.image).toBe(ON_3_10.image);
  });

  it('cannot start a conversion to TLS, and the suggested order works', async () => {
    const world = await worldWith({});
    const { suggestions } = await expectRejection(world, { ...ON_3_10, ...SECURE });
    expect(suggestions.join('\n')).toMatch(/up zk --secure\n.*up zk --image zookeeper:3.10$/);
    await up(world, SECURE);
    expect((await up(world, ON_3_10)).cluster).toMatchObject({ security: 'secure', ...ON_3_10 });
  });

  it('warns about a conversion that still allows plain clients, which then cannot be finished', async () => {
    const world = await worldWith({});
    await up(world, SECURE, true);
    await up(world, ON_3_10);
    expect(world.progressLines.join('\n')).toContain('cannot finish the conversion');
    await expectRejection(world, SECURE);
  });
});

it.each([ALIAS, SECURE])('up reports and repairs members that close their ports during %j', async (change) => {
  const world = await worldWith({});
  for (const id of [1, 2, 3]) world.zooKeeper.setMisbehaviour(`zkd-zk-${id}`, { closesUnlistedPort: true });
  const error = await failureOf(up(world, change));
  expect(error.message).toContain('members 1, 2, 3 stopped serving');
  await world.up({ explicitSettings: {}, timeoutMs: 20_000 });
  expect((await readStatus(world.engine, 'zk', world.zooKeeper.probe)).healthy).toBe(true);
});
