import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { RunOptions } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';
import { CONNECT, createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

let world: ZnodeWorld;
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-znode-'));
});
afterAll(() => rm(folder, { recursive: true }));
beforeEach(() => {
  world = createZnodeWorld();
  world.znodes.put('/app/config', { data: '{"color":"blue"}' });
});

describe('znode get', () => {
  it('writes the bytes as they are and nothing else', async () => {
    const bytes = randomBytes(5000);
    world.znodes.put('/app/logo', { data: bytes });
    const { bytes: got, stderr, exitCode, openings } = await world.run('get', ['/app/logo']);
    expect({ stderr, exitCode, openings }).toEqual({ stderr: '', exitCode: 0, openings: [] });
    expect(got.equals(bytes)).toBe(true);
    expect((await world.run('get', ['/app/config'])).stdout).toBe('{"color":"blue"}');
    expect((await world.run('get', ['/app'])).stdout).toBe('');
  });

  it('prints text as text and everything else as base64 with --json', async () => {
    world.znodes.put('/app/logo', { data: Buffer.from([0xff, 0x00]) });
    expect((await world.json('get', ['/app/config'])).document).toEqual({
      path: '/app/config',
      data: '{"color":"blue"}',
      base64: null,
      stat: expect.objectContaining({
        version: 0,
        dataLength: 16,
        kind: 'persistent',
        ephemeralOwner: null,
        ttlMs: null,
      }) as object,
    });
    expect((await world.json('get', ['/app/logo'])).document).toMatchObject({ data: null, base64: '/wA=' });
    expect((await world.json('get', ['/app'])).document).toMatchObject({ data: '', base64: null });
  });

  it('indents JSON with --pretty, and leaves other text unchanged', async () => {
    expect((await world.run('get', ['/app/config', '--pretty'])).stdout).toBe('{\n  "color": "blue"\n}\n');
    world.znodes.put('/app/text', { data: 'not {json' });
    expect((await world.run('get', ['/app/text', '--pretty'])).stdout).toBe('not {json\n');
    expect((await world.json('get', ['/app/config', '--pretty'])).document).toMatchObject({ data: '{"color":"blue"}' });
  });

  it('shows control characters in hex on a terminal', async () => {
    world.znodes.put('/app/logo', { data: '\u001b[31mred' });
    const hex = '00000000  1b 5b 33 31 6d 72 65 64                           |.[31mred|\n';
    expect((await world.run('get', ['/app/logo'], { tty: true })).stdout).toBe(hex);
    expect((await world.run('get', ['/app/logo', '--pretty'])).stdout).toBe(hex);
    // The prompt gets a line of its own; the data stays as it is.
    expect(await world.run('get', ['/app/config'], { tty: true })).toMatchObject({
      stdout: '{"color":"blue"}',
      stderr: '\n',
    });
    expect(await world.run('get', ['/app/config', '--quiet'], { tty: true })).toMatchObject({
      stdout: '{"color":"blue"}',
      stderr: '',
    });
  });

  it('exits with 3 for a missing node, with and without --json', async () => {
    expect(await world.run('get', ['/none'])).toMatchObject({
      exitCode: 3,
      stdout: '',
      stderr: expect.stringContaining('/none') as string,
    });
    expect(await world.json('get', ['/none'])).toMatchObject({
      exitCode: 3,
      document: { error: { code: 'not-found', details: { reason: 'no-node', path: '/none' } } },
    });
  });

  it('exits with 11 for a node that may not be read', async () => {
    world.znodes.put('/secret', { data: 'x', acl: [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] });
    expect(await world.json('get', ['/secret'])).toMatchObject({
      exitCode: 11,
      document: { error: { code: 'denied' } },
    });
  });
});

describe('znode set', () => {
  it('writes the data from an argument, a file or stdin, byte for byte', async () => {
    const bytes = randomBytes(3000);
    await writeFile(join(folder, 'bytes'), bytes);
    const read = async () => (await world.run('get', ['/app/config'])).bytes;
    expect(await world.run('set', ['/app/config', 'green'])).toMatchObject({
      stdout: `/app/config: written, version 1, 5 bytes (on ${CONNECT})\n`,
      stderr: '',
      exitCode: 0,
    });
    expect((await read()).toString()).toBe('green');
    await world.run('set', ['/app/config', '--file', join(folder, 'bytes')]);
    expect((await read()).equals(bytes)).toBe(true);
    await world.run('set', ['/app/config', '-'], { input: 'from stdin\n' });
    expect((await read()).toString()).toBe('from stdin\n');
    expect((await world.json('set', ['/app/config', ''])).document).toMatchObject({
      path: '/app/config',
      created: false,
      stat: { version: 4, dataLength: 0 },
    });
    expect((await read()).toString()).toBe('');
  });

  it('reads stdin only if the data is "-"', async () => {
    expect(await world.run('set', ['/app/config'], { input: 'unasked' })).toMatchObject({ exitCode: 2 });
    expect(world.znodes.text('/app/config')).toBe('{"color":"blue"}');
  });

  it('creates a node only with --create', async () => {
    expect(await world.json('set', ['/new', 'x'])).toMatchObject({
      exitCode: 3,
      document: {
        error: {
          code: 'not-found',
          suggestions: [expect.stringMatching(/^--parents/) as string],
        },
      },
    });
    expect(world.znodes.text('/new')).toBeUndefined();
    expect((await world.json('set', ['/new', 'x', '--create'])).document).toMatchObject({
      created: true,
      stat: { version: 0 },
    });
    expect((await world.json('set', ['/new', 'y', '--create'])).document).toMatchObject({
      created: false,
      stat: { version: 1 },
    });
    expect(world.znodes.text('/new')).toBe('y');
    expect((await world.run('set', ['/no/parent', 'x', '--create'])).exitCode).toBe(3);
  });

  it('does not read the node that it has created, since that could fail', async () => {
    await world.run('set', ['/new', 'x', '--create']);
    expect(world.znodes.requests.map(({ method }) => method).at(-1)).toBe('createWithStat');
  });

  it('names the missing parent of the node to create', async () => {
    const { exitCode, stderr } = await world.run('set', ['/none/below', 'x', '--create']);
    expect([exitCode, stderr]).toEqual([
      3,
      expect.stringContaining('Cannot create "/none/below": "/none" does not exist') as string,
    ]);
    expect(stderr).toContain('Try:   Run the same command with --parents');
    expect(stderr).not.toContain('Caused by');
  });

  it('with --parents creates the znode and its parents, and can be repeated', async () => {
    const set = async (data: string) => (await world.json('set', ['/app/a/b/c', data, '--parents'])).document;
    expect(await set('one')).toMatchObject({ created: true, stat: { version: 0 } });
    expect(await set('two')).toMatchObject({ created: false, stat: { version: 1 } });
    expect(['/app/a/b', '/app/a/b/c'].map((path) => world.znodes.text(path))).toEqual(['', 'two']);
  });

  it('with --parents succeeds in each of several concurrent runs, of which one creates the znode', async () => {
    const runs = await Promise.all(['1', '2', '3'].map((data) => world.json('set', ['/a/b/c', data, '-p'])));
    expect(runs.map(({ document }) => String(document['created'])).sort()).toEqual(['false', 'false', 'true']);
  });

  it('ignores ZKD_PARENTS, which is for other commands', async () => {
    expect(await world.run('set', ['/a/b', 'x'], { env: { ZKD_PARENTS: '1' } })).toMatchObject({ exitCode: 3 });
  });

  it('exits with 4 if the node has another version than --version', async () => {
    expect((await world.run('set', ['/app/config', 'one', '--version', '0'])).exitCode).toBe(0);
    expect(await world.json('set', ['/app/config', 'two', '--version', '0'])).toMatchObject({
      exitCode: 4,
      document: { error: { code: 'conflict', details: { reason: 'bad-version' } } },
    });
    expect(world.znodes.text('/app/config')).toBe('one');
  });

  it.each([
    [['/app/config']],
    [['/app/config', 'x', '--file', '/etc/hostname']],
    [['/app/config', 'x', '--create', '--version', '1']],
    [['/app/config', 'x', '--parents', '--version', '1']],
    [['/app/config', 'x', '--version', 'new']],
    [['/app/config', '--file', '/nowhere/at/all']],
  ])('rejects %j', async (argv) => {
    expect(await world.run('set', argv)).toMatchObject({ exitCode: 2, stdout: '', sessions: [] });
  });
});

describe('znode create', () => {
  it('prints the created path', async () => {
    expect(await world.run('create', ['/app/new', 'hello'])).toMatchObject({
      stdout: '/app/new\n',
      stderr: `/app/new: created (on ${CONNECT})\n`,
      exitCode: 0,
    });
    expect(world.znodes.text('/app/new')).toBe('hello');
    const { document } = await world.json('create', ['/app/job-', '--sequential']);
    expect(document).toEqual({ path: expect.stringMatching(/^\/app\/job-\d{10}$/) as string });
  });

  it('exits with 4 if the node exists, and with 3 if its parent is missing', async () => {
    expect(await world.run('create', ['/app/config'])).toMatchObject({ exitCode: 4 });
    expect(world.znodes.text('/app/config')).toBe('{"color":"blue"}');
    expect(await world.json('create', ['/x/y/z'])).toMatchObject({
      exitCode: 3,
      document: {
        error: {
          message: 'Cannot create "/x/y/z": "/x/y" does not exist',
          suggestions: ['--parents'],
        },
      },
    });
    expect((await world.run('create', ['/x/y/z'])).stderr).not.toContain('Caused by');
    expect(await world.run('create', ['/x/y/z', 'deep', '-p'])).toMatchObject({ stdout: '/x/y/z\n', exitCode: 0 });
    expect([world.znodes.text('/x/y'), world.znodes.text('/x/y/z')]).toEqual(['', 'deep']);
  });

  it.each([
    [['--container'], { kind: 'container', ttlMs: null }],
    [['--ttl', '1h'], { kind: 'ttl', ttlMs: 3_600_000 }],
    [[], { kind: 'persistent', ttlMs: null }],
  ])('creates the kind that %j selects, and stat and ls -l show it', async (argv, stat) => {
    await world.run('create', ['/made', ...argv]);
    expect((await world.json('stat', ['/made'])).document).toMatchObject({ path: '/made', stat });
    const word = stat.ttlMs === null ? stat.kind : 'ttl 3600000ms';
    expect((await world.run('stat', ['/made'])).stdout).toMatch(new RegExp(`^kind +${word}\n`));
    expect((await world.run('ls', ['/', '-l'])).stdout).toMatch(new RegExp(`^${word} .* made$`, 'm'));
  });

  it('creates the node with the ACL of --acl', async () => {
    const argv = ['/guarded', 'x', '--acl', 'world:anyone:r', '--acl', 'ip:10.0.0.0/8:cdrwa'];
    expect((await world.run('create', argv)).exitCode).toBe(0);
    expect((await world.run('acl:get', ['/guarded'])).stdout).toBe('world:anyone:r\nip:10.0.0.0/8:cdrwa\n');
  });

  /** Returns options that run `act` once the command has printed its result. */
  const onceShown = (act: () => void): Pick<RunOptions, 'onOutput'> => {
    let isDone = false;
    return {
      onOutput({ stdout }) {
        if (stdout === '' || isDone) return;
        isDone = true;
        setTimeout(act, 10);
      },
    };
  };

  it('holds an ephemeral node until it is interrupted', async () => {
    const signal = signalsFromNow();
    const seen: unknown[] = [];
    const pressCtrlC = () => {
      seen.push(world.znodes.text('/held'));
      signal('SIGINT');
    };
    const held = await world.run('create', ['/held', 'me', '--ephemeral'], onceShown(pressCtrlC));
    expect(held).toMatchObject({ stdout: '/held\n', exitCode: 130 });
    expect(held.stderr).toMatch(/^\/held: created .*\n.*Press Ctrl-C to remove it\n$/);
    expect(seen).toEqual(['me']);
    expect(world.znodes.text('/held')).toBeUndefined();
    const json = await world.run('create', ['/held', 'me', '--ephemeral', '--json'], onceShown(pressCtrlC));
    const lines = json.stdout.trimEnd().split('\n');
    expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual([
      { path: '/held' },
      { error: expect.objectContaining({ code: 'interrupted', exitCode: 130 }) as object },
    ]);
  });

  it('holds an ephemeral node that it may not read, and exits with 3 when another client removes it', async () => {
    const argv = ['/held', 'me', '--ephemeral', '--acl', 'world:anyone:w'];
    const remove = () => {
      expect(world.znodes.tree.stat('/held')).not.toBeNull();
      world.znodes.remove('/held');
    };
    expect(await world.run('create', argv, onceShown(remove))).toMatchObject({ stdout: '/held\n', exitCode: 3 });
  });

  it('exits with 3 when another client removes the held node, and with 6 when the session is lost', async () => {
    const argv = ['/held', '--ephemeral'];
    expect(
      await world.run(
        'create',
        argv,
        onceShown(() => world.znodes.remove('/held')),
      ),
    ).toMatchObject({ exitCode: 3 });
    const expire = () => world.znodes.expire({ id: world.znodes.tree.stat('/held')?.ephemeralOwner ?? '' });
    expect(await world.run('create', argv, onceShown(expire))).toMatchObject({
      stdout: '/held\n',
      exitCode: 6,
      stderr: expect.stringContaining('The session has expired, and "/held" was removed with it') as string,
    });
  });

  it('reports when the connection of a held node is lost and restored', async () => {
    const signal = signalsFromNow();
    const id = () => world.znodes.tree.stat('/held')?.ephemeralOwner ?? '';
    const { stderr } = await world.run(
      'create',
      ['/held', '-e'],
      onceShown(() => {
        const session = { id: id() };
        world.znodes.disconnect(session);
        setTimeout(() => world.znodes.reconnect(session), 10);
        setTimeout(() => signal('SIGINT'), 30);
      }),
    );
    expect(stderr).toMatch(/\nWarning: The connection was lost.*\nConnected again\n$/);
  });

  it.each([
    [['/a', '--ttl', '1s', '--container']],
    [['/a', '--ephemeral', '--container']],
    [['/a', '--container', '--sequential']],
    [['/a', '--ttl', 'soon']],
    [['/a', '--acl', 'everybody']],
  ])('rejects %j', async (argv) => {
    expect(await world.run('create', argv)).toMatchObject({ exitCode: 2, stdout: '', sessions: [] });
  });

  it('never prints a password that was given in place of a hash', async () => {
    const { stderr, exitCode } = await world.run('create', ['/a', '--acl', 'digest:me:hunter2:cdrwa']);
    expect(exitCode).toBe(2);
    expect(stderr).not.toContain('hunter2');
  });
});

describe('znode stat', () => {
  it('prints the versions, times, size and kind', async () => {
    const { stdout, exitCode } = await world.run('stat', ['/app/config']);
    expect(exitCode).toBe(0);
    expect(stdout).toMatch(
      /^kind +persistent\nversion +0\ndata +16 bytes\nchildren +0\ncreated +\S+Z \(0x\w+\)\nmodified /,
    );
  });

  it('exits with 3 for a missing node', async () => {
    expect(await world.json('stat', ['/none'])).toMatchObject({
      exitCode: 3,
      document: { error: { details: { path: '/none' } } },
    });
  });
});

it('znode set succeeds if the znode may be written, but not read', async () => {
  world.znodes.put('/inbox', { acl: [{ scheme: 'world', id: 'anyone', permissions: ['write'] }] });
  expect(await world.run('set', ['/inbox', 'x'])).toMatchObject({ exitCode: 0 });
  expect(await world.run('get', ['/inbox'])).toMatchObject({ exitCode: 11 });
});

describe('znode acl', () => {
  it('writes and reads ACLs in the format of zkCli.sh', async () => {
    expect((await world.run('acl:get', ['/app/config'])).stdout).toBe('world:anyone:cdrwa\n');
    expect((await world.run('acl:set', ['/app/config', 'world:anyone:ra,ip:127.0.0.1:cdrwa'])).exitCode).toBe(0);
    expect((await world.json('acl:get', ['/app/config'])).document).toMatchObject({
      path: '/app/config',
      acl: [
        { scheme: 'world', id: 'anyone', permissions: ['read', 'admin'] },
        {
          scheme: 'ip',
          id: '127.0.0.1',
          permissions: expect.arrayContaining(['create', 'delete', 'read', 'write', 'admin']) as string[],
        },
      ],
      stat: { aversion: 1 },
    });
  });

  it('set --version writes only if the ACL has that version', async () => {
    expect((await world.run('acl:set', ['/app/config', 'world:anyone:ra', '--version', '0'])).exitCode).toBe(0);
    expect((await world.run('acl:set', ['/app/config', 'world:anyone:r', '--version', '0'])).exitCode).toBe(4);
  });

  it.each([
    [['/app/config']],
    [['/app/config', 'x']],
    [['/app/config', 'world:anyone:q']],
    [['/app/config', 'digest:me:hunter2:r']],
  ])('set rejects %j', async (argv) => {
    const { exitCode, stdout, stderr, sessions } = await world.run('acl:set', argv);
    expect({ exitCode, stdout, sessions }).toEqual({ exitCode: 2, stdout: '', sessions: [] });
    expect(stderr).not.toContain('hunter2');
  });
});

describe('znode ls', () => {
  beforeEach(() => world.znodes.putAll(['/app/b', '/app/a/below', '/app/ü ber']));

  it('prints one name per line', async () => {
    expect(await world.run('ls', ['/app'])).toMatchObject({ stdout: 'a\nb\nconfig\nü ber\n', stderr: '', exitCode: 0 });
    expect((await world.run('ls', [])).stdout).toMatch(/^app$/m);
    expect(await world.run('ls', ['/app/b'])).toMatchObject({ stdout: '', exitCode: 0 });
    expect((await world.run('ls', ['/app/', '-o', 'name'])).stdout).toBe('a\nb\nconfig\nü ber\n');
  });

  it('prints the documented fields as JSON and YAML', async () => {
    const document = { path: '/app', children: ['a', 'b', 'config', 'ü ber'] };
    expect((await world.json('ls', ['/app'])).document).toEqual(document);
    expect(JSON.parse((await world.run('ls', ['/app', '-o', 'json'])).stdout)).toEqual(document);
    expect((await world.run('ls', ['/app', '-o', 'yaml'])).stdout).toBe(
      'path: /app\nchildren:\n  - a\n  - b\n  - config\n  - ü ber\n',
    );
  });

  it('prints details with --long', async () => {
    const { stdout } = await world.run('ls', ['/app', '--long']);
    expect(stdout).toMatch(/^KIND +SIZE +CHILDREN +VERSION +MODIFIED +OWNER +NAME\n/);
    expect(stdout).toMatch(/^persistent +0 +1 +0 +\S+Z +- +a$/m);
    expect((await world.run('ls', ['/app', '-o', 'wide'])).stdout).toMatch(/^KIND.* CZXID +MZXID /);
    expect((await world.json('ls', ['/app', '-l'])).document).toMatchObject({
      children: ['a', 'b', 'config', 'ü ber'],
      nodes: [
        { name: 'a', stat: { numChildren: 1 } },
        { name: 'b' },
        { name: 'config', stat: { dataLength: 16 } },
        { name: 'ü ber' },
      ],
    });
  });

  it('lists all descendants with --recursive, and names those that cannot be listed', async () => {
    expect((await world.run('ls', ['/app', '-R'])).stdout).toBe('a\na/below\nb\nconfig\nü ber\n');
    expect((await world.json('ls', ['/app', '-Rl'])).document).toMatchObject({
      nodes: [{ name: 'a' }, { name: 'a/below', stat: { dataLength: 12 } }, {}, {}, {}],
    });
    world.znodes.put('/app/secret', { acl: [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] });
    world.znodes.put('/app/secret/inner');
    const { stdout, stderr, exitCode } = await world.run('ls', ['/app', '-R']);
    expect({ stdout, exitCode }).toEqual({ stdout: 'a\na/below\nb\nconfig\nsecret\nü ber\n', exitCode: 9 });
    expect(stderr).toContain('"/app/secret"');
    expect(await world.json('ls', ['/app', '-R'])).toMatchObject({
      exitCode: 9,
      document: { denied: ['/app/secret'] },
    });
  });

  it('names a child whose stat is denied, as on servers from 3.9 on, and exits with 9', async () => {
    const deny = () => world.znodes.failNext('exists', 'no-auth', { path: '/app/b' });
    deny();
    const { stdout, stderr, exitCode } = await world.run('ls', ['/app', '-l']);
    expect({ stderr, exitCode }).toEqual({
      stderr: 'Warning: "/app/b" is listed incompletely: access control denies reading it\n',
      exitCode: 9,
    });
    expect(stdout).toMatch(/^-( +-){5} +b$/m);
    deny();
    const { document } = await world.json('ls', ['/app', '-l']);
    expect(document).toMatchObject({ nodes: [{ name: 'a' }, { name: 'b', stat: null }, {}, {}], denied: ['/app/b'] });
  });

  it('omits a child that is removed meanwhile', async () => {
    world.znodes.onRequest = ({ method, path }) => {
      if (method === 'exists' && path === '/app/b') world.znodes.remove('/app/b');
    };
    expect((await world.json('ls', ['/app', '-l'])).document).toMatchObject({ children: ['a', 'config', 'ü ber'] });
  });

  it('exits with 3 for a missing node', async () => {
    expect((await world.run('ls', ['/none'])).exitCode).toBe(3);
  });
});

it('create prints its path once on a terminal, and alone with --quiet', async () => {
  const { stdout, stderr } = await world.run('create', ['/once'], { tty: true });
  expect(stdout + stderr).toMatch(/^\/once: created .*\n$/);
  expect(await world.run('create', ['/bare', '--quiet'], { tty: true })).toMatchObject({ stdout: '/bare\n' });
});
