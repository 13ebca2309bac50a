/** `znode shell` on a real server, in a real terminal and in a pipe. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { asShellWord } from '../../../src/runtime/text/encode-text.js';
import { useEnsembles } from '../../support/scenario.js';
import { startZkd, zkd } from '../../support/zkd.js';

const ZKD = fileURLToPath(new URL('../../../bin/run.js', import.meta.url));
const CTRL_C = '\u0003';
const CTRL_D = '\u0004';

const ensembles = useEnsembles();
let folder: string;
let env: Record<string, string>;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-znode-shell-'));
  const { cluster } = await ensembles.share();
  env = { ZKD_CONNECT: cluster.connect, DOCKER_HOST: 'tcp://127.0.0.1:1', XDG_STATE_HOME: folder };
});
afterAll(() => rm(folder, { recursive: true }));

const znode = (...args: string[]) => zkd(['znode', ...args], { env });

function startInTerminal(extraEnv: Readonly<Record<string, string>> = {}) {
  const command = [process.execPath, ZKD, 'znode', 'shell'].map(asShellWord).join(' ');
  const child = spawn('script', ['-qec', `stty cols 200; exec ${command}`, '/dev/null'], {
    env: { ...process.env, ...env, TERM: 'xterm', ...extraEnv },
  });
  const closed = once(child, 'close');
  onTestFinished(() => void child.kill('SIGKILL'));
  let screen = '';
  child.stdout.on('data', (chunk: Buffer) => (screen += chunk.toString()));
  return {
    child,
    closed,
    /** Presses the keys, and waits until the new output matches. */
    async type(keys: string, expected: RegExp): Promise<void> {
      const from = screen.length;
      child.stdin.write(keys);
      await expect
        .poll(() => stripVTControlCharacters(screen.slice(from)), { timeout: 30_000, interval: 10 })
        .toMatch(expected);
    },
  };
}

it('works at a terminal: Tab, Ctrl-C, an editor, a question and the history', { tags: ['linux'] }, async () => {
  await znode('create', '/shell/my node/config', 'blue', '--parents');
  const editor = 'edit() { echo editing; read -r text; printf %s "$text" >"$1"; }; edit';
  const shell = startInTerminal({ VISUAL: editor });
  await shell.type('', /\/> $/);
  await shell.type('create -e /shell/mine\r', /created.*\/> $/s);
  await shell.type('cd shell/my\t', /my\\ node\/$/);
  await shell.type('\r', /\/shell\/my node> $/);
  await shell.type('addauth digest al:s3cret\r', /node> $/);

  await shell.type('watch config\r', /Watching/);
  await znode('set', '/shell/my node/config', 'green');
  await shell.type(CTRL_C, /node> $/);
  await shell.type('rm config', /config/);
  await shell.type(CTRL_C, /\^C.*node> $/s);

  await shell.type('edit config\r', /editing/);
  await shell.type('red\r', /written.*node> $/s);
  expect((await znode('get', '/shell/my node/config')).stdout).toBe('red');

  await shell.type('deleteall .\r', /y\/N/);
  await shell.type(CTRL_C, /Interrupted.*node> $/s);
  await shell.type('\u001B[A\r', /y\/N/);
  await shell.type('y\r', /removed.*node> $/s);
  expect((await znode('ls', '/shell')).stdout).toBe('mine');

  shell.child.stdin.write(CTRL_D);
  expect(await shell.closed).toEqual([0, null]);
  expect((await znode('ls', '/shell')).stdout).toBe('');
  const history = await readFile(join(folder, 'zkd', 'shell-history-v1'), 'utf8');
  expect(history).toContain('deleteall .');
  expect(history).not.toContain('s3cret');
});

it('closes its session when the terminal is closed', { tags: ['linux'] }, async () => {
  // Without the request to close, the znode would stay for longer than this test waits.
  const shell = startInTerminal({ ZKD_SESSION_TIMEOUT: '40s' });
  await shell.type('', /\/> $/);
  await shell.type('create -e /hung-up\r', /created.*\/> $/s);
  shell.child.kill('SIGKILL');
  await expect.poll(async () => (await znode('stat', '/hung-up')).exitCode, { timeout: 20_000 }).toBe(3);
});

it('runs a script of zkCli.sh, whose lines an editor does not get', async () => {
  const script = [
    'addauth digest al:pw',
    'create /queue {"a":"b"} auth:al:pw:cdrwa',
    'create -s -e /queue/ job',
    'edit /queue',
    'get /queue',
    'getAllChildrenNumber /queue',
    'setquota -n 5 /queue',
    'listquota /queue',
    'delquota /queue',
    'deleteall /queue',
    'get /queue',
  ];
  const { exitCode, stdout, stderr } = await startZkd(['znode', 'shell'], {
    env: { ...env, VISUAL: 'cat - >/dev/null; true' },
    input: script.join('\n'),
  });
  expect(stdout).toMatch(/^\/queue\n\/queue\/0000000000\n\{"a":"b"\}\n1\n/);
  expect(stderr).toContain('line 11');
  expect(exitCode).toBe(3);
});
