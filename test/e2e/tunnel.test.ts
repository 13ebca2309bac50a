/** Real servers behind the real ssh and sshd, and behind `docker exec`. */
// @module-tag linux
// @module-tag sshd
// @module-tag script
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { freePort } from '../support/free-port.js';
import { ZKD } from '../support/machines/machine.js';
import { startSecuredServer } from '../support/machines/secured-server.js';
import { INTERACTIVE_SETTINGS, startSshd, type Sshd } from '../support/machines/sshd.js';
import { itInSoak } from '../support/run/long-forms.js';
import { docker, succeed, useEnsembles, type Cluster, type StatusDocument } from '../support/scenario.js';
import { startZkd, zkd } from '../support/zkd.js';

const POLL = { timeout: 30_000 };

const ensembles = useEnsembles();
const folder = mkdtempSync(join(tmpdir(), 'zkd-tunnel.'));
/** The TMPDIR of zkd. It also marks the processes that zkd starts. */
const temporary = join(folder, 'tmp');
let sshd: Sshd;
let cluster: Cluster;
let container: string;
let viaSsh: string[];
let viaDocker: string[];

beforeAll(async () => {
  mkdirSync(temporary);
  sshd = await startSshd(folder);
  ({ cluster } = await ensembles.share(3));
  container = cluster.members[0]?.container ?? '';
  viaSsh = ['--connect', cluster.connect, '--via', `ssh://127.0.0.1:${sshd.port}`];
  const [firstMember = ''] = cluster.internalConnect.split(',');
  viaDocker = ['--connect', firstMember, '--via-command', `docker exec -i ${container} nc -v %h %p`];
});
afterAll(async () => {
  await sshd.close();
  rmSync(folder, { recursive: true });
});
afterEach(async () => {
  await expect.poll(listProcesses, POLL).toEqual([]);
  expect(readdirSync(temporary).filter((name) => name.startsWith('zkd-ssh'))).toEqual([]);
});

const withSsh = (client?: Parameters<Sshd['path']>[0]) => ({ env: { PATH: sshd.path(client), TMPDIR: temporary } });

/** Returns the processes that zkd has started, and zkd itself. */
function listProcesses(): { readonly pid: number; readonly command: string }[] {
  const read = (pid: string, file: string): string => {
    try {
      return readFileSync(`/proc/${pid}/${file}`, 'utf8');
    } catch {
      return '';
    }
  };
  return readdirSync('/proc')
    .filter((pid) => /^\d+$/.test(pid) && read(pid, 'environ').includes(`TMPDIR=${temporary}`))
    .map((pid) => ({ pid: Number(pid), command: read(pid, 'cmdline') }));
}

/** Runs a command line in the foreground of a terminal. */
function startAtTerminal(line: string, { env }: ReturnType<typeof withSsh>) {
  const child = execa('script', ['-qec', `exec ${line}`, '/dev/null'], { env, reject: false });
  onTestFinished(() => void child.kill());
  let screen = '';
  child.stdout.on('data', (chunk: Buffer) => (screen += chunk.toString()));
  const typeAfter = async (text: string, keys: string): Promise<void> => {
    await expect.poll(() => screen, POLL).toContain(text);
    child.stdin.write(keys);
  };
  return { child, typeAfter };
}

function startWatch(args: readonly string[]) {
  const child = startZkd(args, withSsh());
  onTestFinished(() => void child.kill());
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  return { child, waitFor: (text: string) => expect.poll(() => output, POLL).toContain(text) };
}

const listHolders = async (path: string): Promise<string> =>
  (await zkd(['znode', 'ls', path, '--connect', cluster.connect])).stdout;

describe('--via', () => {
  it("works although the user's configuration shares logins, forwards ports and runs a command", async () => {
    const settings = [
      'ControlMaster auto',
      `ControlPath ${folder}/shared`,
      'ControlPersist 60',
      ...INTERACTIVE_SETTINGS,
      `LocalForward ${sshd.port} 127.0.0.1:${sshd.port}`,
      'ExitOnForwardFailure yes',
      'ForkAfterAuthentication yes',
    ];
    const result = await zkd(['znode', 'ls', '/', ...viaSsh], withSsh({ config: settings.join('\n') }));
    expect(result).toMatchObject({ exitCode: 0, stdout: 'zookeeper' });
  });

  it("does not skip a jump host whose setting has a typo in the user's configuration", async () => {
    const result = await zkd(['znode', 'ls', '/', ...viaSsh], withSsh({ config: 'ProxyJmup bastion' }));
    expect(result).toMatchObject({ exitCode: 6, stderr: expect.stringContaining('bad configuration') as string });
  });

  it('reports a failed login as a failure of the tunnel', async () => {
    const { exitCode, stdout } = await zkd(['znode', 'ls', '/', ...viaSsh, '--json'], withSsh({ key: false }));
    expect(exitCode).toBe(6);
    expect(stdout).toMatch(/Permission denied.*tunnel-failed|tunnel-failed.*Permission denied/s);
  });

  it('releases a lock at once after Ctrl-C at a terminal', async () => {
    const line = `${ZKD} lock run /keys --session-timeout 40s ${viaSsh.join(' ')} -- sh -c 'echo held; sleep 60'`;
    const { child, typeAfter } = startAtTerminal(line, withSsh());
    await typeAfter('held\r', '\x03');
    expect((await child).exitCode).toBe(130);
    expect(await listHolders('/keys')).toBe('');
  });

  it('logs in again when ssh has died, and leaves nothing behind when zkd is killed', async () => {
    await succeed(['znode', 'create', '/watched', 'first', '--connect', cluster.connect]);
    const { child, waitFor } = startWatch(['znode', 'watch', '/watched', '--json', ...viaSsh]);
    await waitFor('Watching');
    const [ssh] = listProcesses().filter(({ command }) => command.startsWith('/usr/bin/ssh'));
    process.kill(ssh?.pid ?? NaN, 'SIGKILL');
    await succeed(['znode', 'set', '/watched', 'second', '--connect', cluster.connect]);
    await waitFor('"type":"changed"');
    child.kill('SIGKILL');
  });

  itInSoak('lets ssh prompt at a terminal for longer than --timeout', async () => {
    const key = join(folder, 'locked_key');
    copyFileSync(join(folder, 'user_key'), key);
    execFileSync('ssh-keygen', ['-q', '-p', '-N', 'wonderland', '-f', key]);
    const client = withSsh({
      key: false,
      known: false,
      config: `IdentityFile ${key}\nUserKnownHostsFile ${key}.hosts`,
    });
    const { child, typeAfter } = startAtTerminal(`${ZKD} znode ls / --timeout 1s ${viaSsh.join(' ')}`, client);
    await typeAfter('yes/no', 'yes\r');
    await typeAfter('passphrase', '');
    await new Promise((resolve) => setTimeout(resolve, 3000));
    await typeAfter('passphrase', 'wonderland\r');
    expect(await child).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('zookeeper') as string });
  });

  itInSoak('ends ssh after Ctrl-C at its prompt', async () => {
    const { child, typeAfter } = startAtTerminal(`${ZKD} znode ls / ${viaSsh.join(' ')}`, withSsh({ known: false }));
    await typeAfter('yes/no', '\x03');
    expect((await child).exitCode).toBe(130);
  });

  itInSoak('tells a server that refuses connections from a broken tunnel', async () => {
    const result = await zkd(['znode', 'ls', '/', '--connect', '127.0.0.1:1', ...viaSsh.slice(2)], withSsh());
    expect(result.exitCode).toBe(6);
    expect(result.stderr).toContain('127.0.0.1:1 refuses connections');
  });

  itInSoak('carries TLS, and verifies the name at the far end', async () => {
    const { secure, plain, files } = await startSecuredServer(ensembles);
    const tls = ['--tls-ca', files.ca, '--tls-cert', files.cert, '--tls-key', files.key];
    const relay = `process.stdin.pipe(net.connect(%p, "127.0.0.1")).pipe(process.stdout)`;
    const viaRelay = ['--via-command', `"${process.execPath}" -e '${relay}' %h`];
    for (const via of [viaSsh.slice(2), viaRelay]) {
      const run = (command: string, server: string, flags: readonly string[]) =>
        zkd([...command.split(' '), '--connect', server, ...via, ...flags], withSsh());
      expect(await run('znode ls /', `localhost:${secure.port}`, tls)).toMatchObject({ exitCode: 0 });
      expect(await run('cluster status', `localhost:${secure.port}`, tls)).toMatchObject({ exitCode: 0 });
      expect((await run('znode ls /', `localhost:${secure.port}`, [])).stderr).toContain('requires TLS');
      expect((await run('znode ls /', `localhost:${plain.port}`, tls)).stderr).toContain('does not use TLS');
    }
    const otherName = await zkd(['znode', 'ls', '/', '--connect', `zk.invalid:${secure.port}`, ...viaRelay, ...tls]);
    expect(otherName.stderr).toContain('certificate for a different name');
  });
});

describe('--via-command', () => {
  const listRelays = async (): Promise<string[]> =>
    (await docker('top', container, '-o', 'pid,comm')).split('\n').filter((line) => line.endsWith(' nc'));

  itInSoak('lets cluster status find all members from one of them', async () => {
    const status = await succeed<StatusDocument>(['cluster', 'status', ...viaDocker], withSsh());
    expect(status.cluster.members.map(({ address }) => address)).toEqual(cluster.internalConnect.split(','));
    expect(await listRelays()).toEqual([]);
  });

  it("works with ssh although the user's configuration is for interactive logins", async () => {
    const via = ['--via-command', `ssh -p ${sshd.port} -W %h:%p 127.0.0.1`];
    const client = withSsh({ config: INTERACTIVE_SETTINGS.join('\n') });
    const result = await zkd(['znode', 'ls', '/zookeeper', '--connect', cluster.connect, ...via], client);
    expect(result).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('quota') as string });
  });

  it('keeps the forwarding and the remote command that the user has passed to ssh', async () => {
    const port = await freePort();
    const relay = `bash -c 'exec 3<>/dev/tcp/127.0.0.1/${port}; cat <&3 & cat >&3'`;
    const ssh = `ssh -p ${sshd.port} -L ${port}:%h:%p -o "RemoteCommand=${relay}" 127.0.0.1`;
    const result = await zkd(
      ['znode', 'ls', '/zookeeper', '--connect', cluster.connect, '--via-command', ssh],
      withSsh(),
    );
    expect(result).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('quota') as string });
  });

  it('reaches the second side of a command as --to-via-command', async () => {
    const otherSide = viaDocker.map((word) => word.replace(/^--/, '--to-'));
    const result = await zkd(['znode', 'diff', '/zookeeper', '/zookeeper', '--connect', cluster.connect, ...otherSide]);
    expect(result.exitCode).toBe(0);
  });

  itInSoak('leaves nothing in the container when zkd is killed', async () => {
    const { child, waitFor } = startWatch(['znode', 'watch', '/zookeeper', '--session-timeout', '4s', ...viaDocker]);
    await waitFor('/zookeeper');
    expect(await listRelays()).not.toEqual([]);
    child.kill('SIGKILL');
    await expect.poll(listRelays, POLL).toEqual([]);
  });

  it.each([
    [['--super-user'], {}, '--super-user'],
    [['--via', 'ssh://127.0.0.1'], {}, '--via cannot be used with --via-command'],
    [[], { ZKD_CLIENT: 'zookeeper' }, 'ZKD_CLIENT'],
  ])('is rejected with %j %j', async (flags, env, text) => {
    const result = await zkd(['znode', 'ls', '/', ...viaDocker, ...flags], { env });
    expect(result).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(text) as string });
  });
});
