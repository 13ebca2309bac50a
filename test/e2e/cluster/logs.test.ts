/** The logs of real members are merged, followed through restarts and outages, and exported. */
import { mkdir, mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { itInSoak } from '../../support/run/long-forms.js';
import { openTcpListener, forwardToEngine } from '../../support/machines/engine-proxy.js';
import { ZKD } from '../../support/machines/machine.js';
import { docker, IMAGE, run, fetchStatus, succeed, up, useEnsembles } from '../../support/scenario.js';
import { startZkd, zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
let name = '';
let folder = '';

interface Line {
  readonly time: string;
  readonly member: number;
  readonly stream: string;
  readonly line: string;
}

const SHAPE = [
  '--size',
  '2',
  '--client-port',
  'auto',
  '--image',
  IMAGE,
  '--heap',
  '64m',
  '--tick-time',
  '500ms',
] as const;
const start = (...args: string[]): Promise<unknown> => up(name, ...SHAPE, ...args);

beforeAll(async () => {
  name = ensembles.name();
  await start();
  folder = await mkdtemp(join(tmpdir(), 'zkd-logs.'));
  ensembles.defer(() => rm(folder, { recursive: true, force: true }));
});

const container = (member: number): string => `zkd-${name}-${member}`;
const parse = (text: string): Line[] =>
  text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as Line);

/** Returns a member's log as `docker logs` prints it, sorted by time. */
async function readEngineLog(member: number): Promise<string[]> {
  const { all } = await execa('docker', ['logs', '--timestamps', container(member)], { all: true });
  return all.split('\n').filter(Boolean).sort();
}
const linesOfMember = (lines: readonly Line[], member: number): string[] =>
  lines
    .filter((line) => line.member === member)
    .map(({ time, line }) => `${time} ${line}`.trimEnd())
    .sort();
const trimmed = (lines: readonly string[]): string[] => lines.map((line) => line.trimEnd());

/** Follows the logs in a child process. */
function follow(args: readonly string[] = [], env: Readonly<Record<string, string>> = {}) {
  const child = startZkd(['cluster', 'logs', name, '--follow', '--json', ...args], { env });
  let text = '';
  child.stdout.on('data', (chunk: Buffer) => (text += chunk.toString()));
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  const lines = (): Line[] => parse(text.slice(0, text.lastIndexOf('\n') + 1));
  return {
    child,
    lines,
    stderr: () => stderr,
    waitFor: (predicate: (lines: readonly Line[]) => boolean) => {
      // If the command has failed, its last line has the error.
      const check = () => predicate(lines()) || lines().at(-1);
      return expect.poll(check, { timeout: 60_000, interval: 100 }).toBe(true);
    },
  };
}

/** Makes the members log something: they log every four-letter word that they receive. */
const makeNoise = (): Promise<unknown> => fetchStatus(name);

describe('the logs of an ensemble', () => {
  it('are complete, sorted by time, and prefixed with their members', async () => {
    const { stdout, exitCode } = await zkd(['cluster', 'logs', name, '--json']);
    expect(exitCode).toBe(0);
    const lines = parse(stdout);
    const times = lines.map(({ time }) => time);
    expect(times.filter((time, index) => index > 0 && time < (times[index - 1] ?? '')).length).toBeLessThan(
      times.length / 50,
    );
    for (const member of [1, 2]) {
      const engineLines = trimmed(await readEngineLog(member));
      expect(engineLines.length).toBeGreaterThan(50);
      expect(engineLines.slice(0, linesOfMember(lines, member).length)).toEqual(linesOfMember(lines, member));
    }
    const switches = lines.filter(({ member }, index) => index > 0 && lines[index - 1]?.member !== member).length;
    expect(switches).toBeGreaterThan(5);
    const human = await zkd(['cluster', 'logs', name, '--tail', '2']);
    expect(
      human.stdout
        .split('\n')
        .map((line) => line.slice(0, 11))
        .sort(),
    ).toEqual([...['member-1 | ', 'member-1 | '], ...['member-2 | ', 'member-2 | ']]);
  });

  it('can be limited to the lines since a time, to the nanosecond', async () => {
    const { stdout } = await zkd(['cluster', 'logs', name, '--json', '--member', '1']);
    const lines = parse(stdout);
    const middle = lines[Math.floor(lines.length / 2)]?.time ?? '';
    const rest = parse((await zkd(['cluster', 'logs', name, '--json', '--member', '1', '--since', middle])).stdout);
    expect(rest.slice(0, 5)).toEqual(lines.filter(({ time }) => time >= middle).slice(0, 5));
    expect((await zkd(['cluster', 'logs', name, '--since', '2100-01-01'])).stdout).toBe('');
  });

  it('exit with 0 if stdout is closed early', async () => {
    const { stdout } = await execa('bash', [
      '-c',
      `${ZKD} cluster logs ${name} | head -1 >/dev/null; echo \${PIPESTATUS[0]}`,
    ]);
    expect(stdout).toBe('0');
    const following = execa('bash', [
      '-c',
      `${ZKD} cluster logs ${name} -f | head -1 >/dev/null; echo \${PIPESTATUS[0]}`,
    ]);
    let isOver = false;
    void following.then(() => (isOver = true));
    await expect
      .poll(
        async () => {
          await makeNoise();
          return isOver;
        },
        { timeout: 30_000 },
      )
      .toBe(true);
    expect((await following).stdout).toBe('0');
  });
});

describe('following the logs', () => {
  it('continues through a restart without losing or repeating a line, until Ctrl-C', async () => {
    const { child, lines, waitFor } = follow(['--member', '1']);
    await waitFor((all) => all.length > 50);
    await docker('restart', '--time', '5', container(1));
    await waitFor((all) => all.filter(({ line }) => /binding to port/.test(line)).length >= 2);
    await docker('stop', container(1));
    const complete = trimmed(await readEngineLog(1));
    await waitFor((all) => all.length >= complete.length);
    expect(linesOfMember(lines(), 1)).toEqual(complete);
    child.kill('SIGINT');
    expect((await child).exitCode).toBe(130);
    await start('--no-wait');
  });

  itInSoak('continues through the replacement of all containers, and ends when the ensemble is removed', async () => {
    const { child, lines, waitFor } = follow();
    await waitFor((all) => all.some(({ member }) => member === 2));
    const before = lines().length;
    await docker('rm', '--force', '--volumes', container(1));
    await start('--no-wait');
    await waitFor((all) => all.slice(before).some(({ member, line }) => member === 1 && /binding to port/.test(line)));
    await succeed(['cluster', 'down', name]);
    const seen = lines().length;
    // The command has seen that no container is left. On a busy machine, `up` can take longer than it would wait.
    child.kill('SIGSTOP');
    await start('--no-wait').finally(() => child.kill('SIGCONT'));
    const isUp = (all: readonly Line[], id: number): boolean =>
      all.slice(seen).some(({ member, line }) => member === id && /binding to port/.test(line));
    await waitFor((all) => isUp(all, 1) && isUp(all, 2));
    const newest = async (): Promise<string[]> =>
      trimmed([...(await readEngineLog(1)), ...(await readEngineLog(2))].sort());
    await docker('stop', container(1), container(2));
    const expected = await newest();
    const received = (): Set<string> => new Set(lines().map(({ time, line }) => `${time} ${line}`.trimEnd()));
    await expect.poll(() => expected.filter((line) => !received().has(line)), { timeout: 30_000 }).toEqual([]);
    const all = lines().map(({ time, member, line }) => `${member} ${time} ${line}`);
    expect(new Set(all).size).toBe(all.length);
    await succeed(['cluster', 'down', name]);
    expect((await child).exitCode).toBe(0);
    await start('--no-wait');
  });

  it('continues through an engine outage', { tags: ['linux'] }, async () => {
    let isUnavailable = false;
    const door = await openTcpListener((socket) => (isUnavailable ? socket.destroy() : forwardToEngine(socket)));
    ensembles.defer(async () => door.close());
    const { child, lines, stderr, waitFor } = follow(['--member', '1'], {
      DOCKER_HOST: `tcp://127.0.0.1:${door.port}`,
    });
    await waitFor((all) => all.length > 20);
    isUnavailable = true;
    for (const socket of door.sockets) socket.destroy();
    await expect.poll(stderr, { timeout: 30_000 }).toContain('The container engine is unavailable');
    await makeNoise();
    isUnavailable = false;
    await expect.poll(stderr, { timeout: 30_000 }).toContain('The container engine is available again');
    await docker('stop', container(1));
    const complete = trimmed(await readEngineLog(1));
    await waitFor((all) => all.length >= complete.length);
    expect(linesOfMember(lines(), 1)).toEqual(complete);
    child.kill('SIGTERM');
    expect((await child).exitCode).toBe(143);
    await start('--no-wait');
  });
});

describe('an export', () => {
  const filesBelow = async (path: string): Promise<string[]> => {
    const entries = await readdir(path, { recursive: true, withFileTypes: true });
    return entries
      .filter((entry) => entry.isFile() && entry.name !== '.gitignore')
      .map((entry) => join(entry.parentPath, entry.name));
  };

  it('lists the missing files of a dead member, and contains the rest without secrets', async () => {
    await start();
    const credential = await docker('exec', container(1), 'cat', '/conf/zkd-super');
    const digest = /superDigest=(\S+)/.exec(await docker('exec', container(1), 'cat', '/conf/zoo.cfg'))?.[1] ?? '';
    expect(credential.length).toBeGreaterThan(20);
    expect(digest.length).toBeGreaterThan(20);
    const complete = join(folder, 'whole');
    await succeed(['cluster', 'logs', name, '--export', complete]);
    expect(await readFile(join(complete, 'member-2', 'mntr.txt'), 'utf8')).toContain('zk_server_state');

    await docker('kill', container(2));
    const dir = join(folder, 'bundle');
    const document = await succeed<{ dir: string; files: string[]; missing: { file: string; error: string }[] }>([
      ...['cluster', 'logs', name, '--export', dir],
    ]);
    expect(document.dir).toBe(dir);
    expect((await filesBelow(dir)).sort()).toEqual(document.files.map((file) => join(dir, file)));
    expect(document.files).toEqual(
      expect.arrayContaining(['engine.json', 'export.json', 'member-2/log.txt', 'member-2/configuration.json']),
    );
    expect(document.missing.map(({ file }) => file)).toEqual(
      expect.arrayContaining(['member-2/srvr.txt', 'member-2/mntr.txt']),
    );
    const everything = await Promise.all((await filesBelow(dir)).map((file) => readFile(file, 'utf8')));
    const secrets = [credential, credential.split(':')[1] ?? '?', digest, digest.slice(digest.indexOf(':') + 1)];
    for (const secret of secrets) expect(everything.join('\n')).not.toContain(secret);
    expect(JSON.parse(await readFile(join(dir, 'status.json'), 'utf8'))).toMatchObject({ healthy: false });
    expect((await stat(dir)).mode & 0o777).toBe(0o700);
    expect(await readFile(join(dir, 'member-2', 'log.txt'), 'utf8')).toMatch(/ stdout .*binding to port/);
  });

  it('exits with 1 on a full disk, and leaves nothing behind', { tags: ['root'] }, async () => {
    const small = join(folder, 'small');
    await mkdir(small);
    await execa('mount', ['-t', 'tmpfs', '-o', 'size=16k', 'tmpfs', small]);
    ensembles.defer(() => execa('umount', [small]));
    const { exitCode, document } = await run(['cluster', 'logs', name, '--export', join(small, 'bundle')]);
    expect(exitCode).toBe(1);
    expect(document).toMatchObject({
      error: { code: 'failure', message: expect.stringMatching(/^Cannot write .*ENOSPC/) as string },
    });
    expect(await readdir(small)).toEqual([]);
  });
});
