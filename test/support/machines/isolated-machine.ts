/**
 * Private mount and network namespaces with mock engines. They have their own /run, /etc/passwd and home folder, so a
 * client that falls back to a default reaches no real socket, port or configuration. The root file system is
 * read-only there.
 */
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa, type ResultPromise } from 'execa';
import { afterAll, beforeAll } from 'vitest';

const MOCK_ENGINES = fileURLToPath(new URL('mock-engines.js', import.meta.url));
const PREPARE = `set -e
test "$(realpath /var/run)" = /run
mount -t tmpfs tmpfs /run
mount --bind passwd /etc/passwd
mount --bind nsswitch.conf /etc/nsswitch.conf
mount --bind "$PWD" "$PWD"
mount -o remount,bind,ro /
ip link set lo up
exec "$@"`;

/** The home folder and the working folder of each command. */
export const HOME = '/run/home';
export const WORK = '/run/work';

export interface Surroundings {
  /** An undefined value removes a variable. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** The files by their paths below /run. */
  readonly files?: Readonly<Record<string, string>>;
  readonly hasNoAccount?: boolean;
  /** A shell command that runs first, in the same process as the command. */
  readonly before?: string;
}

export interface Observation {
  readonly exitCode: number | undefined;
  readonly output: string;
  /** The engines that have received a request. */
  readonly engines: readonly string[];
  /** The path and query of each request. */
  readonly urls: readonly string[];
  /** The user of the first pull: null for an anonymous pull, and undefined without a pull. */
  readonly user: string | null | undefined;
}

interface RecordedRequest {
  readonly engine: string;
  readonly url: string;
  readonly user?: string;
}

class IsolatedMachine {
  /** The self-signed certificate of the engines with TLS. */
  certificate = '';
  #folder = '';
  #engines: ResultPromise | undefined;

  async start(): Promise<void> {
    const cwd = await mkdtemp(join(tmpdir(), 'zkd-isolated-'));
    this.#folder = cwd;
    const key = ['-newkey', 'rsa:2048', '-nodes', '-keyout', 'server-key.pem'];
    const names = ['-subj', '/CN=engine', '-addext', 'subjectAltName=DNS:localhost,IP:127.0.0.1,IP:127.0.0.2'];
    await execa('openssl', ['req', '-x509', ...key, ...names, '-out', 'server-cert.pem'], { cwd });
    this.certificate = await readFile(join(cwd, 'server-cert.pem'), 'utf8');
    await writeFile(join(cwd, 'passwd'), '');
    await writeFile(join(cwd, 'nsswitch.conf'), 'passwd: files\nhosts: files\n');
    const command = ['sh', '-c', PREPARE, 'sh', process.execPath, MOCK_ENGINES, cwd];
    const env = { PATH: `${process.env['PATH']}:/usr/sbin:/sbin` };
    const engines = execa('unshare', ['--mount', '--net', ...command], { cwd, env });
    await Promise.race([once(engines.stdout, 'data'), engines]);
    this.#engines = engines;
  }

  async stop(): Promise<void> {
    this.#engines?.stdin?.end();
    await this.#engines;
    await rm(this.#folder, { recursive: true, force: true });
  }

  /** Runs a command in new folders, and reports where it has connected. */
  async run(command: readonly string[], surroundings: Surroundings): Promise<Observation> {
    const pid = this.#engines?.pid;
    if (pid === undefined) throw new Error('The namespaces do not exist');
    await this.#prepareFiles(pid, surroundings);
    const script = `set -e; cd ${WORK}; ${surroundings.before ?? ':'}; exec "$@"`;
    const env = { PATH: process.env['PATH'], HOME, TMPDIR: '/run', NO_COLOR: '1', ...surroundings.env };
    const enter = ['--target', String(pid), '--mount', '--net', 'sh', '-c', script, 'sh'];
    const options = { env, extendEnv: false, reject: false, all: true, stdin: 'ignore' } as const;
    const { exitCode, all: output } = await execa('nsenter', [...enter, ...command], options);
    const lines = (await readFile(join(this.#folder, 'requests'), 'utf8')).split('\n').filter(Boolean);
    const requests = lines.map((line) => JSON.parse(line) as RecordedRequest);
    const engines = [...new Set(requests.map(({ engine }) => engine))];
    const pull = requests.find(({ url }) => url.includes('/images/create'));
    const urls = requests.map(({ url }) => url);
    return { exitCode, output, engines, urls, user: pull && (pull.user ?? null) };
  }

  async #prepareFiles(pid: number, { files = {}, hasNoAccount }: Surroundings): Promise<void> {
    const root = `/proc/${pid}/root`;
    for (const folder of [HOME, WORK]) {
      await rm(join(root, folder), { recursive: true, force: true });
      await mkdir(join(root, folder));
    }
    for (const [path, text] of Object.entries(files)) {
      await mkdir(dirname(join(root, path)), { recursive: true });
      await writeFile(join(root, path), text, { mode: 0o700 });
    }
    await writeFile(join(this.#folder, 'passwd'), hasNoAccount ? '' : `root:x:0:0::${HOME}:/bin/sh\n`);
    await writeFile(join(this.#folder, 'requests'), '');
  }
}

/** Returns a machine that the tests of a file share. It runs one command at a time. */
export function useIsolatedMachine(): IsolatedMachine {
  const machine = new IsolatedMachine();
  beforeAll(() => machine.start());
  afterAll(() => machine.stop());
  return machine;
}
