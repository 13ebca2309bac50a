import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { signalsFromNow } from '../../support/signals.js';
import { CONNECT, createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

let world: ZnodeWorld;
let folder: string;
let template: string;
let out: string;
beforeEach(async () => {
  world = createZnodeWorld('config');
  put('app/db/url', 'pg://db');
  put('app/db/user', 'joe');
  put('web/port', '80');
  folder = await mkdtemp(join(tmpdir(), 'zkd-render-'));
  template = join(folder, 'app.hbs');
  out = join(folder, 'app.conf');
  await writeFile(template, 'url={{get "app/db.url"}}\n');
});
afterEach(() => rm(folder, { recursive: true }));

/** Writes a znode directly, as another client would. */
const put = (path: string, data: string | Uint8Array) => world.znodes.put(`/config/${path}`, { data });
const render = (...argv: string[]) => world.run('render', [template, ...argv]);
const text = () => readFile(out, 'utf8');
const files = async () => (await readdir(folder)).filter((name) => name !== 'app.hbs');

describe('config render', () => {
  it('writes the result to stdout byte for byte', async () => {
    expect(await render()).toMatchObject({ exitCode: 0, stdout: 'url=pg://db\n', stderr: '' });
    put('app/db/url', Buffer.from([0xff, 0, 0x0a]));
    expect((await render()).bytes).toEqual(Buffer.from([0x75, 0x72, 0x6c, 0x3d, 0xff, 0, 0x0a, 0x0a]));
    expect((await world.run('render', ['-'], { input: '{{get "web.port"}}' })).stdout).toBe('80');
  });

  it('reads a template without its byte-order mark', async () => {
    for (const encoding of ['utf8', 'utf16le'] as const) {
      await writeFile(template, '\uFEFFurl={{get "app/db.url"}} ü\r\n', encoding);
      expect((await render()).stdout).toBe('url=pg://db ü\r\n');
    }
  });

  it('includes the result in the document of --json', async () => {
    const nothing = { out: null, changed: null, revision: 0, dryRun: false };
    expect((await world.json('render', [template])).document).toEqual({
      ...nothing,
      data: 'url=pg://db\n',
      base64: null,
    });
    expect((await world.json('render', [template, '--out', out])).document).toEqual({
      out,
      changed: true,
      revision: 0,
      dryRun: false,
    });
  });

  it('writes the file only if it differs', async () => {
    expect(await render('--out', out, '--mode', '0640')).toMatchObject({
      exitCode: 0,
      stdout: `${out}: written (on ${CONNECT})\n`,
      stderr: '',
    });
    expect([await text(), (await stat(out)).mode & 0o7777]).toEqual(['url=pg://db\n', 0o640]);
    const again = await render('--out', out);
    expect(again).toMatchObject({
      exitCode: 0,
      stdout: '',
      stderr: `${out}: already up to date (on ${CONNECT})\n`,
    });
  });

  it.each([
    [
      'a key is missing',
      '{{get "app/none"}}',
      3,
      `Line 1 of the template: Key "app/none" does not exist\nTry:   zkd config ls app --connect ${CONNECT}`,
    ],
    [
      'the template is invalid',
      '{{#if',
      2,
      'Line 1 of the template: Syntax error at "{{#if"\nTry:   zkd config render --help',
    ],
  ])('keeps the old file if %s', async (_, wrong, exitCode, message) => {
    await writeFile(template, wrong);
    await writeFile(out, 'old');
    expect(await render('--out', out)).toMatchObject({ exitCode, stdout: '', stderr: `Error: ${message}\n` });
    expect([await text(), await files()]).toEqual(['old', ['app.conf']]);
  });

  it('passes the new file to --check, and keeps the old one if the check fails', async () => {
    await writeFile(out, 'old');
    const seen = join(folder, 'seen');
    const { exitCode, stdout, stderr } = await render('--out', out, '--check', `cp "$ZKD_RENDERED" ${seen}; exit 4`);
    expect({ exitCode, stdout }).toEqual({ exitCode: 12, stdout: '' });
    expect(stderr).toBe(`Error: "${out}" was not changed: the --check command exited with code 4\n`);
    expect([await text(), await readFile(seen, 'utf8'), await files()]).toEqual([
      'old',
      'url=pg://db\n',
      ['app.conf', 'seen'],
    ]);
  });

  it('runs --exec for each new file, and again after it failed', async () => {
    const log = join(folder, 'log');
    const command = `cat "$ZKD_RENDERED" >>${log}; test ! -e ${folder}/broken`;
    await writeFile(join(folder, 'broken'), '');
    const failed = await render('--out', out, '--exec', command);
    expect(failed).toMatchObject({
      exitCode: 9,
      stderr: expect.stringContaining(`"${out}" was written, but the --exec command exited with code 1`) as string,
    });
    await rm(join(folder, 'broken'));
    for (let time = 0; time < 2; time++)
      expect(await render('--out', out, '--exec', command)).toMatchObject({ exitCode: 0 });
    expect([await readFile(log, 'utf8'), await files()]).toEqual(['url=pg://db\n'.repeat(2), ['app.conf', 'log']]);
  });

  it('sends a signal to the process in --pid-file', async () => {
    const pidFile = join(folder, 'pid');
    const script = `trap 'exit 42' USR2; echo $$ >"$0"; while :; do sleep 0.01; done`;
    const signalled = execa('bash', ['-c', script, pidFile], { reject: false });
    await expect.poll(() => readFile(pidFile, 'utf8').catch(() => ''), { timeout: 10_000 }).toMatch(/^\d+\n$/);
    const signal = ['--signal', 'USR2', '--pid-file', pidFile];
    expect(await render('--out', out, ...signal)).toMatchObject({ exitCode: 0 });
    expect((await signalled).exitCode).toBe(42);
    await writeFile(pidFile, '-1');
    put('app/db/url', 'other');
    expect(await render('--out', out, ...signal)).toMatchObject({
      exitCode: 9,
      stderr: expect.stringContaining('does not contain a process id') as string,
    });
  });

  it.each([
    [['--watch'], '--watch requires --out'],
    [['--check=false'], '--check requires --out'],
    [['--out=x', '--signal=HUP'], '--signal requires --pid-file'],
    [['--out=x', '--mode=999'], 'Mode "999" is not valid'],
    [['--out=x', '--owner=no-such-user'], '"no-such-user" was not found in /etc/passwd'],
    [['--registry=/zkd'], 'Services cannot be stored in "/zkd"'],
  ])('rejects %j', async (argv, message) => {
    expect(await render(...argv)).toMatchObject({
      exitCode: 2,
      stdout: '',
      stderr: expect.stringContaining(message) as string,
      sessions: [],
    });
  });

  it("requires the file's folder to exist", async () => {
    const nowhere = join(folder, 'none', 'x');
    expect(await render('--out', nowhere)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringMatching(/^Error: The folder of ".*" does not exist\nTry/) as string,
    });
  });

  it('provides the TCP instances of a service, and its UDP instances by their tag', async () => {
    const record = (port: number, tags: string[]): string =>
      JSON.stringify({ address: '10.0.0.1', port, registrationTimeUTC: 1, zkd: { version: 1, tags } });
    world.znodes.put('/docker/dns/tcp', { data: record(53, []) });
    world.znodes.put('/docker/dns/udp', { data: record(5353, ['udp']) });
    await writeFile(template, '{{#each (services "dns")}}{{port}} {{/each}}');
    expect((await render()).stdout).toBe('53 ');
    await writeFile(template, '{{#each (services "dns" tag="udp")}}{{port}} {{/each}}');
    expect((await render()).stdout).toBe('5353 ');
  });

  it('provides the usable instances of services, and reads nothing else from the registry', async () => {
    const record = (fields: object) =>
      JSON.stringify({ name: 'web', address: '10.0.0.1', port: 80, registrationTimeUTC: 1, ...fields });
    world.znodes.put('/docker/web/web-1', { data: record({}) });
    world.znodes.put('/docker/web/web-2', { data: record({ enabled: false }) });
    world.znodes.put('/docker/web/web-3', { data: 'nonsense' });
    await writeFile(template, '{{#each (services "web")}}{{id}} {{address}}:{{port}}\n{{/each}}');
    expect((await render()).stdout).toBe('web-1 10.0.0.1:80\n');
    expect(world.znodes.requests.filter(({ path }) => path.startsWith('/config'))).toEqual([]);
    world.znodes.requests.length = 0;
    await writeFile(template, '{{get "web/port"}}');
    expect((await render()).stdout).toBe('80');
    expect(
      world.znodes.requests.filter(({ path }) => path.startsWith('/docker') || path.startsWith('/config/app/')),
    ).toEqual([]);
  });
});

describe('config render --watch', () => {
  const watch = (
    argv: readonly string[],
    steps: readonly ((soFar: string) => void | Promise<void>)[],
    settle = '20ms',
  ) => {
    let next = 0;
    let lines = 0;
    return world.run('render', [template, '--out', out, '--watch', '--settle', settle, ...argv], {
      onOutput: ({ stdout, stderr }) => {
        const now = (stdout + stderr).split('\n').length - 1;
        for (; lines < now; lines++) void steps[next++]?.(stdout + stderr);
      },
    });
  };

  it('writes a new file after each change, and continues after it reports a failure', async () => {
    const signal = signalsFromNow();
    const { exitCode, stdout, stderr } = await watch(
      [],
      [
        () => put('app/db/url', 'two'),
        () => world.znodes.remove('/config/app/db/url'),
        () => put('app/db/url', 'three'),
        () => signal('SIGINT'),
      ],
    );
    const line = `${out}: written`;
    expect({ exitCode, stdout }).toEqual({ exitCode: 130, stdout: `${line} (on ${CONNECT})\n${line}\n${line}\n` });
    expect(stderr).toBe('Warning: Line 1 of the template: Key "app/db.url" does not exist\n');
    expect(await text()).toBe('url=three\n');
  });

  it('writes one file for many changes', async () => {
    await writeFile(template, '{{#each (ls "app")}}{{value}}{{/each}}');
    const signal = signalsFromNow();
    const { stdout } = await watch(
      ['--json', '--exec', `echo >>${folder}/reloads`],
      [
        () => {
          for (let index = 0; index < 1000; index++) put(`app/many/k${index}`, 'x');
        },
        () => signal('SIGTERM'),
      ],
      '500ms',
    );
    expect(await text()).toBe(`pg://dbjoe${'x'.repeat(1000)}`);
    expect(await readFile(join(folder, 'reloads'), 'utf8')).toBe('\n\n');
    const [first, second, last] = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect([first, second]).toMatchObject([
      { out, changed: true },
      { out, changed: true },
    ]);
    expect(last).toHaveProperty('error.code', 'terminated');
  });

  it('retries --exec until it succeeds, even if nothing changes', async () => {
    const log = join(folder, 'log');
    const broken = join(folder, 'broken');
    const signal = signalsFromNow();
    const { stdout, stderr } = await watch(
      ['--exec', `echo >>${log}; test ! -e ${broken}`],
      [
        async () => {
          await writeFile(broken, '');
          put('app/db/url', 'two');
        },
        () => rm(broken),
        () => signal('SIGINT'),
      ],
    );
    expect(stdout).toBe(`${out}: written (on ${CONNECT})\n${out}: up to date\n`);
    expect(stderr).toBe(`Warning: "${out}" was written, but the --exec command exited with code 1\n`);
    expect([await readFile(log, 'utf8'), await files()]).toEqual(['\n'.repeat(3), ['app.conf', 'log']]);
  });

  it('retries a failed check, and writes a file again that has disappeared', async () => {
    const signal = signalsFromNow();
    const failOnce = async (): Promise<void> => {
      await writeFile(join(folder, 'broken'), '');
      put('app/db/url', 'two');
    };
    await watch(
      ['--check', `! rm ${folder}/broken 2>/dev/null`],
      [failOnce, () => undefined, () => rm(out), () => signal('SIGINT')],
    );
    expect(await text()).toBe('url=two\n');
  });

  it('waits for a missing key with --retry-start', async () => {
    await writeFile(template, '{{get "app/late"}}');
    const signal = signalsFromNow();
    await watch(['--retry-start'], [() => put('app/late', 'here'), () => signal('SIGINT')]);
    expect(await text()).toBe('here');
  });

  it('exits if the first file fails', async () => {
    await writeFile(template, '{{get "app/none"}}');
    expect(await watch([], [])).toMatchObject({ exitCode: 3, stdout: '' });
  });
});

describe('config render --dry-run', () => {
  it('makes one pass that writes no file, runs no command and prints no content', async () => {
    const touch = `touch ${join(folder, 'ran')}`;
    const { exitCode, stdout } = await render('--out', out, '--check', touch, '--exec', touch, '--watch', '--dry-run');
    expect(exitCode).toBe(0);
    expect(stdout).toContain(`${out}: would be written (on ${CONNECT})`);
    expect(stdout).not.toContain('pg://db');
    expect(await files()).toEqual([]);
  });

  it('reports a notification that is still due', async () => {
    await render('--out', out, '--exec', 'false');
    const { stdout, stderr } = await render('--out', out, '--exec', 'true', '--dry-run');
    expect(stdout).toBe('Would notify the program with --exec or --signal\n');
    expect(stderr).toContain('already up to date');
    expect(await files()).toContain('.app.conf.zkd-due');
  });

  it('rejects a missing folder, and requires --out', async () => {
    expect((await render('--out', join(folder, 'missing', 'app.conf'), '--dry-run')).exitCode).toBe(2);
    expect(await render('--dry-run')).toMatchObject({ exitCode: 2, stdout: '' });
  });
});

describe('a template of confd', () => {
  it.each([
    'port {{getv "/web/port"}}',
    '{{range getvs "/web/*"}}server {{.}};{{end}}',
    '{{with get "/web/port"}}{{.Value}}{{end}}',
    '{{if exists "/web/port"}}on{{end}}',
    '{{$data := json (getv "/web/port")}}',
    '{{- getenv "HOME" -}}',
  ])("is said to have Go's syntax: %s", async (input) => {
    const { exitCode, stderr } = await world.run('render', ['-'], { input });
    expect(exitCode).toBe(2);
    expect(stderr).toContain("Go's syntax, as in confd");
  });

  it('is not assumed for a mistake in Handlebars', async () => {
    const { exitCode, stderr } = await world.run('render', ['-'], { input: '{{#if (get "web/port")}}{{/each}}' });
    expect(exitCode).toBe(2);
    expect(stderr).not.toContain('confd');
  });
});
