import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { formatRecord } from '../../../src/services/registry/records/records.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { FakeZooKeeper } from '../../fakes/fake-session.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';
import { signalsFromNow } from '../../support/signals.js';
import { runCommand, runJson, type RunOptions } from '../../support/run-command.js';

useFakeHostPorts();

let world: World & { readonly znodes: FakeZooKeeper };
beforeEach(async () => {
  world = { ...createWorld(), znodes: new FakeZooKeeper() };
  world.engine.addImage('web:1', { volumes: ['/srv'] });
  await world.up({ explicitSettings: { size: 3, clientPort: 12_181 } });
});

const WEB = ['--service', 'web', '--port', '80'];
const run = (argv: readonly string[], options?: RunOptions) =>
  runCommand('containers:run', [...WEB, ...argv], world, options);
const json = (argv: readonly string[], options?: RunOptions) =>
  runJson('containers:run', [...WEB, ...argv], world, options);
const specOf = (name: string) => world.engine.container(name).spec;
const actions = (document: Record<string, unknown>) =>
  (document['containers'] as { name: string; action: string }[]).map(({ name, action }) => `${name} ${action}`);
const NO_AGENT =
  'Warning: No agent is running, so nothing will be registered in /docker. To start one: zkd containers agent --explicit --detach';
const NO_ENSEMBLE_AGENT = `${NO_AGENT} --filter network=zkd-zk --cluster zk\nnext: zkd containers ls web\n`;
const INSIDE = 'zkd-zk-1:12181,zkd-zk-2:12182,zkd-zk-3:12183';

describe('containers run', () => {
  it('resolves a relative path of --volume against the working folder, as docker does', async () => {
    expect((await run(['-v', './sql:/sql:ro', '-v', '..:/up', 'web:1'])).exitCode).toBe(0);
    expect(specOf('web-1').mounts).toEqual([
      { hostPath: join(process.cwd(), 'sql'), target: '/sql', readOnly: true },
      { hostPath: join(process.cwd(), '..'), target: '/up' },
    ]);
  });

  it("starts a container on the ensemble's network, with the connection string and service labels", async () => {
    const { document, exitCode } = await json(['web:1']);
    expect(exitCode).toBe(0);
    expect(document).toEqual({
      service: 'web',
      dryRun: false,
      containers: [
        {
          id: world.engine.container('web-1').id,
          name: 'web-1',
          action: 'created',
          address: expect.stringMatching(/^172\./) as string,
        },
      ],
      changed: true,
    });
    const { labels = {}, ...spec } = specOf('web-1');
    expect(spec).toMatchObject({
      image: 'web:1',
      network: 'zkd-zk',
      env: { ZOOKEEPER_CONNECT: INSIDE },
      restart: 'no',
    });
    expect(spec).not.toHaveProperty('command');
    expect(labels).toMatchObject({ 'zkd.service': 'web', 'zkd.port': '80', 'zkd.network': 'zkd-zk' });
    expect(Object.keys(labels).sort()).toEqual([
      'zkd.network',
      'zkd.port',
      'zkd.run',
      'zkd.run.cluster',
      'zkd.run.ensemble',
      'zkd.run.name',
      'zkd.run.root',
      'zkd.service',
    ]);
    expect(world.engine.container('web-1').state).toBe('running');
  });

  it('prints what it did, and suggests the next command', async () => {
    expect(await run(['--replicas', '2', 'web:1'])).toMatchObject({
      exitCode: 0,
      stdout: 'web-1: created (on ensemble "zk")\nweb-2: created (on ensemble "zk")\n',
      stderr: NO_ENSEMBLE_AGENT,
    });
  });

  it('accepts the options of docker run', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-run-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const file = join(folder, 'vars');
    await writeFile(file, '# a comment\nFROM_FILE=a "b"\n\n  BOTH=file\r\nHERE\n');
    const argv = [
      ['--env', 'ONE=1=1', '-e', 'BOTH=typed', '--env', 'MULTI=a\nb', '--env', 'ZKD_OWN', '--env-from', file],
      ['--publish', '8080:80', '-p', '0.0.0.0:9090:90', '-p', '81', '-p', '127.0.0.2::82/tcp'],
      ['--volume', 'data:/data', '-v', '/etc/ssl:/ssl:ro', '-v', 'more:/more:rw'],
      [
        '--memory',
        '64m',
        '--cpus',
        '0.5',
        '--user',
        '1000:1000',
        '--restart',
        'unless-stopped',
        '--label',
        'team=a',
        '--label',
        'bare',
      ],
      ['--health-cmd', 'test -e /ok', '--health-interval', '5s', '--health-timeout', '1s', '--health-retries', '2'],
      ['--health-start-period', '1m', '--connect-env', 'ZK', '--connect-env', 'ZK_URL'],
      [
        '--tag',
        'blue',
        '--tag',
        'a,b',
        '--metadata',
        'zone=a=b',
        '--weight',
        '2.5',
        '--health',
        'ignore',
        '--payload',
        'spring',
      ],
      ['--id', 'the-one', '--name', 'shop', 'web:1', '--', 'serve', '--json', '-v'],
    ].flat();
    expect((await json(argv, { env: { ZKD_OWN: 'mine', HERE: 'too' } })).exitCode).toBe(0);
    const { labels = {}, ...spec } = specOf('shop');
    expect(spec).toEqual({
      name: 'shop',
      image: 'web:1',
      network: 'zkd-zk',
      networkAliases: ['web'],
      command: ['serve', '--json', '-v'],
      env: {
        FROM_FILE: 'a "b"',
        BOTH: 'typed',
        HERE: 'too',
        ONE: '1=1',
        MULTI: 'a\nb',
        ZKD_OWN: 'mine',
        ZOOKEEPER_CONNECT: INSIDE,
        ZK: INSIDE,
        ZK_URL: INSIDE,
      },
      ports: [
        { containerPort: 80, hostAddress: '127.0.0.1', hostPort: 8080 },
        { containerPort: 90, hostAddress: '0.0.0.0', hostPort: 9090 },
        { containerPort: 81, hostAddress: '127.0.0.1', hostPort: 0 },
        { containerPort: 82, hostAddress: '127.0.0.2', hostPort: 0 },
      ],
      mounts: [
        { volume: 'data', target: '/data' },
        { hostPath: '/etc/ssl', target: '/ssl', readOnly: true },
        { volume: 'more', target: '/more' },
      ],
      memoryBytes: 64 * 1024 ** 2,
      cpus: 0.5,
      user: '1000:1000',
      restart: 'unless-stopped',
      healthCheck: {
        test: ['CMD-SHELL', 'test -e /ok'],
        intervalMs: 5000,
        timeoutMs: 1000,
        retries: 2,
        startPeriodMs: 60_000,
      },
    });
    expect(labels).toMatchObject({
      team: 'a',
      bare: '',
      'zkd.id': 'the-one',
      'zkd.tags': 'blue,a\\,b',
      'zkd.metadata.zone': 'a=b',
      'zkd.weight': '2.5',
      'zkd.health': 'ignore',
      'zkd.payload': 'spring',
    });
    expect(labels['zkd.run']).not.toContain('typed');
  });

  it('accepts the same options from environment variables, one value per line', async () => {
    const env = {
      ZKD_SERVICE: 'api',
      ZKD_PORT: '8080',
      ZKD_ENV: 'A=1 2\nB=3\n',
      ZKD_LABEL: 'x=1\ny=2',
      ZKD_VOLUME: 'va:/v\nwa:/w',
      ZKD_CONTAINERS_PUBLISH: '80\n81',
      ZKD_HEALTH_CMD: '["server", "check"]',
      ZKD_HEALTH_INTERVAL: '1s',
      ZKD_REPLICAS: '2',
      ZKD_TAG: 'blue',
      ZKD_METADATA: 'k=v',
      ZKD_CONNECT_ENV: 'ZK',
      ZKD_CLUSTER: 'zk',
    };
    expect(await runCommand('containers:run', ['web:1'], world, { env })).toMatchObject({ exitCode: 0 });
    expect(specOf('api-2')).toMatchObject({
      env: { A: '1 2', B: '3', ZK: INSIDE },
      labels: { x: '1', y: '2', 'zkd.tags': 'blue', 'zkd.metadata.k': 'v', 'zkd.port': '8080' },
      mounts: [
        { volume: 'va', target: '/v' },
        { volume: 'wa', target: '/w' },
      ],
      ports: [{ containerPort: 80 }, { containerPort: 81 }],
      healthCheck: { test: ['CMD', 'server', 'check'], intervalMs: 1000 },
    });
  });

  describe('--env-from', () => {
    async function writeVariables(text: string): Promise<string> {
      const folder = await mkdtemp(join(tmpdir(), 'zkd-run-'));
      onTestFinished(() => rm(folder, { recursive: true }));
      const file = join(folder, 'vars');
      await writeFile(file, text);
      return file;
    }

    it('skips a name that is not set, and reports its line without the text', async () => {
      const file = await writeVariables('# a comment\n\nSTAGE=test\ns3cret\nSTAGE\n\ntoString\n');
      const { exitCode, stderr } = await run(['--env-from', file, 'web:1']);
      expect(exitCode).toBe(0);
      expect(stderr).toContain(`Skipped lines 4, 5 and 7 of "${file}"`);
      expect(stderr).not.toContain('s3cret');
      expect(specOf('web-1').env).toMatchObject({ STAGE: 'test' });
      expect(Object.keys(specOf('web-1').env ?? {})).not.toContain('s3cret');
    });

    it.each(['U0VDUkVUVA==', 'U0VDUkVUVEE=', 'U0VDUkVU+w==" ', 'U0VDUkVU', 'U0VD', 'U0U='])(
      'rejects a wrapped value that ends with %j',
      async (line) => {
        await run(['web:1']);
        const file = await writeVariables(`KEY=${'QkJC'.repeat(19)}\n${line}\n`);
        const { exitCode, stdout, stderr } = await run(['--env-from', file, 'web:1']);
        expect(stdout + stderr).not.toMatch(/QkJC|U0VD/);
        expect(exitCode).toBe(2);
        expect(stderr).toContain(`Line 2 of "${file}"`);
      },
    );

    it.each([
      `TOKEN=${'0a'.repeat(32)}\nKEY=`,
      `TOKEN=${'0a'.repeat(32)}\nVERBOSE`,
      `TOKEN=${'QkJC'.repeat(16)}\nAPI_KEY=`,
      `TOKEN=${'QkJC'.repeat(16)}\nHTTP_PROXY`,
      `TOKEN=${'QkJC'.repeat(19)}\nDEBUG=`,
      `TOKEN=${'QkJC'.repeat(19)}\n\nKEY=`,
      `token=${'QkJC'.repeat(8)}\noptions=`,
    ])('accepts the variable after a long value in %j', async (text) => {
      expect((await run(['--env-from', await writeVariables(text), 'web:1'])).exitCode).toBe(0);
    });

    it('accepts an empty value after a skipped line', async () => {
      await run(['--env-from', await writeVariables('NOT_SET\nNO_PROXY=\n'), 'web:1']);
      expect(specOf('web-1').env).toMatchObject({ NO_PROXY: '' });
    });

    it.each(['my s3cret', 'my s3cret=x', '=s3cret'])('rejects the line %j without quoting it', async (line) => {
      const file = await writeVariables(`MODE=test\n${line}\n`);
      const { exitCode, stderr } = await run(['--env-from', file, 'web:1']);
      expect(exitCode).toBe(2);
      expect(stderr).toContain(`Line 2 of "${file}"`);
      expect(stderr).not.toContain('s3cret');
    });
  });

  it('reads variable files in the encodings of Windows, and reports an unsupported encoding', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-run-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const utf16 = join(folder, 'utf16.env');
    const latin1 = join(folder, 'latin1.env');
    await writeFile(utf16, '\uFEFFCITY=Köln\r\nTRAIL=a \r\n', 'utf16le');
    await writeFile(latin1, 'CITY=Köln\n', 'latin1');
    await run(['--env-from', utf16, 'web:1']);
    expect(specOf('web-1').env).toMatchObject({ CITY: 'Köln', TRAIL: 'a ' });
    await runCommand('containers:run', ['web:1'], world, {
      env: { ZKD_SERVICE: 'api', ZKD_PORT: '80', ZKD_ENV: 'A=b\r\nC=d\r\n' },
    });
    expect(specOf('api-1').env).toMatchObject({ A: 'b', C: 'd' });
    expect(await run(['--env-from', latin1, 'web:1'])).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('line 1: this is not valid UTF-8') as string,
    });
  });

  it.each([
    [['--replicas', '0', 'web:1'], 'Number of replicas "0"'],
    [['--replicas', '101', 'web:1'], 'Number of replicas "101"'],
    [['--replicas', '2', '--publish', '8080:80', 'web:1'], 'Only one of 2 replicas can use host port 8080'],
    [['--replicas', '2', '--id', 'x', 'web:1'], '--id cannot be used with several replicas'],
    [['--env', '=x', 'web:1'], 'Variable has no name'],
    [['--env', 'NOT_SET_ANYWHERE', 'web:1'], 'Variable "NOT_SET_ANYWHERE" is not set'],
    [['--env', 'A B=secret', 'web:1'], 'Variable "A B" is not valid'],
    [['--env', 'ZOOKEEPER_CONNECT=x', 'web:1'], 'Variable "ZOOKEEPER_CONNECT" cannot be set'],
    [['--env', 'ZK=x', '--connect-env', 'ZK', 'web:1'], 'Variable "ZK" cannot be set'],
    [['--connect-env', 'A=B', 'web:1'], '"A=B" is not a valid variable name'],
    [['--env-from', '/nowhere/vars', 'web:1'], 'The variables cannot be read'],
    [['--publish', '80:', 'web:1'], 'Published port "80:" is not valid'],
    [['--publish', '0:80', 'web:1'], 'Published port'],
    [['--publish', ':80', 'web:1'], 'Published port'],
    [['--publish', 'localhost:80:80', 'web:1'], 'Published port'],
    [['--publish', '1.2.3.4:5:80:80', 'web:1'], 'Published port'],
    [['--publish', '53:53/udp', 'web:1'], 'use a TCP port'],
    [['--publish', '8000-8002:80-82', 'web:1'], 'for each port of a range'],
    [['--publish', '[::1]:80:80', 'web:1'], 'use an IPv4 address'],
    [['--publish', '80:70000', 'web:1'], 'Published port'],
    [['--volume', 'data', 'web:1'], 'Volume "data" is not valid'],
    [['--volume', 'some/data:/data', 'web:1'], 'Volume'],
    [['--volume', 'data:data', 'web:1'], 'Volume'],
    [['--volume', 'data:/', 'web:1'], 'Volume'],
    [['--volume', 'data:/data:z', 'web:1'], 'Volume'],
    [['--memory', '1m', 'web:1'], 'Memory "1m" is not valid'],
    [['--cpus', 'all', 'web:1'], 'Number of CPUs'],
    [['--restart', 'always', 'web:1'], 'Restart policy'],
    [['--label', '=x', 'web:1'], 'Label has no name'],
    [['--label', 'zkd.cluster=zk', 'web:1'], 'Label "zkd.cluster" cannot be set'],
    [['--health-interval', '1s', 'web:1'], '--health-cmd'],
    [['--health-cmd', ' ', 'web:1'], 'Health check'],
    [['--health-cmd', '["a", 1]', 'web:1'], 'Health check'],
    [['--health-cmd', '[a]', 'web:1'], 'Health check'],
    [['--health-cmd', 'x', '--health-retries', '0', 'web:1'], 'Number of failures'],
    [['--health', 'maybe', 'web:1'], '--health'],
    [['--payload', 'xml', 'web:1'], '--payload'],
    [['--weight', '-1', 'web:1'], 'Weight'],
    [['--tag', 'x\\', 'web:1'], 'Invalid tag "x\\\\"'],
    [['--metadata', 'zone', 'web:1'], 'Metadata "zone" is not valid'],
    [['--name', 'no name', 'web:1'], '"no name" is not a valid container name'],
    [['--network', 'host', 'web:1'], 'Network "host" is not valid'],
    [['--pull', 'sometimes', 'web:1'], '--pull'],
    [['--timeout', '0s', 'web:1'], 'Timeout'],
    [['web:1', '--'], 'A command is missing after "--"'],
    [['web:1', '--wait', 'more'], 'more'],
    [['Not An Image'], 'Image "Not An Image" is not valid'],
    [[], 'IMAGE'],
    [['--connect', 'a:1', '--cluster', 'zk', 'web:1'], '--connect cannot be used with --cluster'],
  ])('rejects %j before it calls the engine', async (argv, message) => {
    const callsBefore = world.engine.calls.length;
    const { exitCode, stdout, stderr } = await run(argv);
    expect([exitCode, stdout, stderr]).toEqual([2, '', expect.stringContaining(message) as string]);
    expect(world.engine.calls.slice(callsBefore).filter(({ method }) => method !== 'close')).toEqual([]);
    expect(stderr).not.toContain('secret');
  });

  it("requires --name if the service's name is not a valid container name", async () => {
    const argv = ['--service', 'läden', '--port', '80', 'web:1'];
    const { exitCode, stderr } = await runCommand('containers:run', argv, world);
    expect([exitCode, stderr]).toEqual([
      2,
      expect.stringContaining('"läden-1" is not a valid container name') as string,
    ]);
    expect(await runCommand('containers:run', ['--name', 'laeden', ...argv], world)).toMatchObject({ exitCode: 0 });
    expect(specOf('laeden').labels).toMatchObject({ 'zkd.service': 'läden' });
  });
});

describe('the ensemble of containers run', () => {
  it('may be any ZooKeeper if a network is passed', async () => {
    expect(await run(['--connect', 'zk1,zk2:2182/app', 'web:1'])).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('--network') as string,
    });
    await world.engine.createNetwork({ name: 'app' });
    const { exitCode, stderr } = await run(['--connect', 'zk1,zk2:2182/app', '--network', 'app', 'web:1']);
    const advice = `${NO_AGENT} --filter network=app --connect zk1:2181,zk2:2182/app\n`;
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining(advice)]);
    expect(specOf('web-1')).toMatchObject({
      network: 'app',
      env: { ZOOKEEPER_CONNECT: 'zk1:2181,zk2:2182/app' },
      labels: { 'zkd.network': 'app' },
    });
  });

  it.each(['127.0.0.1:2181', 'zk:1,localhost:2', '[::1]:2181'])(
    'causes a warning if its address is loopback: %s',
    async (connect) => {
      await world.engine.createNetwork({ name: 'app' });
      const { stderr } = await run(['--connect', connect, '--network', 'app', 'web:1']);
      expect(stderr).toContain('refers to that container itself');
    },
  );

  it('has to exist, and so does its network', async () => {
    expect(await run(['--cluster', 'none', 'web:1'])).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('"none" does not exist') as string,
    });
    const elsewhere = await run(['--cluster', 'zk', '--network', 'other', 'web:1']);
    expect([elsewhere.exitCode, elsewhere.stderr]).toEqual([
      2,
      expect.stringContaining('is on network "zkd-zk", not on "other"') as string,
    ]);
    const nowhere = await run(['--connect', 'zk:1', '--network', 'other', 'web:1']);
    expect([nowhere.exitCode, nowhere.stderr]).toEqual([
      3,
      expect.stringContaining('Network "other" does not exist') as string,
    ]);
    expect((await world.inventory()).filter((thing) => thing.includes('web'))).toEqual([]);
    await world.up({ name: 'second', explicitSettings: { size: 1 } });
    expect(await run(['web:1'])).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('second, zk') as string,
    });
  });
});

describe('a repeated containers run', () => {
  it('creates missing containers, starts stopped ones, and leaves the others alone', async () => {
    await run(['--replicas', '2', 'web:1']);
    await world.engine.stopContainer('web-1', { timeoutMs: 0 });
    const again = await json(['--replicas', '3', 'web:1']);
    expect([again.exitCode, actions(again.document)]).toEqual([0, ['web-1 started', 'web-2 kept', 'web-3 created']]);
    expect(again.document).toMatchObject({ changed: true });
    const third = await json(['--replicas', '3', 'web:1']);
    expect([actions(third.document), third.document['changed']]).toEqual([
      ['web-1 kept', 'web-2 kept', 'web-3 kept'],
      false,
    ]);
  });

  it('starts a container that a killed run had created', async () => {
    const start = world.engine.startContainer.bind(world.engine);
    world.engine.startContainer = async () => Promise.reject(new ZkdError('failure', 'killed'));
    const remove = world.engine.removeContainer.bind(world.engine);
    world.engine.removeContainer = async () => undefined;
    await run(['web:1']);
    Object.assign(world.engine, { startContainer: start, removeContainer: remove });
    expect(world.engine.container('web-1').state).toBe('created');
    expect(actions((await json(['web:1'])).document)).toEqual(['web-1 started']);
  });

  it('ignores the order of unordered settings', async () => {
    const one = [
      '--env',
      'A=1',
      '--env',
      'B=2',
      '-p',
      '80',
      '-p',
      '81',
      '--label',
      'x',
      '--label',
      'y',
      '--metadata',
      'm=1',
      '--metadata',
      'n=2',
    ];
    const two = [
      '--metadata',
      'n=2',
      '--metadata',
      'm=1',
      '--label',
      'y',
      '--label',
      'x',
      '-p',
      '81',
      '-p',
      '80',
      '--env',
      'B=2',
      '--env',
      'A=1',
    ];
    await run([...one, 'web:1']);
    expect((await json([...two, 'web:1'])).document).toMatchObject({ changed: false });
  });

  it("warns if the ensemble's servers have changed", async () => {
    await run(['web:1']);
    await world.engine.stopContainer('web-1', { timeoutMs: 0 });
    await world.down({ volumes: true });
    await world.up({ explicitSettings: { size: 1, clientPort: 12_181 } });
    const { exitCode, stdout, stderr } = await run(['--replicas', '2', 'web:1']);
    expect([exitCode, stdout]).toEqual([0, 'web-1: started (on ensemble "zk")\nweb-2: created (on ensemble "zk")\n']);
    expect(stderr).toContain('in web-1 is out of date; the ensemble is now at zkd-zk-1:12181');
  });

  it('leaves surplus replicas alone, and warns about them', async () => {
    await run(['--replicas', '3', 'web:1']);
    await world.engine.createContainer({ name: 'web-4', image: 'web:1' });
    const { exitCode, stderr } = await run(['web:1']);
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining('left unchanged: web-2, web-3') as string]);
    expect(stderr).not.toContain('web-4');
  });

  it.each([
    [['--env', 'A=2'], ['--env']],
    [
      ['--publish', '80', '--memory', '65m'],
      ['--publish', '--memory'],
    ],
    [
      ['--volume', 'other:/data', '--weight', '3', '--health', 'ignore'],
      ['--weight', '--health', '--volume'],
    ],
    [
      ['--tag', 'x', '--label', 'y', '--connect-env', 'Z'],
      ['--connect-env', '--tag', '--label'],
    ],
    [
      ['--restart', 'unless-stopped', '--user', '5', '--cpus', '1', '--health-cmd', 'x'],
      ['--cpus', '--user', '--restart', '--health-cmd'],
    ],
  ])('reports a conflict with different settings: %j', async (argv, differs) => {
    await run(['--env', 'A=1', 'web:1']);
    const before = world.engine.container('web-1').id;
    const same = argv.includes('--env') ? argv : ['--env', 'A=1', ...argv];
    const { document, exitCode } = await json([...same, 'web:1']);
    expect(exitCode).toBe(4);
    expect(document).toMatchObject({
      error: {
        code: 'conflict',
        details: { conflicts: [{ container: 'web-1', differs }] },
        suggestions: ['--name ANOTHER', expect.stringContaining('zkd containers rollout web') as string],
      },
    });
    expect(world.engine.container('web-1').id).toBe(before);
  });

  it('reports a conflict with a different image or command', async () => {
    world.engine.addImage('web:2');
    await run(['web:1']);
    expect(await run(['web:2', '--', 'serve'])).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining(
        'Container "web-1" was created with different settings: IMAGE, COMMAND',
      ) as string,
    });
  });

  it('names the other ensemble that owns a running container, and suggests a removal that needs a confirmation', async () => {
    await run(['web:1']);
    await world.up({ name: 'other', explicitSettings: { size: 1, clientPort: 13_181 } });
    const { exitCode, stderr } = await run(['--cluster', 'other', '--name', 'web-1', 'web:1']);
    expect(exitCode).toBe(4);
    expect(stderr).toContain('Container "web-1" belongs to ensemble "zk", and was created with different settings: ');
    const [, words = ''] = /To remove the service: zkd containers rm (.*)/.exec(stderr) ?? [];
    const remove = (...flags: string[]) => runCommand('containers:rm', [...words.split(' '), ...flags], world);
    // A pasted suggestion must not remove the running service of another ensemble without a confirmation.
    expect(await remove()).toMatchObject({ exitCode: 12 });
    expect(await remove('--force')).toMatchObject({ exitCode: 0 });
    expect(await run(['--cluster', 'other', 'web:1'])).toMatchObject({ exitCode: 0 });
  });

  it('says that pulling is disabled if the image is missing', async () => {
    const { exitCode, stderr } = await run(['--pull', 'never', 'web:2']);
    expect(exitCode).toBe(5);
    expect(stderr).toContain('it is not on this engine, and pulling is disabled (--pull or ZKD_PULL is "never")');
  });

  it.each([undefined, 'not JSON', '7'])(
    'reports a conflict with a container that it did not create (%s), and creates nothing',
    async (label) => {
      const labels: Record<string, string> = label === undefined ? {} : { 'zkd.run': label };
      await world.engine.createContainer({ name: 'web-2', image: 'web:1', labels });
      const { exitCode, stderr } = await run(['--replicas', '3', 'web:1']);
      expect([exitCode, stderr]).toEqual([
        4,
        expect.stringContaining('"web-2" was not created by zkd containers run') as string,
      ]);
      expect(stderr).not.toContain('docker rm');
      expect(await world.engine.findContainer('web-1')).toBeUndefined();
    },
  );

  it('shares the containers with a concurrent run of the same command', async () => {
    const both = await Promise.all([json(['--replicas', '3', 'web:1']), json(['--replicas', '3', 'web:1'])]);
    expect(both.map(({ exitCode, document }) => [exitCode, document['error']])).toEqual([
      [0, undefined],
      [0, undefined],
    ]);
    const [one = '', two = ''] = both.map(({ document }) =>
      JSON.stringify((document['containers'] as { id: string }[]).map(({ id }) => id)),
    );
    expect(one).toBe(two);
  });

  it('waits until the engine lists a container that another run is creating', async () => {
    await run(['web:1']);
    const { engine } = world;
    const find = engine.findContainer.bind(engine);
    const list = engine.listContainers.bind(engine);
    let lookups = 0;
    engine.findContainer = (name) => (name === 'web-1' && (lookups += 1) < 4 ? Promise.resolve(undefined) : find(name));
    engine.listContainers = async (labels) =>
      lookups === 0 ? (await list(labels)).filter(({ name }) => name !== 'web-1') : list(labels);
    expect(actions((await json(['web:1'])).document)).toEqual(['web-1 kept']);
    expect(lookups).toBe(4);
  });

  it('reports a conflict if another container takes the name at the last moment', async () => {
    const create = world.engine.createContainer.bind(world.engine);
    world.engine.createContainer = async (spec) => {
      world.engine.createContainer = create;
      await create({ name: 'web-1', image: 'web:1' });
      return create(spec);
    };
    expect(await run(['web:1'])).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('"web-1" was not created by') as string,
    });
  });
});

describe('a failed start', () => {
  it('leaves no container behind, and has the exit code of its cause', async () => {
    world.engine.occupyPort(8080);
    const { document, exitCode } = await json(['--publish', '8080:80', 'web:1']);
    expect([exitCode, document]).toMatchObject([
      4,
      { error: { code: 'conflict', details: { reason: 'port-taken', containers: [] } } },
    ]);
    expect(await world.engine.findContainer('web-1')).toBeUndefined();
  });

  it('is reported separately from the containers that did start', async () => {
    world.engine.onStart = ({ name }) => {
      if (name === 'web-2') throw new ZkdError('failure', 'Cannot start container: no such program');
    };
    const { document, exitCode } = await json(['--replicas', '3', 'web:1']);
    expect(exitCode).toBe(9);
    expect(document).toMatchObject({
      error: {
        code: 'partial',
        message: expect.stringContaining(
          'Only some of the 3 containers of service "web" are running: web-1, web-3\n  web-2: Cannot start container: no such program',
        ) as string,
        details: {
          containers: [
            { name: 'web-1', action: 'created' },
            { name: 'web-3', action: 'created' },
          ],
          failed: [{ name: 'web-2', error: 'Cannot start container: no such program' }],
        },
      },
    });
    expect(await world.engine.findContainer('web-2')).toBeUndefined();
    world.engine.onStart = undefined;
    expect(actions((await json(['--replicas', '3', 'web:1'])).document)).toEqual([
      'web-1 kept',
      'web-2 created',
      'web-3 kept',
    ]);
  });

  it('reports a container that cannot be removed', async () => {
    world.engine.occupyPort(8080);
    world.engine.failNext('removeContainer', new ZkdError('failure', 'device busy'));
    const { document, exitCode } = await json(['--publish', '8080:80', 'web:1']);
    expect([exitCode, document]).toMatchObject([
      4,
      {
        error: {
          message: expect.stringContaining('\nThe rollback failed to remove container web-1: device busy') as string,
          details: { reason: 'port-taken' },
        },
      },
    ]);
  });

  it('does not remove a container that existed before', async () => {
    await run(['--publish', '8080:80', 'web:1']);
    await world.engine.stopContainer('web-1', { timeoutMs: 0 });
    world.engine.occupyPort(8080);
    expect(await run(['--publish', '8080:80', 'web:1'])).toMatchObject({ exitCode: 4 });
    expect((await world.engine.findContainer('web-1'))?.state).toBe('exited');
  });

  it('is retried if the network was recreated in the meantime', async () => {
    await world.engine.createNetwork({ name: 'app' });
    const argv = ['--connect', 'zk:1', '--network', 'app', 'web:1'];
    await run(argv);
    await world.engine.stopContainer('web-1', { timeoutMs: 0 });
    await world.engine.removeNetwork('app');
    await world.engine.createNetwork({ name: 'app' });
    expect(actions((await json(argv)).document)).toEqual(['web-1 started']);
  });
});

describe('the image', () => {
  it('is pulled only if it is missing, or with --pull always', async () => {
    world.engine.onPull = () => ({});
    const first = await run(['web:9']);
    expect([first.exitCode, first.stderr]).toEqual([0, `Pulling image web:9 ...\n${NO_ENSEMBLE_AGENT}`]);
    const second = await run(['--replicas', '2', 'web:9']);
    expect(second.stderr).not.toContain('Pulling');
    const always = await run(['--replicas', '3', '--pull', 'always', 'web:9']);
    expect(always.stderr).toContain('Pulling');
  });

  it('causes exit code 5 if it is unavailable, and nothing is created', async () => {
    for (const flags of [[], ['--pull', 'never']]) {
      const { document, exitCode } = await json([...flags, 'web:9']);
      expect([exitCode, document]).toMatchObject([
        5,
        { error: { details: { reason: 'image-unavailable', image: 'web:9' } } },
      ]);
    }
    expect(await world.engine.findContainer('web-1')).toBeUndefined();
  });
});

describe('an interrupted containers run', () => {
  it('has created nothing if it was still pulling', async () => {
    const send = signalsFromNow();
    world.engine.onPull = () => new Promise(() => send('SIGINT'));
    expect(await run(['web:9'])).toMatchObject({ exitCode: 130 });
    expect(await world.engine.findContainer('web-1')).toBeUndefined();
  });

  it('leaves its containers running if it was already waiting', async () => {
    const send = signalsFromNow();
    world.engine.onStart = () => void setTimeout(() => send('SIGINT'), 100);
    expect(await run(['--wait', 'web:1'])).toMatchObject({ exitCode: 130 });
    expect(world.engine.container('web-1').state).toBe('running');
  });
});

describe('containers run --wait', () => {
  /** Registers a container as an agent would. */
  function register(name: string, more: object = {}): void {
    const { id, image } = world.engine.container(name);
    const data = formatRecord({
      service: 'web',
      id: name,
      address: '10.0.0.9',
      port: 80,
      registeredAtMs: Date.now(),
      payload: 'none',
      tags: [],
      metadata: {},
      weight: 1,
      container: { id, name, image: image.id },
      engine: world.engine.identity,
      ...more,
    });
    world.znodes.put(`/docker/web/${name}`, { data });
  }

  it('returns when all containers are registered', async () => {
    world.engine.onStart = ({ name }) => void setTimeout(() => register(name), name === 'web-2' ? 300 : 20);
    const startedAt = Date.now();
    const { document, exitCode, sessionStates } = await json(['--replicas', '2', '--wait', 'web:1']);
    expect([exitCode, actions(document)]).toEqual([0, ['web-1 created', 'web-2 created']]);
    expect(Date.now() - startedAt).toBeGreaterThanOrEqual(300);
    expect(sessionStates).toEqual(['closed']);
    expect((await json(['--replicas', '2', '--wait', 'web:1'])).document).toMatchObject({ changed: false });
  });

  it('counts an instance with a weight of 0 as registered', async () => {
    world.engine.onStart = ({ name }) => register(name, { weight: 0 });
    expect(await run(['--weight', '0', '--wait', 'web:1'])).toMatchObject({ exitCode: 0 });
  });

  it('reports the cause for each container after the timeout', async () => {
    world.engine.onStart = ({ name }) => {
      if (name !== 'web-4') register(name);
      if (name === 'web-2') world.engine.setHealth(name, 'unhealthy');
      if (name === 'web-3') world.engine.setHealth(name, 'starting');
    };
    const { document, exitCode } = await json(['--replicas', '4', '--wait', '--timeout', '500ms', 'web:1']);
    expect(exitCode).toBe(10);
    expect(document).toMatchObject({
      error: {
        message: expect.stringContaining('were not all registered within 500 ms\n  web-2: it is unhealthy') as string,
        suggestions: ['zkd cluster start zk', 'zkd containers ls web'],
        details: {
          lacking: [
            { container: 'web-2', cause: 'it is unhealthy' },
            { container: 'web-3', cause: 'its health check has not succeeded yet' },
            { container: 'web-4', cause: 'it has no record below /docker/web, and no agent is running' },
          ],
        },
      },
    });
  });

  it('reports that the engine has not run a health check yet', async () => {
    const check = ['--health-cmd', 'true', '--wait', '--timeout', '100ms'];
    expect((await run([...check, 'web:1'])).stderr).toContain('web-1: its health check has not run yet\n');
  });

  it('reads the records below --root, and requires usable ones', async () => {
    world.engine.onStart = ({ name }) => {
      const service = 'web';
      const id = world.engine.container(name).id;
      world.znodes.put(`/other/${service}/x`, {
        data: JSON.stringify({ name: service, id: 'x', zkd: { container: { id } } }),
      });
    };
    const { stderr, exitCode } = await run(['--wait', '--root', '/other', '--timeout', '200ms', 'web:1']);
    expect(exitCode).toBe(7);
    expect(stderr).toContain('web-1: ');
  });

  it('does not wait for a container that has exited, and shows the end of its log', async () => {
    world.engine.onStart = ({ name }) => {
      world.engine.log(name, 'cannot find its settings', 'stderr');
      world.engine.exit(name, 3);
    };
    const startedAt = Date.now();
    const { stderr, exitCode } = await run(['--wait', 'web:1']);
    expect([exitCode, Date.now() - startedAt < 5000]).toEqual([10, true]);
    expect(stderr).toContain('web-1: it is not running (exited, exit code 3)\n    | cannot find its settings');
  });

  it('starts nothing if ZooKeeper is unreachable', async () => {
    world.znodes.unreachable = 'nobody answers';
    expect(await run(['--wait', 'web:1'])).toMatchObject({ exitCode: 6 });
    expect(await world.engine.findContainer('web-1')).toBeUndefined();
  });

  it('is the only reason to require a session', async () => {
    const openError = new ZkdError('zookeeper-unavailable', 'No server responds');
    expect(await run(['web:1'], { openError })).toMatchObject({ exitCode: 0 });
  });
});
