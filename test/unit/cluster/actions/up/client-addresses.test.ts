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
const UNKNOWN = { image: 'company/zk:stable' };
const DATED = { image: 'company/zk:2027.01' };

const up = (world: World, explicitSettings: ExplicitSettings, allowPlain = false) =>
  world.up({ explicitSettings, allowPlain, yes: true, timeoutMs: 20_000 });

async function addImage(world: World, name: string, release: string, labels = {}): Promise<void> {
  world.engine.addImage(name, {
    labels,
    env: { ZOO_CONF_DIR: '/conf' },
    files: { '/conf/logback.xml': '' },
    volumes: ['/data', '/datalog', '/logs'],
  });
  const image = await world.engine.findImage(name);
  world.zooKeeper.releases.set(image?.id ?? name, release);
}

const statusOf = (world: World) => readStatus(world.engine, 'zk', world.zooKeeper.probe);

async function worldWith(settings: ExplicitSettings, allowPlain = false): Promise<World> {
  const world = createWorld();
  await addImage(world, ON_3_10.image, '3.10.0', { 'zkd.zookeeper.version': '3.10.0' });
  await addImage(world, UNKNOWN.image, '3.10.0');
  await addImage(world, DATED.image, '3.9.7');
  await up(world, { clientPort: 3000, ...settings }, allowPlain);
  return world;
}

/** Returns the error, after checking that the command has saved and changed nothing. */
async function expectRejection(world: World, settings: ExplicitSettings, allowPlain = false) {
  const before = await world.inventory();
  const error = await failureOf(up(world, settings, allowPlain));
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

  it('accepts the first alias while its only member is down', async () => {
    const world = await worldWith({ ...ON_3_10, size: 1, growable: true });
    await world.engine.stopContainer('zkd-zk-1', { timeoutMs: 0 });
    await world.engine.removeContainer('zkd-zk-1', { anonymousVolumes: true });
    expect((await up(world, ALIAS)).changed).toBe(true);
  });

  it('keeps --allow-plain in the steps of the restore', async () => {
    const { suggestions } = await expectRejection(await worldWith(ON_3_10), SECURE, true);
    expect(suggestions.join('\n')).toMatch(/zk-new --alias zookeeper\n.*up zk-new --secure --allow-plain/);
  });

  it('warns if it is created with --allow-plain, and its status suggests no refused command', async () => {
    const world = await worldWith({ ...ON_3_10, ...SECURE }, true);
    expect(world.progressLines.join('\n')).toContain('cannot finish the conversion');
    expect(JSON.stringify(await statusOf(world))).not.toContain('up zk --secure');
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

  it('can finish a conversion while a member is stopped', async () => {
    const world = await worldWith(SECURE, true);
    await world.engine.stopContainer('zkd-zk-1', { timeoutMs: 0 });
    expect((await up(world, { ...ON_3_10, ...SECURE })).cluster).toMatchObject({ security: 'secure', ...ON_3_10 });
  });

  it('keeps the plain ports for good only with --allow-plain', async () => {
    const world = await worldWith(SECURE, true);
    const { suggestions } = await expectRejection(world, ON_3_10);
    expect(suggestions.join('\n')).toContain('up zk --secure --allow-plain --image zookeeper:3.10');
    await up(world, { ...ON_3_10, ...SECURE }, true);
    expect(world.progressLines.join('\n')).toContain('cannot finish the conversion');
    await expectRejection(world, SECURE);
  });

  it('keeps --allow-plain in its advice, and the suggested order works', async () => {
    const world = await worldWith({});
    const { suggestions } = await expectRejection(world, { ...ON_3_10, ...SECURE }, true);
    expect(suggestions.join('\n')).toMatch(/up zk --secure --allow-plain\n.*up zk --secure --allow-plain --image/);
    await up(world, SECURE, true);
    expect((await up(world, { ...ON_3_10, ...SECURE }, true)).cluster).toMatchObject(ON_3_10);
  });

  it('names the way out of a conversion if the image did not tell its release', async () => {
    const world = await worldWith({});
    const error = await failureOf(up(world, { ...UNKNOWN, ...SECURE }));
    expect(error.message).toContain('has started');
    expect(error.suggestions[0]).toContain('zkd cluster up zk --secure --allow-plain');
    expect(JSON.stringify(await statusOf(world))).toContain('zkd cluster up zk --secure --allow-plain');
    await up(world, SECURE, true);
    expect((await up(world, {})).changed).toBe(false);
  });
});

it.each([
  [DATED, ALIAS],
  [DATED, SECURE],
  [{}, { ...DATED, ...SECURE }],
])('a tag that is no release does not keep an ensemble with %j from %j', async (shape, change) => {
  expect((await up(await worldWith(shape), change)).changed).toBe(true);
});

it.each([ALIAS, SECURE])('up reports and repairs members that close their ports during %j', async (change) => {
  const world = await worldWith({});
  for (const id of [1, 2, 3]) world.zooKeeper.setMisbehaviour(`zkd-zk-${id}`, { closesUnlistedPort: true });
  const error = await failureOf(up(world, change));
  expect(error.message).toContain('members 1, 2, 3 stopped serving');
  await world.up({ explicitSettings: {}, timeoutMs: 20_000 });
  expect((await statusOf(world)).healthy).toBe(true);
});
