/** A private sshd with its own keys, and a wrapper in `PATH` that runs the real `ssh` with a private configuration. */
import { execFileSync, spawn } from 'node:child_process';
import { chmodSync, copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { userInfo } from 'node:os';
import { delimiter, join } from 'node:path';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { freePort } from '../free-port.js';

const SSHD = '/usr/sbin/sshd';
/** The second machine adds its ssh configuration here. That of a real user could lead to real hosts. */
const PREFERENCES = process.env['ZKD_TEST_SSH_CONFIG'];

/** Settings for interactive logins, each of which breaks a program that uses ssh as a pipe. */
export const INTERACTIVE_SETTINGS = [
  'RequestTTY force',
  'RemoteCommand tmux new -A',
  'PermitLocalCommand yes\nLocalCommand echo Connected',
];

export interface Sshd {
  readonly address: string;
  readonly port: number;
  /**
   * Returns a `PATH` whose `ssh` uses only the files of this sshd. With `known: false` the client does not know the
   * host key. With `key: false` it uses a key that the server does not accept.
   */
  path(client?: { readonly known?: boolean; readonly key?: boolean; readonly config?: string }): string;
  close(): Promise<void>;
}

/** Writes the keys of a server and its clients, and `authorized_keys`. Returns the public key of the server. */
export function makeSshKeys(folder: string): string {
  for (const key of ['host_key', 'user_key', 'stranger_key']) {
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', key, '-f', join(folder, key)]);
  }
  copyFileSync(join(folder, 'user_key.pub'), join(folder, 'authorized_keys'));
  return readFileSync(join(folder, 'host_key.pub'), 'utf8').trim();
}

/** Returns the lines of sshd_config for the keys in this folder. */
export function sshdSettings(folder: string): string[] {
  return [
    `HostKey ${join(folder, 'host_key')}`,
    `AuthorizedKeysFile ${join(folder, 'authorized_keys')}`,
    'PidFile none',
    // The default randomly rejects logins beyond ten at once. This rejects all of them, so that a test notices it.
    'MaxStartups 10',
    'UsePAM no',
    'StrictModes no',
    'PasswordAuthentication no',
    'KbdInteractiveAuthentication no',
  ];
}

/** Returns the settings with which ssh uses only the files in this folder. */
export function sshSettings(folder: string, { known = true, key = true } = {}): string[] {
  return [
    `IdentityFile ${join(folder, key ? 'user_key' : 'stranger_key')}`,
    'IdentitiesOnly yes',
    'IdentityAgent none',
    `UserKnownHostsFile ${join(folder, known ? 'known_hosts' : 'nobody_known')}`,
    'GlobalKnownHostsFile none',
    ...(PREFERENCES ? [`Include ${PREFERENCES}`] : []),
  ];
}

/**
 * Keeps a login from running the user's start-up files. They may be slow, and a hangup can interrupt them: pyenv then
 * leaves a lock that delays every later shell by a minute. The login still finds the engine of the tests.
 */
function loginSettings(folder: string): string[] {
  const { PATH, DOCKER_HOST } = process.env;
  const variables = Object.entries({ HOME: folder, PATH, DOCKER_HOST })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `"${name}=${value}"`);
  return ['PermitUserRC no', `SetEnv ${variables.join(' ')}`];
}

/** Starts an sshd that accepts the user who runs the test. The folder must exist. */
export async function startSshd(folder: string, address = '127.0.0.1'): Promise<Sshd> {
  const file = (name: string): string => join(folder, name);
  const hostKey = makeSshKeys(folder);
  const port = await freePort(address);
  const lines = [`ListenAddress ${address}`, `Port ${port}`, ...sshdSettings(folder), ...loginSettings(folder)];
  writeFileSync(file('sshd_config'), `${lines.join('\n')}\n`);
  writeFileSync(file('known_hosts'), `[${address}]:${port} ${hostKey}\n`);
  writeFileSync(file('nobody_known'), '');
  // The package creates this folder only when its service starts, which never happens here.
  if (process.getuid?.() === 0 && !existsSync('/run/sshd')) mkdirSync('/run/sshd', { mode: 0o755 });
  const child = spawn(SSHD, ['-D', '-e', '-f', file('sshd_config')], { stdio: ['ignore', 'ignore', 'pipe'] });
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
  const listens = await retryUntil(async () => ((await isOpen(address, port)) ? true : undefined), {
    timeoutMs: 10_000,
    intervalMs: 50,
  });
  if (!listens) throw new Error(`sshd does not listen: ${stderr}`);
  let clients = 0;
  return {
    address,
    port,
    path({ known = true, key = true, config = '' } = {}) {
      clients += 1;
      const bin = file(`client-${clients}`);
      mkdirSync(bin);
      const settings = [...sshSettings(folder, { known, key }), `User ${userInfo().username}`];
      writeFileSync(join(bin, 'config'), `${config}\nHost *\n${settings.map((line) => `  ${line}\n`).join('')}`, {
        mode: 0o600,
      });
      writeFileSync(join(bin, 'ssh'), `#!/bin/sh\nexec /usr/bin/ssh -F ${join(bin, 'config')} "$@"\n`);
      chmodSync(join(bin, 'ssh'), 0o755);
      return `${bin}${delimiter}${process.env['PATH'] ?? ''}`;
    },
    close: async () => {
      child.kill();
      await ended;
    },
  };
}

function isOpen(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, host);
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
    socket.once('connect', () => socket.destroy());
  });
}
