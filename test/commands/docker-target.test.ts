/** Which containers `--docker` selects. test/e2e/compose.test.ts connects to real ones. */
import { mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { formatServer } from '../../src/zookeeper/index.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { useQuickTime } from '../support/run/quick-time.js';
import { createTargetWorld } from '../support/worlds/target-world.js';

useFakeHostPorts();
useQuickTime();

const SERVER = { command: ['zkServer.sh', 'start-foreground'], env: { ZOOCFGDIR: '/conf' } };
const CONFIG = 'dataDir=/data\nclientPort=2181';
const NO_CONFIG = '';

let world: Awaited<ReturnType<typeof createTargetWorld>>;

beforeEach(async () => {
  world = await createTargetWorld();
  world.engine.addImage('vendor/image');
});

/** Creates a stopped container. A name such as `shop/zk` makes it a service of a compose project. */
async function add(path: string, config = CONFIG, spec = {}, labels = {}): Promise<void> {
  const [project = '', service] = path.split('/');
  const compose = { project, service, oneoff: 'False', ...labels };
  const pairs = Object.entries(service ? compose : {}).map(
    ([key, value]) => [`com.docker.compose.${key}`, value ?? ''] as const,
  );
  const identity = { name: path.replace('/', '-'), image: 'vendor/image', labels: Object.fromEntries(pairs) };
  const id = await world.engine.createContainer({ ...identity, ...SERVER, ...spec });
  if (config !== NO_CONFIG) await writeConfig(id, config);
}

async function writeConfig(container: string, config: string): Promise<void> {
  const owner = { mode: 0o755, uid: 0, gid: 0 };
  await world.engine.writeFiles(container, [
    { path: '/conf', ...owner },
    { path: '/conf/zoo.cfg', content: config, ...owner },
  ]);
}

const listing = (...hosts: string[]): string =>
  ['dataDir=/data', ...hosts.map((host, index) => `server.${index + 1}=${host}:2888:3888;2999`)].join('\n');

async function select(name: string): Promise<string[]> {
  const { exitCode, stderr, sessions } = await world.contact(`znode ls / --docker ${name}`);
  expect(exitCode, stderr).toBe(0);
  return sessions[0]?.servers.map(formatServer) ?? [];
}

/** Checks that a command fails without a session or a change, and returns the values that it suggests. */
async function listChoices(line: string, code: number): Promise<string[]> {
  const { exitCode, stderr, opened, mutations } = await world.contact(line);
  expect({ exitCode, opened, mutations }, stderr).toEqual({ exitCode: code, opened: [], mutations: [] });
  return Array.from(stderr.matchAll(/For .*--docker (\S+)/g), ([, value = '']) => value);
}

describe('--docker', () => {
  it('selects the servers of a project, without its clients and one-off containers', async () => {
    await add('shop/a', listing('0.0.0.0', 'b'));
    await add('shop/b', listing('a', '0.0.0.0'));
    await add('shop/a-run', listing('a', 'b'), {}, { oneoff: 'True' });
    await add('shop/init', CONFIG, { command: ['zkCli.sh', '-server', 'a'] });
    await add('shop/seed', CONFIG, { command: ['bash', '/run.sh'] });
    const env = { COMPONENT: 'kafka', KAFKA_ZOOKEEPER_CONNECT: 'a', ZOOKEEPER_SASL_ENABLED: 'false', ZK_HOST: 'a' };
    await add('shop/kafka', CONFIG, { command: ['/etc/confluent/docker/run'], env });
    await add('other/a', listing('a', 'b'));
    expect(await select('shop')).toEqual(['shop-a:2999', 'shop-b:2999']);
    expect(await select('shop/b')).toEqual(['shop-b:2999']);
    expect(await listChoices('znode ls / --docker shop/kafka', 3)).not.toContain('shop/kafka');
  });

  it('accepts lists of members that differ, and a member that lists none', async () => {
    await add('shop/a', listing('a', 'b', 'c'));
    await add('shop/b', listing('a', 'b', 'gone'));
    await add('shop/c');
    expect(await select('shop')).toHaveLength(3);
  });

  describe('for containers that have just started', () => {
    const NAMES = ['shop-a', 'shop-b'];
    async function startBoth(config: string): Promise<void> {
      await add('shop/a', config);
      await add('shop/b', config);
      for (const name of NAMES) await world.engine.startContainer(name);
    }

    it('waits as long as --timeout allows for them to list their members', async () => {
      await startBoth(NO_CONFIG);
      const writeConfigs = () => Promise.all(NAMES.map((name) => writeConfig(name, listing('a', 'b'))));
      const writing = new Promise((resolve) => setTimeout(resolve, 20_000)).then(writeConfigs);
      const { exitCode, stderr, sessions } = await world.contact('znode ls / --docker shop --timeout 60s');
      await writing;
      expect(exitCode, stderr).toBe(0);
      expect(sessions[0]?.servers).toHaveLength(2);
    });

    it('does not wait that long if their configurations show that they are unrelated', async () => {
      await startBoth(CONFIG);
      const startedAt = performance.now();
      expect(await listChoices('znode ls / --docker shop --timeout 60s', 2)).toEqual(['shop/a', 'shop/b']);
      expect(performance.now() - startedAt).toBeLessThan(30_000);
    });
  });

  it.each([CONFIG, listing('localhost'), listing('0.0.0.0')])('lists unrelated servers with %j', async (config) => {
    await add('shop/a', config);
    await add('shop/b', config);
    expect(await listChoices('znode create /x --docker shop', 2)).toEqual(['shop/a', 'shop/b']);
  });

  it('offers a service only if that selects none of the unrelated servers', async () => {
    await add('shop/a');
    await add('shop/b');
    await add('shop/b', CONFIG, { name: 'shop-b-2' });
    const choices = await listChoices('znode ls / --docker shop', 2);
    expect(choices).toEqual(['shop/a', 'shop-b', 'shop-b-2']);
    const selected: string[][] = [];
    for (const choice of choices) selected.push(await select(choice));
    expect(selected).toEqual([['shop-a:2181'], ['shop-b:2181'], ['shop-b-2:2181']]);
  });

  it('lists working choices for the name of both a project and a container', async () => {
    await add('shop/a');
    await add('shop');
    const [project = '', container = ''] = await listChoices('znode create /x --docker shop', 2);
    expect([await select(project), await select(container)]).toEqual([['shop-a:2181'], ['shop:2181']]);
  });

  it.each([
    ['ZKD_CONNECT=other ZKD_CLUSTER=prod znode ls / --docker plain', ['plain through a tunnel']],
    ['znode ls / --docker plain --chroot /app', ['plain/app through a tunnel']],
    ['znode cp /app /copy --cluster zk --to-docker plain', ['zk', 'plain through a tunnel']],
    ['ZKD_CONNECT=other ZKD_CLUSTER=staging znode ls / --docker zkd-zk-2 --super-user', ['zk as super']],
    ['znode cp /app /copy --docker plain --to-docker zkd-staging-1', ['plain through a tunnel', 'staging']],
  ])('in "%s" opens %j', async (line, expected) => {
    await add('plain');
    expect((await world.contact(line)).opened).toEqual(expected);
  });

  it.each(['--cluster zk', '--connect other', '--kube prod', '--kube-port 1', '--via ssh://far'])(
    'cannot be used with %s',
    async (flag) => {
      await add('plain');
      for (const name of ['plain', 'zkd-zk-1']) await listChoices(`znode ls / --docker ${name} ${flag}`, 2);
    },
  );
});

describe('the names that compose uses', () => {
  const from = (folder: string) => ({ 'project.working_dir': folder });

  it('selects the project of this folder with a dot, even if compose has reached it through a link', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-project-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    await symlink(process.cwd(), join(folder, 'link'));
    await add('other/a', CONFIG, {}, from(folder));
    await add('gone/a', CONFIG, {}, from(join(folder, 'gone')));
    await add('shop');
    await listChoices('znode ls / --docker .', 3);
    await add('shop/a', CONFIG, {}, from(join(folder, 'link')));
    await add('tools/a', CONFIG, { command: ['zkCli.sh'] }, from(process.cwd()));
    for (const name of ['.', './', './a']) expect(await select(name)).toEqual(['shop-a:2181']);
  });

  it('does not choose among the projects of one folder', async () => {
    for (const job of ['job1', 'job2']) await add(`${job}/a`, CONFIG, {}, from(process.cwd()));
    expect(await listChoices('znode create /x --docker .', 2)).toEqual(['job1', 'job2']);
  });

  it('adds the project to the name of a service', async () => {
    for (const path of ['shop/a', 'blog/a', 'blog/b']) await add(path);
    expect(await listChoices('znode ls / --docker a', 3)).toEqual(['blog/a', 'shop/a']);
  });
});

describe('a ZooKeeper that zkd does not manage', () => {
  beforeEach(() => add('shop/zookeeper'));

  it('is suggested, but not selected, if there is no ensemble', async () => {
    for (const name of ['zk', 'staging']) await world.contact(`cluster down ${name} --volumes`);
    expect(await listChoices('znode ls /', 2)).toEqual(['shop']);
    expect((await world.contact('cluster status')).stderr).toMatch(/zkd cluster status --docker shop$/m);
  });

  it.each([
    ['--cluster shop-zookeeper', 'shop-zookeeper'],
    ['--cluster shop', 'shop'],
    ['--docker shpo', 'shop'],
  ])('is suggested for %s', async (flag, value) => {
    expect(await listChoices(`znode ls / ${flag}`, 3)).toEqual([value]);
  });

  it('is suggested for a name that no ensemble can have', async () => {
    expect(await listChoices('znode ls / --cluster shop_zookeeper_1', 2)).toEqual(['NAME']);
  });
});
