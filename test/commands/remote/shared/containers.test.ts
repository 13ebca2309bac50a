/** Remotes that store `--docker`. test/e2e/compose-habits.test.ts uses one on a real project. */
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createTargetWorld } from '../../../support/worlds/target-world.js';

useFakeHostPorts();
useQuickTime();

const FILE = 'zkd/remotes.json';
const VERSION_2 = { version: 2, docker: 'store', context: 'eu', protect: true };

let world: Awaited<ReturnType<typeof createTargetWorld>>;

const readEntries = async () => (JSON.parse(await readFile(FILE, 'utf8')) as { remotes: object }).remotes;
const store = async (remotes: object) =>
  writeFile(FILE, JSON.stringify({ version: 1, remotes: { ...(await readEntries()), ...remotes } }));

beforeEach(async () => {
  world = await createTargetWorld();
  const server = { image: 'web:1', command: ['zkServer.sh', 'start-foreground'] };
  await world.engine.createContainer({ name: 'store', ...server });
  await store({ shop: VERSION_2 });
});

describe('a remote with --docker', () => {
  it('is stored with its engine', async () => {
    await world.contact('DOCKER_CONTEXT=eu remote add prod --docker store --protect --replace');
    await world.contact('remote add local --docker store --chroot /app');
    const local = { 'docker-host': world.engine.endpoint.url, chroot: '/app' };
    expect(await readEntries()).toMatchObject({ prod: VERSION_2, local });
    expect(await readdir('zkd')).toEqual(['remotes.json']);
    expect((await world.contact('remote ls')).stdout).toMatch(/shop +store in Docker context "eu" +yes/);
    expect((await world.contact('znode ls / --cluster local')).opened).toEqual(['store/app through a tunnel']);
  });

  it.each([
    'remote add new --docker store --connect other',
    'remote add new --docker store --via ssh://far',
    'remote add new --docker zkd-zk-1',
    'znode create /x --cluster shop',
    'znode ls / --cluster shop --context us',
    'lb rm web --cluster shop --context us',
    'cluster env prod',
  ])('rejects "%s"', async (line) => {
    expect(await world.contact(line)).toMatchObject({ exitCode: 2, mutations: [] });
  });

  it.each([
    ['ZKD_CLUSTER=shop ZKD_CONTEXT=us znode ls /', ['eu']],
    ['znode cp /app /copy --cluster shop --to-cluster zk --context us', ['eu', 'us']],
    ['znode cp /app /copy --cluster zk --to-cluster shop --context us --yes', ['us', 'eu']],
    ['ZKD_CONTEXT=us lb rm web --cluster shop --missing-ok', ['eu']],
    ['ZKD_CLUSTER=shop ZKD_CONTEXT=us lb rm web --missing-ok', ['us', 'eu']],
  ])('in "%s" opens the engines %j', async (line, expected) => {
    const { exitCode, stderr, openings } = await world.contact(line);
    expect(exitCode, stderr).toBe(0);
    expect([...new Set(openings.map(({ context }) => context))]).toEqual(expected);
  });

  it('gets no command of docker while it is protected', async () => {
    expect((await world.contact('cluster down shop')).stderr).not.toContain(' docker ');
  });

  it('gives its engine to suggested commands of docker, and only its name to those of zkd', async () => {
    await store({ shop: { ...VERSION_2, protect: false } });
    const { stderr } = await world.contact('ZKD_CONTEXT=us cluster start shop');
    expect(stderr).toMatch(/docker --context eu start store && zkd cluster wait shop$/m);
  });

  it('suggests no other servers if its own are gone', async () => {
    await store({ shop: { ...VERSION_2, docker: 'gone' } });
    const { exitCode, stderr } = await world.contact('znode ls / --cluster shop');
    expect(exitCode).toBe(3);
    expect(stderr).toContain('Remote "shop" selects gone');
    expect(stderr).not.toContain('--docker');
  });

  it.each([{ docker: '.' }, { context: undefined }])('is damaged with %o', async (change) => {
    await store({ shop: { ...VERSION_2, ...change } });
    expect((await world.contact('znode ls / --cluster shop')).stderr).toContain('is damaged');
  });
});

it('a remote of a later kind is refused and kept, while the others work', async () => {
  const later = { version: 3, connect: 'other', nomad: 'zk' };
  await writeFile(FILE, JSON.stringify({ version: 1, remotes: { shop: VERSION_2, later } }));
  expect(await world.contact('znode ls / --cluster later')).toMatchObject({ exitCode: 12, opened: [] });
  const { stdout, stderr } = await world.contact('remote ls');
  expect(stdout).toContain('shop');
  expect(stderr).toContain('Remote "later" was written by a newer zkd');
  await world.prepare('remote:rm', 'shop');
  expect(await readEntries()).toEqual({ later });
});
