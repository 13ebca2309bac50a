import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { execa } from 'execa';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { FakeEngine } from '../../fakes/fake-engine.js';
import { FakeMembers } from '../../fakes/fake-members.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import { signalsFromNow } from '../../support/signals.js';
import { CONNECT, createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

let world: ZnodeWorld;
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-trees-'));
});
afterAll(() => rm(folder, { recursive: true }));
const SECRET = [{ scheme: 'digest', id: 'a:b', permissions: ['read', 'delete'] }] as const;
beforeEach(() => {
  world = createZnodeWorld();
  world.znodes.put('/app/config', { data: 'blue' });
  world.znodes.put('/app/jobs/a', { data: 'x'.repeat(100) });
  world.znodes.put('/app/jobs/b', { data: 'y' });
  world.znodes.put('/app/jobs/c', { mode: 'container' });
});

/** Creates an ephemeral node whose session lasts for the entire test, and returns the id of that session. */
async function ephemeral(path: string): Promise<string> {
  const session = await openFakeSession(world.znodes);
  await session.create(path, Buffer.from('me'), { mode: 'ephemeral' });
  return session.id;
}

const paths = () => world.znodes.tree.paths.filter((path) => path !== '/' && !path.startsWith('/zookeeper'));

describe('znode rm', () => {
  it('removes a single node, but not one with children', async () => {
    expect(await world.run('rm', ['/app/config'])).toMatchObject({
      stdout: `/app/config: removed (on ${CONNECT})\n`,
      exitCode: 0,
    });
    expect((await world.json('rm', ['/app/jobs/a'])).document).toEqual({
      path: '/app/jobs/a',
      removed: 1,
      dryRun: false,
    });
    expect(await world.json('rm', ['/app'])).toMatchObject({
      exitCode: 4,
      document: { error: { details: { reason: 'not-empty' } } },
    });
    expect(await world.run('rm', ['/none'])).toMatchObject({ exitCode: 3 });
    expect(paths()).toEqual(['/app', '/app/jobs', '/app/jobs/b', '/app/jobs/c']);
  });

  it('suggests --recursive for a node with children', async () => {
    expect((await world.run('rm', ['/app'])).stderr).toContain('zkd znode rm /app --recursive');
  });

  it('suggests a search that removes what a wildcard stands for', async () => {
    world.znodes.putAll(['/app/t.1/a', '/app/t.2', '/app/tx3', '/app/jobs/t.4']);
    const { exitCode, stderr } = await world.run('rm', ['-r', '/app/t.*']);
    expect(exitCode).toBe(3);
    const words = /zkd znode find (.*)/.exec(stderr)?.[1]?.replaceAll("'", '').split(' ') ?? [];
    expect((await world.json('find', [...words, '--yes'])).document['paths']).toEqual(['/app/t.1', '/app/t.2']);
  });

  it('removes a tree only after confirmation, and prints the count first', async () => {
    await ephemeral('/app/alive');
    const { stderr, exitCode } = await world.run('rm', ['/app', '--recursive']);
    expect(exitCode).toBe(2);
    expect(stderr).toContain('--yes');
    const agreed = await world.run('rm', ['/app', '-r', '--yes']);
    expect(agreed).toMatchObject({
      stdout: `/app: removed, 7 znodes (on ${CONNECT})\n`,
      stderr: expect.stringMatching(/^"\/app": 7 znodes, 1 of them ephemeral\nWarning: .*lose a lock.*\n$/) as unknown,
      exitCode: 0,
    });
    expect(paths()).toEqual([]);
  });

  it.each(['/', '/zookeeper'])('refuses to remove %s, even with --recursive and --yes', async (path) => {
    for (const argv of [[path], [path, '-r', '--yes']]) {
      expect(await world.json('rm', argv)).toMatchObject({
        exitCode: 12,
        sessions: [],
        document: { error: { code: 'refused' } },
      });
    }
  });

  it('is conditional with --version', async () => {
    expect(await world.run('rm', ['/app/config', '--version', '1'])).toMatchObject({ exitCode: 4 });
    expect(await world.run('rm', ['/app/config', '--version', '0'])).toMatchObject({ exitCode: 0 });
    expect(await world.run('rm', ['/app', '-r', '--yes', '--version', '0'])).toMatchObject({ exitCode: 2 });
  });

  it('removes everything else, and lists the nodes that it may not remove', async () => {
    world.znodes.put('/app/locked', { acl: [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] });
    world.znodes.put('/app/locked/inner');
    const { exitCode, document } = await world.json('rm', ['/app', '-r', '--yes']);
    expect(exitCode).toBe(9);
    expect(document).toMatchObject({ error: { code: 'partial', details: { removed: 5 } } });
    expect(paths()).toEqual(['/app', '/app/locked', '/app/locked/inner']);
  });
});

describe('znode tree', () => {
  it('draws sizes, kinds and owners', async () => {
    const owner = await ephemeral('/app/alive');
    expect((await world.run('tree', ['/app'])).stdout).toBe(`/app
├─ alive  2 bytes  ephemeral ${owner}
├─ config  4 bytes
└─ jobs
   ├─ a  100 bytes
   ├─ b  1 byte
   └─ c  container

7 znodes
`);
  });

  it('reports how many nodes it omits', async () => {
    const { stdout } = await world.run('tree', ['/app', '--depth', '2', '--width', '2']);
    expect(stdout).toBe(`/app
├─ config  4 bytes
└─ jobs
   ├─ a  100 bytes
   ├─ b  1 byte
   └─ (1 more)

5 znodes, 1 omitted along with their descendants
`);
    expect((await world.run('tree', ['/app', '--depth', '1'])).stdout).toContain(
      '3 omitted along with their descendants',
    );
  });

  it('marks nodes that may not be listed, and exits with 9', async () => {
    world.znodes.put('/app/secret', { acl: [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] });
    world.znodes.put('/app/secret/inner');
    const { stdout, exitCode } = await world.run('tree', ['/app']);
    expect(exitCode).toBe(9);
    expect(stdout).toMatch(/└─ secret {2}denied$/m);
    expect(await world.json('tree', ['/app'])).toMatchObject({
      exitCode: 9,
      document: { path: '/app', denied: ['/app/secret'], root: { name: 'app' } },
    });
  });
});

describe('znode du', () => {
  it('lists the largest subtree first and the total last', async () => {
    world.znodes.put('/app/large', { data: 'z'.repeat(500) });
    expect((await world.run('du', ['/app'])).stdout).toBe(`BYTES  NODES  EPHEMERAL  PATH
500    1      0          /app/large
101    4      0          /app/jobs
4      1      0          /app/config
605    7      0          /app
`);
    expect((await world.run('du', ['/app', '-o', 'name'])).stdout).toBe('/app/large\n/app/jobs\n/app/config\n/app\n');
    expect((await world.json('du', ['/app', '--depth', '2'])).document).toMatchObject({
      path: '/app',
      root: { nodes: 7, bytes: 605, ephemerals: 0 },
      entries: [
        { path: '/app/large' },
        { path: '/app/jobs', bytes: 101 },
        { path: '/app/jobs/a' },
        { path: '/app/config' },
        {},
        {},
      ],
    });
  });
});

describe('znode find', () => {
  const found = async (...argv: string[]) => (await world.run('find', argv)).stdout.split('\n').filter(Boolean);

  it('finds the nodes that match all conditions', async () => {
    const owner = await ephemeral('/app/alive');
    expect(await found('/app', '--name', '^[ab]$')).toEqual(['/app/jobs/a', '/app/jobs/b']);
    expect(await found('/app', '--data', 'blue')).toEqual(['/app/config']);
    expect(await found('/app', '--kind', 'container')).toEqual(['/app/jobs/c']);
    expect(await found('/', '--owner', owner.toUpperCase().replace('0X', '0x'))).toEqual(['/app/alive']);
    expect(await found('/app', '--name', 'c', '--kind', 'persistent')).toEqual(['/app/config']);
    expect(await found('/app', '--depth', '1')).toEqual(['/app', '/app/alive', '/app/config', '/app/jobs']);
    expect(await world.run('find', ['/app', '--name', 'nothing'])).toMatchObject({ stdout: '', exitCode: 0 });
    expect(await found('/app/alive', '--long')).toEqual([`/app/alive  2 bytes, ephemeral, ${owner}`]);
  });

  it('prints one document per line with --json', async () => {
    const lines = (await world.run('find', ['/app', '--name', '^[ab]$', '--json'])).stdout.trimEnd().split('\n');
    expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject([
      { path: '/app/jobs/a', stat: { dataLength: 100 } },
      { path: '/app/jobs/b', stat: { kind: 'persistent' } },
    ]);
  });

  it('exits when stdout is closed', async () => {
    expect(await world.run('find', ['/app'], { readerLeavesAfter: 1 })).toMatchObject({
      stdout: '/app\n',
      exitCode: 0,
    });
  });

  it.each([
    ['--name', '('],
    ['--kind', 'large'],
    ['--depth', '-1'],
  ])('rejects %s %s', async (flag, value) => {
    expect(await world.run('find', ['/app', flag, value])).toMatchObject({ exitCode: 2, stdout: '', sessions: [] });
  });
});

describe('znode export and import', () => {
  it('restore a tree as it was', async () => {
    const file = join(folder, 'app.jsonl');
    const exported = await world.json('export', ['/app', file]);
    expect(exported).toMatchObject({ exitCode: 0, document: { root: '/app', nodes: 6, bytes: 105, file } });
    expect((await stat(file)).mode & 0o777).toBe(0o600);
    await world.run('rm', ['/app', '-r', '--yes']);
    const imported = await world.run('import', [file]);
    expect(imported).toMatchObject({ stdout: `/app: 6 created (on ${CONNECT})\n`, exitCode: 0 });
    expect(await world.run('diff', [`file:${file}`, '/app'])).toMatchObject({ stdout: '', exitCode: 0 });
    expect((await world.json('import', [file, '/copy/of/it'])).document).toMatchObject({
      target: '/copy/of/it',
      created: 6,
      dryRun: false,
    });
    expect(world.znodes.text('/copy/of/it/config')).toBe('blue');
  });

  it('omit the ACLs with --ignore-acl', async () => {
    world.znodes.put('/guarded', { acl: [{ scheme: 'world', id: 'anyone', permissions: ['read'] }] });
    const { stdout } = await world.run('export', ['/guarded']);
    await world.run('import', ['-', '/open', '--ignore-acl'], { input: stdout });
    expect((await world.run('acl:get', ['/open'])).stdout).toBe('world:anyone:cdrwa\n');
  });

  it('work with pipes', async () => {
    const { stdout, exitCode } = await world.run('export', ['/app']);
    expect(exitCode).toBe(0);
    const lines = stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(lines[0]).toMatchObject({ format: 'zkd-znodes', root: '/app' });
    expect(lines.at(-1)).toMatchObject({ end: true, nodes: 6 });
    expect(await world.run('import', ['-', '/copy'], { input: stdout })).toMatchObject({
      stdout: `/copy: 6 created (on ${CONNECT})\n`,
      exitCode: 0,
    });
  });

  it('record the zxids of the servers before and after the export, if they are available', async () => {
    let zxid = 0x100000005;
    const queryServer = new FakeMembers(new FakeEngine()).probeWith(async (address) => {
      if (address.host === 'zoo-1') throw new Error('refused');
      return `Zookeeper version: 3.9.3\nZxid: 0x${(zxid++).toString(16)}\nMode: follower\n`;
    });
    const file = join(folder, 'zxid.jsonl');
    const { document } = await world.json('export', ['/app', file], { queryServer });
    expect(document).toMatchObject({ firstZxid: '0x100000005', lastZxid: '0x100000006' });
    expect((await world.json('export', ['/app', file])).document).toMatchObject({ firstZxid: null, lastZxid: null });
  });

  it('leave no incomplete file after a failure', async () => {
    const file = join(folder, 'half.jsonl');
    expect(await world.run('export', ['/none', file])).toMatchObject({ exitCode: 3 });
    world.znodes.failNext('get', 'session-expired', { path: '/app/jobs/a' });
    expect(await world.run('export', ['/app', file])).toMatchObject({ exitCode: 6 });
    expect((await readdir(folder)).filter((name) => name.startsWith('half'))).toEqual([]);
    expect((await world.run('export', ['/app', join(folder, 'no/such/folder')])).exitCode).toBe(2);
  });

  it('keep the readable nodes if others cannot be read', async () => {
    world.znodes.put('/app/secret', { data: 'hidden', acl: [...SECRET] });
    const file = join(folder, 'partial.jsonl');
    expect(await world.json('export', ['/app', file])).toMatchObject({
      exitCode: 9,
      document: { error: { details: { failed: [{ path: '/app/secret' }] } } },
    });
    expect(await readFile(file, 'utf8')).not.toContain('hidden');
  });

  it('exit quietly when stdout is closed', async () => {
    expect(await world.run('export', ['/app'], { readerLeavesAfter: 0 })).toMatchObject({
      stdout: '',
      stderr: '',
      exitCode: 0,
    });
  });

  it('keep, overwrite or mirror existing nodes, depending on --mode', async () => {
    const file = join(folder, 'modes.jsonl');
    await world.run('export', ['/app', file]);
    world.znodes.put('/app/config', { data: 'red' });
    world.znodes.put('/app/extra');
    expect((await world.run('import', [file])).stdout).toBe(`/app: 5 unchanged, 1 kept as they were (on ${CONNECT})\n`);
    const dry = await world.json('import', [file, '--mode', 'mirror', '--dry-run']);
    expect(dry.document).toMatchObject({
      dryRun: true,
      plan: expect.arrayContaining([
        { path: '/app/config', action: 'changed' },
        { path: '/app/extra', action: 'removed' },
      ]) as object[],
    });
    expect(world.znodes.text('/app/config')).toBe('red');
    expect((await world.run('import', [file, '--mode', 'overwrite'])).stdout).toBe(
      `/app: 1 changed, 5 unchanged (on ${CONNECT})\n`,
    );
    expect(paths()).toContain('/app/extra');
    expect(await world.run('import', [file, '--mode', 'mirror'])).toMatchObject({ exitCode: 2, sessions: [] });
    expect((await world.run('import', [file, '--mode', 'mirror', '--prune'])).stdout).toBe(
      `/app: 1 removed, 6 unchanged (on ${CONNECT})\n`,
    );
    expect(paths()).not.toContain('/app/extra');
  });

  it('reject a file that is not an export, and invalid flags', async () => {
    const file = join(folder, 'wrong.jsonl');
    await writeFile(file, 'hello\n');
    expect(await world.run('import', [file])).toMatchObject({ exitCode: 2, stdout: '' });
    expect(await world.run('import', [join(folder, 'none')])).toMatchObject({ exitCode: 2, stdout: '', sessions: [] });
    expect(await world.run('import', [file, '--prune'])).toMatchObject({ exitCode: 2, sessions: [] });
    expect(await world.run('export', ['/app', '--json'])).toMatchObject({ exitCode: 2, sessions: [] });
  });
});

describe('znode cp', () => {
  it('copies within one ensemble', async () => {
    expect(await world.run('cp', ['/app', '/copy'])).toMatchObject({
      stdout: `/copy: 6 created (on ${CONNECT})\n`,
      exitCode: 0,
    });
    expect(await world.run('diff', ['/app', '/copy'])).toMatchObject({ stdout: '', exitCode: 0 });
    expect(await world.run('cp', ['/app', '/app/inside'])).toMatchObject({ exitCode: 12 });
  });

  it('opens a second session for another ensemble', async () => {
    const { sessions, sessionStates, exitCode } = await world.run('cp', ['/app', '/copy', '--to-connect', 'other:1']);
    expect(exitCode).toBe(0);
    expect(sessions.map(({ servers }) => servers[0]?.host)).toEqual(['zoo-1', 'other']);
    expect(sessionStates).toEqual(['closed', 'closed']);
    expect(await world.run('cp', ['/app', '/x', '--to-auth-file', 'f'])).toMatchObject({ exitCode: 2 });
    expect(await world.run('cp', ['/app', '/x', '--to-connect', 'a:1', '--to-cluster', 'b'])).toMatchObject({
      exitCode: 2,
    });
  });
});

describe('a tree that is larger than the read-ahead', () => {
  beforeEach(() => world.znodes.putAll(Array.from({ length: 1500 }, (_, number) => `/large/${number}`)));

  it.each([
    ['ls', ['/large', '-R'], 1500],
    ['diff', ['/app', '/large'], 1505],
  ] as const)(
    'is not read completely before %s prints its first line, or after stdout is closed',
    async (id, argv, lines) => {
      const read = () => new Set(world.znodes.requests.map(({ path }) => path)).size;
      let atFirst = 0;
      const complete = await world.run(id, argv, { onWrite: () => (atFirst ||= read()) > 0 });
      expect(complete.stdout.trimEnd().split('\n')).toHaveLength(lines);
      expect(atFirst).toBeLessThan(800);
      world.znodes.requests.length = 0;
      const { stdout } = await world.run(id, argv, { readerLeavesAfter: 1 });
      expect(stdout.trimEnd().split('\n')).toHaveLength(1);
      expect(read()).toBeLessThan(800);
    },
  );
});

describe('a path that is not a regular file', () => {
  it('is never replaced by an export, and is rejected beforehand if it is a folder', async () => {
    expect(await world.json('export', ['/app', folder])).toMatchObject({
      exitCode: 2,
      sessions: [],
      document: { error: { code: 'usage', message: expect.stringContaining('is a folder') as string } },
    });
    expect(await readdir(join(folder, '..'))).not.toContain(`${basename(folder)}.part`);
    const pipe = join(folder, 'pipe');
    await execa('mkfifo', [pipe]);
    const [reader, { exitCode }] = await Promise.all([readFile(pipe, 'utf8'), world.run('export', ['/app', pipe])]);
    expect({ exitCode, isPipe: (await stat(pipe)).isFIFO(), lines: reader.trimEnd().split('\n').length }).toEqual({
      exitCode: 0,
      isPipe: true,
      lines: 8,
    });
  });

  it('cannot be compared, which exits with 2', async () => {
    expect(await world.json('diff', ['/app', `file:${folder}`])).toMatchObject({
      exitCode: 2,
      document: { error: { message: expect.stringContaining('is a folder') as string } },
    });
  });
});

it('znode import stops waiting for stdin when it is interrupted', async () => {
  const signal = signalsFromNow();
  let isReleased = false;
  const unref = (): void => {
    isReleased = true;
  };
  const input = Object.assign(new Readable({ read: () => signal('SIGINT') }), { unref });
  expect(await world.run('import', ['-', '/copy'], { input })).toMatchObject({
    exitCode: 130,
    sessionStates: ['closed'],
  });
  expect(isReleased).toBe(true);
});

describe('znode diff', () => {
  it('exits with 10 if the trees differ, and prints the differences', async () => {
    await world.run('cp', ['/app', '/copy']);
    world.znodes.put('/copy/config', { data: 'red' });
    world.znodes.put('/copy/extra');
    world.znodes.remove('/copy/jobs/a');
    expect(await world.run('diff', ['/app', '/copy'])).toMatchObject({
      stdout: '~ /config  data\n+ /extra\n- /jobs/a\n',
      exitCode: 10,
    });
    expect(await world.json('diff', ['/app', '/copy'])).toMatchObject({
      exitCode: 10,
      document: {
        different: [
          { path: '/config', kind: 'changed', fields: ['data'] },
          { path: '/extra', kind: 'extra' },
          { path: '/jobs/a', kind: 'missing' },
        ],
      },
    });
    expect((await world.json('diff', ['/app', '/app'])).document).toEqual({ different: [] });
  });

  it('accepts an export for either side, and treats an absolute path as a znode', async () => {
    const file = join(folder, 'diff.jsonl');
    await world.run('export', ['/app', file]);
    world.znodes.put('/app/new');
    expect(await world.run('diff', [`file:${file}`, '/app'])).toMatchObject({ stdout: '+ /new\n', exitCode: 10 });
    const input = await readFile(file, 'utf8');
    expect(await world.run('diff', ['/app', '-'], { input })).toMatchObject({ stdout: '- /new\n', exitCode: 10 });
    expect(await world.run('diff', ['/app', 'no-such-file'])).toMatchObject({ exitCode: 2 });
    expect(await world.run('diff', ['/app', '/none'])).toMatchObject({ exitCode: 3 });
  });

  it('suggests "file:" if a path names a file and no znode', async () => {
    const file = join(folder, 'absolute.jsonl');
    await world.run('export', ['/app', file]);
    const wrong = await world.json('diff', ['/app', file]);
    expect(wrong).toMatchObject({
      exitCode: 3,
      document: { error: { suggestions: [`zkd znode diff /app file:${file}`] } },
    });
    expect((await world.json('diff', [folder, '/app'])).document).toMatchObject({
      error: { suggestions: [expect.stringMatching(/^zkd znode ls /)] },
    });
    world.znodes.put(file);
    expect(await world.run('diff', [file, '/app'])).toMatchObject({ exitCode: 10 });
  });
});

describe('large znodes and subtrees', () => {
  it.each([
    [['--min-size', '5'], '/app/jobs/a\n'],
    [['--min-size', '1', '--max-size', '1'], '/app/jobs/b\n'],
    [['--min-children', '3'], '/app/jobs\n'],
    [['--min-children', '1', '--max-children', '2'], '/app\n'],
  ])('are found by %j', async (flags, stdout) => {
    expect(await world.run('find', ['/app', ...flags])).toMatchObject({ exitCode: 0, stdout });
  });

  it('are counted by the server if there are few subtrees, and by a walk otherwise', async () => {
    const largest = async () => ((await world.json('du', ['/app', '--count'])).document['entries'] as unknown[])[0];
    expect(await largest()).toEqual({ path: '/app/jobs', nodes: 4, bytes: -1, ephemerals: -1 });
    for (let index = 0; index < 8; index += 1) world.znodes.put(`/app/${index}/large`, { data: 'x'.repeat(500) });
    expect(await largest()).toEqual({ path: '/app/jobs', nodes: 4, bytes: 101, ephemerals: 0 });
  });
});
