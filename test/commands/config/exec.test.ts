import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { stepByStep, type RunOptions } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';
import { CONNECT, createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

const OWN = (code: number): string => `zkd: exit code ${code} is zkd's own, not the command's\n`;

let world: ZnodeWorld;
let folder: string;
let log: string;
beforeEach(async () => {
  world = createZnodeWorld('config');
  put('app/db/url', 'pg://db');
  put('app/db/user', 'joe');
  put('web/port', '80');
  folder = await mkdtemp(join(tmpdir(), 'zkd-exec-'));
  log = join(folder, 'log');
});
afterEach(() => rm(folder, { recursive: true }));

/** Writes a znode directly, as another client would. */
const put = (path: string, data: string) => world.znodes.put(`/config/${path}`, { data });
const exec = (argv: readonly string[], script: string, options?: RunOptions) =>
  world.run('exec', ['app', '--settle', '20ms', ...argv, '--', 'sh', '-c', script], options);
const logged = () => readFile(log, 'utf8').catch(() => '');
const logs = (text: string) => expect.poll(logged, { timeout: 10_000 }).toBe(text);
const result = async () => JSON.parse(await readFile(join(folder, 'result'), 'utf8')) as Record<string, unknown>;

describe('config exec', () => {
  it('passes the keys to the command, and exits with its exit code', async () => {
    const argv = ['--result', join(folder, 'result')];
    const { exitCode, stdout, stderr, sessionStates } = await exec(
      argv,
      `echo "$db_url $db_user $HOME" >${log}; exit 42`,
      {
        env: { HOME: '/h', db_user: 'old' },
      },
    );
    expect({ exitCode, stdout, stderr }).toEqual({ exitCode: 42, stdout: '', stderr: '' });
    expect([await logged(), new Set(sessionStates)]).toEqual(['pg://db joe /h\n', new Set(['closed'])]);
    expect(await result()).toEqual({ prefix: 'app', revision: 0, restarts: 0, source: 'child', code: 42 });
  });

  it('passes no other variables with --pristine', { tags: ['linux'] }, async () => {
    await world.run('exec', [
      'app.db',
      '--pristine',
      '--upcase',
      '--',
      '/bin/sh',
      '-c',
      `tr '\\0' '\\n' </proc/$$/environ >${log}`,
    ]);
    expect(await logged()).toBe('URL=pg://db\nUSER=joe\n');
  });

  it.each([
    [127, '/no/such/command', 'spawn /no/such/command ENOENT'],
    [126, '/etc/passwd', 'the file is not executable, or access to it is denied'],
  ])('exits with %i for %s', async (code, command, why) => {
    const { exitCode, stderr } = await world.run('exec', ['app', '--', command]);
    expect({ exitCode, stderr }).toEqual({
      exitCode: code,
      stderr: `Error: Cannot run "${command}": ${why}\n`,
    });
  });

  it.each([
    ['none', 3, `There are no keys below "none"\nTry:   zkd config ls --connect ${CONNECT}`],
    [
      'big',
      2,
      `The value of "big/one" cannot be used as a variable: it has 1000000 bytes, but the limit is 131067\nTry:   To write any value into a file: zkd config render TEMPLATE --connect ${CONNECT}`,
    ],
  ])('does not run the command for the prefix %s', async (prefix, code, message) => {
    put('big/one', 'x'.repeat(1_000_000));
    const { exitCode, stdout, stderr } = await world.run('exec', [prefix, '--', 'touch', log]);
    expect({ exitCode, stdout, stderr }).toEqual({
      exitCode: code,
      stdout: '',
      stderr: `Error: ${message}\n${OWN(code)}`,
    });
    await expect(readFile(log)).rejects.toThrow('ENOENT');
  });

  it('requires a command, and reports its own failures with --json', async () => {
    const { exitCode, document, sessions } = await world.json('exec', ['app', '--own-exit-base', '100']);
    expect([exitCode, sessions]).toEqual([102, []]);
    expect(document).toMatchObject({
      error: { code: 'usage', message: 'No command was specified: put it after "--"' },
    });
  });
});

describe('a command whose keys change', () => {
  const UNTIL_SIGNALLED = 'while :; do sleep 0.02; done 2>/dev/null';

  it('is restarted once for many changes, after it and its children have exited', async () => {
    const script = `trap 'sleep 0.1; echo ended >>${log}; exit' TERM; echo "$db_url" >>${log}; test "$db_url" = three && exit 7; ${UNTIL_SIGNALLED}`;
    const running = exec(['--result', join(folder, 'result')], `(${script}) & wait $!; exit $?`);
    await logs('pg://db\n');
    for (const value of ['one', 'two']) put('app/db/url', value);
    await logs('pg://db\nended\ntwo\n');
    put('web/port', '81');
    put('app/db/url', 'three');
    const { exitCode, stderr } = await running;
    expect({ exitCode, stderr }).toEqual({
      exitCode: 7,
      stderr: 'The keys have changed: restarting the command\n'.repeat(2),
    });
    expect(await logged()).toBe('pg://db\nended\ntwo\nended\nthree\n');
    expect(await result()).toMatchObject({ restarts: 2, code: 7 });
  });

  it.each([
    ['exits', `trap 'sleep 0.1; echo ended >>"$0"; exit' TERM`, [], 'pg://db\nended\ntwo\n'],
    ['has to be killed', `trap '' TERM`, ['--grace', '100ms'], 'pg://db\ntwo\n'],
    ['has only the keys', `trap '' TERM`, ['--grace', '100ms', '--pristine'], 'pg://db\ntwo\n'],
  ])('is restarted at a terminal only after the program behind it, which %s', async (_, trap, flags, expected) => {
    const program = join(folder, 'program');
    const isOldRunning = `ps -o stat= -p "$(cat "$0.pid")" | grep -qv Z`;
    const secondRun = `echo two >>"$0"; if ${isOldRunning}; then kill -9 "$(cat "$0.pid")"; exit 1; fi; exit 7`;
    const firstRun = `${trap}; echo $$ >"$0.pid"; echo "$db_url" >>"$0"; ${UNTIL_SIGNALLED}`;
    await writeFile(program, `if test "$db_url" = two; then ${secondRun}; fi; ${firstRun}`);
    const running = exec(flags, `sh -c ". ${program}" ${log}; exit $?`, { tty: true });
    await logs('pg://db\n');
    put('app/db/url', 'two');
    expect([(await running).exitCode, await logged()]).toEqual([7, expected]);
  });

  it('is killed if it does not exit in time', async () => {
    const script = `trap '' TERM; echo "$db_url" >>${log}; test "$db_url" = two && exit 3; ${UNTIL_SIGNALLED}`;
    const running = exec(['--grace', '100ms'], script);
    await logs('pg://db\n');
    put('app/db/url', 'two');
    expect(await running).toMatchObject({ exitCode: 3 });
  });

  it('receives a signal with --on-change SIGNAL', async () => {
    const running = exec(
      ['--on-change', 'usr1'],
      `trap 'echo "$db_url" >>${log}; exit 5' USR1; echo >>${log}; ${UNTIL_SIGNALLED}`,
    );
    await logs('\n');
    put('app/db/url', 'two');
    expect(await running).toMatchObject({ exitCode: 5, stderr: 'The keys have changed: sending SIGUSR1\n' });
    expect(await logged()).toBe('\npg://db\n');
  });

  it('is left alone with --on-change ignore, and zkd closes its session', async () => {
    const running = exec(
      ['--on-change', 'ignore'],
      `echo >>${log}; while test ! -e ${folder}/end; do sleep 0.02; done 2>/dev/null`,
    );
    await logs('\n');
    expect(world.znodes.clients).toEqual([]);
    await writeFile(join(folder, 'end'), '');
    expect(await running).toMatchObject({ exitCode: 0, stderr: '' });
  });

  it('keeps running if the new keys are unusable, and is restarted for the next ones', async () => {
    const goesOn = stepByStep(() => put('app/db/url', 'three'));
    const running = exec([], `echo "$db_url" >>${log}; test "$db_url" = three && exit 3; ${UNTIL_SIGNALLED}`, goesOn);
    await logs('pg://db\n');
    put('app/db/url', 'two\0');
    const { exitCode, stderr } = await running;
    expect(exitCode).toBe(3);
    expect(stderr).toBe(
      'Warning: The command keeps running unchanged: The value of "app/db.url" cannot be used as a variable: it contains null bytes\nThe keys have changed: restarting the command\n',
    );
  });

  it('receives forwarded signals, and is not restarted after a terminating one', async () => {
    const signal = signalsFromNow();
    const running = exec(
      [],
      `trap 'echo hup >>${log}' HUP; trap 'sleep 0.2; exit 9' TERM; echo >>${log}; ${UNTIL_SIGNALLED}`,
    );
    await logs('\n');
    signal('SIGHUP');
    await logs('\nhup\n');
    signal('SIGTERM');
    put('app/db/url', 'two');
    expect(await running).toMatchObject({ exitCode: 9, stderr: '' });
  });

  it('is killed at the third signal', async () => {
    const signal = signalsFromNow();
    const running = exec([], `trap '' TERM; echo >>${log}; ${UNTIL_SIGNALLED}`);
    await logs('\n');
    for (let time = 0; time < 3; time++) signal('SIGTERM');
    expect(await running).toMatchObject({ exitCode: 137 });
  });
});

describe('config exec with a profile', () => {
  beforeEach(() => {
    for (const key of ['hosts[0]', 'hosts[1]']) put(`app/${key}`, 'common');
    for (const key of ['hosts[0]', 'db/url']) put(`app,prod/${key}`, 'live');
  });

  it('overrides keys and whole lists, and follows both prefixes', async () => {
    const script = `echo $db_url $db_user $hosts_0_ $hosts_1_ >${log}; [ $db_user = ann ] || exec sleep 60`;
    const running = exec(['app,prod'], script);
    await logs('live joe live\n');
    put('app/db/user', 'ann');
    expect(await running).toMatchObject({ exitCode: 0 });
  });

  it('rejects a prefix without keys', async () => {
    expect(await exec(['app,prdo'], 'true')).toMatchObject({ exitCode: 3 });
  });

  it('warns if the common keys are left out', async () => {
    expect((await world.run('exec', ['app,prod', '--', 'true'])).stderr).toMatch(/both prefixes: app '?app,prod/);
  });
});
