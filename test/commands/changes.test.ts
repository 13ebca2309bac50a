/**
 * Every changing command takes the same steps. A new command has to be listed here, as a reading or a changing one.
 * test/e2e/changes.test.ts checks the same promises on real servers.
 */
import { readFile } from 'node:fs/promises';
import { describe, expect, it, vi } from 'vitest';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { snapshotOf } from '../support/data-files.js';
import { loseData } from '../support/scenarios/lost-members.js';
import { createChangeWorld, type ChangeWorld } from '../support/worlds/change-world.js';

useFakeHostPorts();

const READING = [
  'cluster:backup:inspect cluster:env cluster:inspect cluster:ls cluster:ps cluster:status cluster:top',
  'cluster:df cluster:helper-pod cluster:trace',
  'cluster:user:ls cluster:wait completion completion:candidates config:diff config:exec config:export config:get',
  'config:ls config:watch containers:diff containers:inspect containers:ls containers:resolve containers:watch doctor',
  'containers:logs containers:wait',
  'help lb:ls leader:inspect leader:ls leader:watch lock:graph lock:inspect lock:ls lock:watch session:inspect',
  'session:ls znode:acl:get znode:diff znode:du znode:get znode:history znode:ls znode:stat znode:tree',
  'lock:wait znode:wait znode:watch',
  // Each line of the shell is one of the commands in these lists.
  'znode:shell',
  'compose:status remote:ls',
  'znode:quota:get',
].flatMap((line) => line.split(' '));

/** These commands add, start or stop something, or run the user's own command. The arguments only have to parse. */
const WITHOUT_DRY_RUN: Readonly<Record<string, string>> = {
  'cluster:exec': '--member 9 -- true',
  'containers:exec': 'missing -- true',
  'cluster:fault': 'kill 9',
  'cluster:heal': 'other',
  'cluster:restart': '--member 9',
  'cluster:shell': '--member 9',
  'cluster:start': '--member 9',
  'cluster:stop': '--member 1 --member 2',
  'leader:run': '/leaders/cron',
  'lock:hold': '/locks/job --pid 4194303',
  'lock:run': '/locks/job',
  'znode:create': '/new/child --parents --ephemeral --container',
};

interface Scenario {
  /** Arguments with which the command changes something. */
  readonly line: string;
  /** Arguments that the command rejects after they were parsed. */
  readonly rejected?: string;
  readonly asks?: true;
  /** No agent and no client runs here, so the command fails after its first changes. */
  readonly fails?: true;
  readonly env?: Readonly<Record<string, string>>;
  prepare?(world: ChangeWorld): Promise<unknown>;
}

const WEB = '--service web --port 80';
const withContainer = (world: ChangeWorld) => world.prepare('containers:run', `${WEB} web:1`);
async function withService(world: ChangeWorld) {
  await withContainer(world);
  await world.prepare('containers:agent', '--once');
}
async function withBalancer(world: ChangeWorld) {
  await withService(world);
  await world.prepare('lb:up', 'web');
}
async function withUser(world: ChangeWorld) {
  await world.prepare('cluster:down', '--volumes');
  await world.prepare('cluster:up', '--secure');
  await world.prepare('cluster:user:add', 'alice --out ~/alice');
}

const WITH_DRY_RUN: Readonly<Record<string, Scenario>> = {
  'cluster:backup': { line: '~/zk.tar.gz --no-verify', rejected: '~/zk.tar.gz --cluster other' },
  'cluster:down': { line: '--volumes --force', rejected: '--volumes', prepare: withContainer },
  'cluster:drill': {
    line: '--scenario expire --junit ~/keys.yaml',
    rejected: '--scenario kill-all',
    asks: true,
    fails: true,
  },
  'cluster:logs': { line: '--export ~/logs', rejected: '--export ~/data' },
  'cluster:purge': {
    line: '--keep 3',
    rejected: '--cluster other',
    asks: true,
    async prepare(world) {
      for (const zxid of [1, 2, 3]) world.put('zkd-zk-1', `/data/version-2/snapshot.${zxid}`, snapshotOf('tree'));
    },
  },
  'cluster:rescue': {
    line: '',
    rejected: 'other',
    asks: true,
    async prepare(world) {
      await loseData(world, [2, 3]);
    },
  },
  'cluster:restore': {
    line: '~/zk.tar.gz zk --replace',
    rejected: '~/zk.tar.gz zk',
    prepare: (world) => world.prepare('cluster:backup', '~/zk.tar.gz --no-verify'),
  },
  'cluster:rm': { line: '--force --volumes', rejected: '--volumes' },
  'cluster:run': {
    line: '--size 1',
    rejected: '--size 1 --image missing:1 --pull never',
    prepare: (world) => world.prepare('cluster:down', '--volumes'),
  },
  'cluster:up': {
    line: '--rebuild 2 --size 1',
    rejected: '--rebuild 2 --image missing:1 --pull never --yes',
    asks: true,
  },
  'cluster:user:add': { line: 'alice --renew --out ~/alice', rejected: 'alice --out ~/other', prepare: withUser },
  'cluster:user:rm': { line: 'alice', rejected: 'alice --cluster other', prepare: withUser },
  'config:apply': { line: '~/keys.yaml', rejected: '~/template', asks: true },
  'config:render': { line: '~/template --out ~/keys.yaml', rejected: '~/template --out ~/data' },
  'config:rm': { line: 'shop --recursive', rejected: 'shop/url --version 7', asks: true },
  'config:set': { line: 'shop/url new', rejected: 'shop/url new --version 7' },
  'config:status': {
    line: '--forget web-1:/app.env',
    async prepare(world) {
      await withContainer(world);
      await world.prepare('config:sync', 'shop --target web-1:/app.env');
    },
  },
  'config:sync': {
    line: 'shop --target web-1:/app.env',
    rejected: 'shop --target missing:/app.env',
    prepare: withContainer,
  },
  'containers:agent': { line: '--once', prepare: withContainer },
  'containers:deregister': { line: 'web-1', rejected: 'missing', prepare: withService },
  'containers:drain': { line: 'web-1', rejected: 'missing', prepare: withService },
  'containers:register': { line: `web-1 ${WEB} --persistent`, rejected: `missing ${WEB}`, prepare: withContainer },
  'containers:restart': { line: 'web', rejected: 'missing', prepare: withService },
  'containers:rm': {
    line: 'web --force',
    rejected: 'web',
    async prepare(world) {
      await withService(world);
      // This container belongs to the remote of the tests below.
      await world.prepare('containers:run', `${WEB} --name remote --connect 127.0.0.1:2181 --network zkd-zk web:1`);
    },
  },
  'containers:rollout': {
    line: 'web --image web:2 --timeout 100ms',
    rejected: 'web --image web:3 --pull never',
    prepare: withService,
    fails: true,
  },
  'containers:run': { line: `${WEB} web:1`, rejected: `${WEB} --pull never web:3` },
  'containers:start': {
    line: 'web',
    rejected: 'missing',
    async prepare(world) {
      await withService(world);
      await world.prepare('containers:stop', 'web');
    },
  },
  'containers:stop': { line: 'web', rejected: 'missing', prepare: withService },
  'containers:undrain': {
    line: 'web-1',
    rejected: 'missing',
    async prepare(world) {
      await withService(world);
      await world.prepare('containers:drain', 'web-1');
    },
  },
  'lb:rm': { line: 'web --force', rejected: 'web', prepare: withBalancer },
  'lb:sync': {
    line: '',
    async prepare(world) {
      await withBalancer(world);
      await world.prepare('containers:deregister', 'web-1');
    },
  },
  'lb:up': { line: 'web', rejected: 'web --image missing:1 --pull never', prepare: withService },
  'leader:resign': {
    line: '/leaders/cron',
    rejected: '/app',
    async prepare({ znodes }) {
      znodes.onRequest = ({ method, path }) => {
        if (method === 'watchNode' && znodes.text(path) === '__REVOKE__') znodes.remove(path);
      };
    },
  },
  'lock:break': { line: '/locks/job --force', rejected: '/locks/job' },
  'znode:acl:set': { line: '/app world:anyone:ra', rejected: '/app nobody' },
  'znode:cp': { line: '/app /copy/of/app', rejected: '/missing /copy/of/app' },
  'znode:edit': { line: '/app/config', rejected: '/missing', env: { VISUAL: 'echo edited >' } },
  'znode:export': { line: '/app ~/keys.yaml', rejected: '/missing ~/keys.yaml' },
  'znode:find': { line: '/app --name config --delete', rejected: '/app --delete --yes', asks: true },
  'znode:import': {
    line: '~/app.jsonl /copy/of/app',
    rejected: '~/keys.yaml /copy/of/app',
    prepare: (world) => world.prepare('znode:export', '/app ~/app.jsonl'),
  },
  'znode:mv': { line: '/app /moved/app --parents', rejected: '/app /moved/app' },
  'znode:quota:rm': {
    line: '/app',
    rejected: '/app/config',
    prepare: (world) => world.prepare('znode:quota:set', '/app --count 5'),
  },
  'znode:quota:set': { line: '/app --count 5', rejected: '/missing --count 5' },
  'znode:restore': { line: '/old --from-dir ~/data', rejected: '/never --from-dir ~/data', asks: true },
  'znode:rm': { line: '/app --recursive', rejected: '/zookeeper --recursive --yes', asks: true },
  'znode:set': { line: '/app/config green', rejected: '/app/config green --create --version 1' },
};

/**
 * Four-letter words do not count as mutations here (see cluster/query.test.ts). The UI needs a socket, so
 * test/e2e/ui.test.ts covers it. The `remote` commands have no ensemble as their target (see remote/).
 * Neither has `cluster unpack` (see cluster/unpack.test.ts). The `compose` commands run docker compose, which needs a
 * real engine (see test/e2e/compose/).
 */
const TESTED_ELSEWHERE = [
  'cluster:query',
  'cluster:unpack',
  'compose:down',
  'compose:up',
  'remote:add',
  'remote:rm',
  'ui',
];

interface ManifestCommand {
  readonly changes: boolean | readonly string[];
  readonly flags: Readonly<Record<string, { readonly env?: string } | undefined>>;
}
const manifest = JSON.parse(await readFile(new URL('../../oclif.manifest.json', import.meta.url), 'utf8')) as {
  readonly commands: Readonly<Record<string, ManifestCommand>>;
};
const idsWhere = (test: (command: ManifestCommand) => boolean): string[] =>
  Object.entries(manifest.commands).flatMap(([id, command]) => (test(command) ? [id] : []));

/** How the output may name the target: `ensemble "zk"`, a summary that starts with the name, or the addresses. */
const TARGET = /ensemble "zk"|^zk: |127\.0\.0\.1:2181|zkd-zk-1:2181/m;
const REJECTIONS = [2, 3, 4, 5, 12];

async function worldFor(id: string): Promise<ChangeWorld> {
  const world = await createChangeWorld();
  await WITH_DRY_RUN[id]?.prepare?.(world);
  return world;
}

it('every command of the manifest is listed as read-only or changing, as it declares', () => {
  const hasDryRun = ({ flags }: ManifestCommand) => flags['dry-run'] !== undefined;
  expect(idsWhere((one) => !one.changes && !hasDryRun(one)).sort()).toEqual(READING.toSorted());
  expect(idsWhere((one) => Boolean(one.changes) && !hasDryRun(one)).sort()).toEqual(
    Object.keys(WITHOUT_DRY_RUN).sort(),
  );
  expect(idsWhere((one) => Boolean(one.changes) && hasDryRun(one)).sort()).toEqual(
    [...Object.keys(WITH_DRY_RUN), ...TESTED_ELSEWHERE].sort(),
  );
  expect(idsWhere((one) => !one.changes && hasDryRun(one))).toEqual([]);
});

describe.each(Object.entries(WITH_DRY_RUN))('%s', (id, { line, rejected, asks, fails, env }) => {
  it('changes nothing with ZKD_DRY_RUN, and names the target with and without it', async () => {
    const world = await worldFor(id);
    const dryEnv = { ...env, ZKD_DRY_RUN: 'true' };
    const dry = await world.run(id, line, { env: dryEnv, tty: true, answer: () => expect.fail('A dry run has asked') });
    expect(dry.exitCode, dry.stderr).toBe(0);
    expect(dry.mutations).toEqual([]);
    expect(dry.stderr).toMatch(/Dry run.*: nothing was changed, because\s+ZKD_DRY_RUN is set/);
    expect(dry.stdout + dry.stderr).toMatch(TARGET);
    expect(dry.stdout, 'the plan').not.toBe('');

    const json = await world.run(id, `--json ${line}`, { env: dryEnv });
    expect([JSON.parse(json.stdout), json.mutations]).toMatchObject([{ dryRun: true }, []]);

    const real = await world.run(id, line, { ...(env && { env }), tty: true, answer: () => true });
    expect(real.mutations, real.stderr).not.toEqual([]);
    if (fails) return;
    expect(real.exitCode, real.stderr).toBe(0);
    expect(real.stdout + real.stderr).toMatch(TARGET);
  });

  it(asks ? 'names the target in its question, and changes nothing without a "yes"' : 'asks nothing', async () => {
    const world = await worldFor(id);
    const questions: string[] = [];
    const decline = (question: string) => {
      questions.push(question);
      return false;
    };
    const declined = await world.run(id, line, { ...(env && { env }), tty: true, answer: decline });
    expect(questions).toEqual(asks ? [expect.stringMatching(TARGET)] : []);
    if (!asks) return;
    expect(declined).toMatchObject({ exitCode: 12, mutations: [] });
    const unasked = await world.run(id, line);
    expect([unasked.exitCode, unasked.mutations]).toEqual([expect.toBeOneOf([2, 12]), []]);
  });

  if (rejected !== undefined) it('changes nothing if it rejects its input', () => expectRejection(id, rejected));
});

describe.each(Object.entries(WITHOUT_DRY_RUN))('%s', (id, rejected) => {
  it('changes nothing if it rejects its input', () => expectRejection(id, rejected));
});

describe('with ZKD_DRY_RUN, a command without a dry run', () => {
  const env = { ZKD_DRY_RUN: '1' };
  const REJECTED_LINES = [
    ['cluster:fault', 'kill 1'],
    ['cluster:heal', ''],
    ['cluster:restart', ''],
    ['cluster:shell', ''],
    ['cluster:start', ''],
    ['cluster:stop', ''],
    ['leader:run', '/leaders/new --once --container zkd-zk-1'],
    ['lock:hold', '/locks/new'],
    ['znode:create', '/new'],
  ] as const;
  const PROGRAM_LINES = [
    ['cluster:exec', '--member 1 -- true'],
    ['containers:exec', 'web -- true'],
    ['leader:run', '/leaders/new --once -- true'],
    ['lock:run', '/locks/new -- true'],
  ] as const;

  it('is listed here', () => {
    const listed = new Set([...REJECTED_LINES, ...PROGRAM_LINES].map(([id]) => id));
    expect([...listed].sort()).toEqual(Object.keys(WITHOUT_DRY_RUN).sort());
  });

  it.each(REJECTED_LINES)('exits with 2 before any change: %s %s', async (id, line) => {
    const { exitCode, stderr, mutations } = await (await worldFor(id)).run(id, line, { env });
    expect({ exitCode, mutations }).toEqual({ exitCode: 2, mutations: [] });
    expect(stderr).toContain('has no dry run');
  });

  it.each(PROGRAM_LINES)("still runs the user's program: %s %s", async (id, line) => {
    const world = await worldFor(id);
    await withService(world);
    const { exitCode, stderr, mutations } = await world.run(id, line, { env });
    expect(exitCode, stderr).toBe(0);
    expect(mutations).not.toEqual([]);
  });

  it('exits with 2 as a line of znode shell', async () => {
    const world = await createChangeWorld();
    const result = await world.run('znode:shell', '', { env, input: 'create /new\n' });
    expect(result).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('has no dry run') as string,
      mutations: [],
    });
  });

  it.each([
    ['false', 0],
    ['', 0],
    ['ture', 2],
  ])('takes the value "%s" as a reason to exit with %i', async (ZKD_DRY_RUN, exitCode) => {
    const world = await createChangeWorld();
    expect(await world.run('znode:create', '/new', { env: { ZKD_DRY_RUN } })).toMatchObject({ exitCode });
  });
});

async function expectRejection(id: string, line: string): Promise<void> {
  const { exitCode, stderr, mutations } = await (await worldFor(id)).run(id, line);
  expect(exitCode, stderr).toBeOneOf(REJECTIONS);
  expect(stderr).not.toMatch(/Unknown flag|Unexpected argument|arguments? (is|are) required/);
  expect(mutations).toEqual([]);
}

const CHANGING_WITH_SESSION = idsWhere(
  ({ changes, flags }) => Boolean(changes) && flags['auth-file']?.env !== undefined,
).filter((id) => !id.startsWith('compose:'));
/** Without --network, these commands take the ensemble from ZKD_CLUSTER, because they need its network. */
const NETWORK = '--network zkd-zk';
const SESSION_LINES: Readonly<Record<string, string>> = {
  'cluster:query': 'srst',
  'containers:exec': 'web -- true',
  'containers:run': `${WEB} ${NETWORK} web:1`,
  'lb:up': `web ${NETWORK}`,
  'leader:run': '/leaders/new --once -- true',
  'lock:hold': '/locks/new',
  'lock:run': '/locks/new -- true',
  'znode:create': '/new',
  ui: '--write',
};

describe('if ZKD_CONNECT and ZKD_CLUSTER point to different ensembles', () => {
  it.each(CHANGING_WITH_SESSION)('%s fails', async (id) => {
    const world = await worldFor(id);
    const scenario = WITH_DRY_RUN[id];
    const env = { ...scenario?.env, ZKD_CONNECT: '127.0.0.1:2181', ZKD_CLUSTER: 'staging' };
    const line = SESSION_LINES[id] ?? scenario?.line ?? '';
    const { exitCode, stderr, mutations } = await world.run(id, line, { env, tty: true, answer: () => true });
    expect({ exitCode, mutations }).toEqual({ exitCode: 2, mutations: [] });
    expect(stderr).toContain('ZKD_CONNECT points to ensemble "zk"');
  });
});

describe('on a protected remote', () => {
  const changingOnlyFiles = ['config:render', 'znode:export'];
  const changingData = CHANGING_WITH_SESSION.filter((id) => !changingOnlyFiles.includes(id));
  const lineOf = (id: string) => SESSION_LINES[id] ?? WITH_DRY_RUN[id]?.line ?? '';
  const envOf = (id: string) => ({ ...WITH_DRY_RUN[id]?.env, ZKD_CLUSTER: 'prod' });
  async function protectedWorld(id: string) {
    const world = await worldFor(id);
    await world.prepare('remote:add', 'prod --connect 127.0.0.1:2181 --protect');
    return world;
  }

  it('an empty list suggests no change', async () => {
    const world = await protectedWorld('znode:create');
    const { stderr } = await world.run('leader:ls', '/zookeeper', { env: { ZKD_CLUSTER: 'prod' } });
    expect(stderr).toContain('No election was found');
    expect(stderr).not.toContain('leader run');
  });

  it.each(changingData)('%s changes nothing without a confirmation, and has --yes', async (id) => {
    expect(manifest.commands[id]?.flags).toHaveProperty('yes');
    const world = await protectedWorld(id);
    const unasked = await world.run(id, lineOf(id), { env: envOf(id) });
    expect(unasked).toMatchObject({ exitCode: 2, mutations: [] });
    expect(unasked.stderr).toContain('is protected');

    const answer = vi.fn(() => false);
    const declined = await world.run(id, lineOf(id), { env: envOf(id), tty: true, answer });
    expect(declined, declined.stderr).toMatchObject({ exitCode: 12, mutations: [] });
    expect(answer.mock.calls).toEqual([[expect.stringContaining('protected remote "prod"')]]);
  });

  it.each([
    ['containers:agent', ''],
    ['lb:sync', '--watch'],
    ['config:sync', 'shop --target web-1:/app.env --watch'],
    ['config:apply', '~/keys.yaml --prune'],
  ])('%s %s asks, too', async (id, line) => {
    const world = await protectedWorld(id);
    const declined = await world.run(id, line, { env: envOf(id), tty: true, answer: () => false });
    expect(declined, declined.stderr).toMatchObject({ exitCode: 12, mutations: [] });
  });

  it.each(changingOnlyFiles)('%s needs no confirmation', async (id) => {
    const world = await protectedWorld(id);
    const { exitCode, stderr } = await world.run(id, lineOf(id), { env: envOf(id) });
    expect(exitCode, stderr).toBe(0);
  });
});

it('lb:sync names the ensemble of a balancer that follows another one', async () => {
  const world = await worldFor('lb:rm');
  world.znodes.remove('/zkd/registry');
  const { exitCode, stderr } = await world.run('lb:sync', 'web --connect other:2181');
  expect([exitCode, stderr]).toEqual([3, expect.stringContaining('follows another registry: ensemble "zk"')]);
});
