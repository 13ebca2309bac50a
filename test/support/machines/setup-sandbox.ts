/** `bin/setup` in a checkout and on a search path of the test's own. */
import { chmod, cp, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { CACHE } from './machine.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));

/** Commands by which bin/setup knows an engine. */
export const ENGINES = ['dockerd', 'podman', 'nerdctl', 'colima', 'orbctl', 'rdctl'];

/** Returns the variables that make Node report another value for a property, such as `process.platform`. */
export function pretend(object: string, property: string, value: string): Record<string, string> {
  const code = `Object.defineProperty(${object}, "${property}", { value: "${value}" })`;
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(code)}` };
}

/**
 * A checkout and a search path of the test's own, so that nothing of the machine's is installed or started: `npm` is a
 * shim that records its calls, and a missing engine is a search path without one.
 */
export class Sandbox {
  /** Every command of the machine, and where it is. */
  readonly #commands = new Map<string, string>();

  private constructor(readonly folder: string) {}

  static async create(): Promise<Sandbox> {
    const sandbox = new Sandbox(await mkdtemp(join(tmpdir(), 'zkd-setup-test.')));
    await chmod(sandbox.folder, 0o755);
    await mkdir(join(sandbox.repo, 'src'), { recursive: true });
    await mkdir(sandbox.engine);
    await mkdir(join(sandbox.folder, 'shims'));
    await mkdir(join(sandbox.folder, 'sbin'));
    await mkdir(sandbox.cache);
    for (const part of await readdir(CACHE)) await symlink(join(CACHE, part), join(sandbox.cache, part));
    await cp(join(root, 'bin'), join(sandbox.repo, 'bin'), { recursive: true });
    for (const file of ['package.json', 'package-lock.json', 'tsconfig.json'])
      await cp(join(root, file), join(sandbox.repo, file));
    await sandbox.shim(
      'npm',
      `[ "$1" = ci ] && { rm -rf node_modules; mkdir node_modules; ln -s '${root}node_modules'/* node_modules/; }
[ "$1" = run ] && mkdir -p dist
exit 0`,
    );
    return sandbox;
  }

  get repo(): string {
    return join(this.folder, 'repo');
  }

  /** All that the machine has. */
  get cache(): string {
    return join(this.folder, 'cache-of-machine');
  }

  get engine(): string {
    return join(this.folder, 'engine');
  }

  get socket(): string {
    return join(this.engine, 'docker.sock');
  }

  /** Puts a command first in the search path; each call is recorded. */
  async shim(name: string, script: string): Promise<void> {
    const path = join(this.folder, 'shims', name);
    await writeFile(path, `#!/bin/sh\necho "${name} $*" >>${this.folder}/calls\n${script}\n`);
    await chmod(path, 0o755);
  }

  async calls(): Promise<string[]> {
    const text = await readFile(join(this.folder, 'calls'), 'utf8').catch(() => '');
    await rm(join(this.folder, 'calls'), { force: true });
    return text.split('\n').filter((line) => line !== '');
  }

  /** Changes a file of the checkout; each text must be in it. */
  async edit(file: string, changes: Readonly<Record<string, string>>): Promise<void> {
    const path = join(this.repo, file);
    let text = await readFile(path, 'utf8');
    for (const [before, after] of Object.entries(changes)) {
      if (!text.includes(before)) throw new Error(`${file} has no ${JSON.stringify(before)} any more`);
      text = text.replace(before, after);
    }
    await writeFile(path, text);
  }

  /** A search path with all the machine's commands but these; the one of the call before is no longer to be used. */
  async pathWithout(names: readonly string[]): Promise<string> {
    // A search path with an sbin is left as it is; setup adds root's folders to any other.
    const folder = join(this.folder, 'sbin');
    if (this.#commands.size === 0) {
      for (const source of ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin']) {
        for (const name of await readdir(source))
          if (!this.#commands.has(name)) this.#commands.set(name, join(source, name));
      }
    }
    const there = new Set(await readdir(folder));
    for (const [name, path] of this.#commands) {
      if (!there.has(name) && !names.includes(name)) await symlink(path, join(folder, name));
    }
    for (const name of names) await rm(join(folder, name), { force: true });
    return folder;
  }

  /** Returns a folder for PATH that has only these commands of the machine. */
  async pathWithOnly(names: readonly string[]): Promise<string> {
    const folder = join(await mkdtemp(join(this.folder, 'path-')), 'sbin');
    await mkdir(folder);
    for (const name of names) {
      const { stdout: path } = await execa('sh', ['-c', 'command -v "$0"', name]);
      await symlink(path, join(folder, name));
    }
    return folder;
  }

  /** Runs bin/setup to its end; see {@link start}. */
  async setup(...parameters: Parameters<Sandbox['start']>) {
    const { exitCode, stdout, stderr } = await this.start(...parameters);
    return { exitCode, stdout, stderr };
  }

  /** Starts bin/setup with a private folder for the engine, and without the caller's variables about engines. */
  start(args: readonly string[], env: Record<string, string | undefined> = {}, command: readonly string[] = ['bash']) {
    const [file = 'bash', ...before] = command;
    return execa(file, [...before, join(this.repo, 'bin/setup'), ...args], {
      reject: false,
      stdin: 'ignore',
      env: {
        CI: '',
        ZKD_ALL_TESTS: undefined,
        ZKD_TEST_IMAGE: undefined,
        DOCKER_HOST: undefined,
        DOCKER_CONTEXT: undefined,
        DOCKER_CONFIG: this.folder,
        XDG_RUNTIME_DIR: undefined,
        ZKD_SETUP_ENGINE_DIR: this.engine,
        ZKD_CACHE_DIR: this.cache,
        ZKD_IMAGE_SOURCE: 'debian',
        ...env,
        PATH: `${join(this.folder, 'shims')}:${env['PATH'] ?? process.env['PATH'] ?? ''}`,
      },
    });
  }

  /** Kills the private engine, if one was started. */
  async killEngine(): Promise<void> {
    for (const pidFile of ['dockerd.pid', 'run/containerd/containerd.pid'])
      await killPidFile(join(this.engine, pidFile));
  }

  /**
   * What a killed engine leaves: a socket nobody listens on, and pid files whose number is another program's now, this
   * one's.
   */
  async leaveStaleFiles(): Promise<void> {
    const listen = `require("net").createServer().listen("${this.socket}", () => process.kill(process.pid, "SIGKILL"))`;
    await execa('node', ['-e', listen], { reject: false });
    await mkdir(join(this.engine, 'run/containerd'), { recursive: true });
    for (const pidFile of ['dockerd.pid', 'run/containerd/containerd.pid'])
      await writeFile(join(this.engine, pidFile), `${process.pid}`);
  }

  /** Asks the private engine. */
  async docker(...args: string[]): Promise<string> {
    return (await execa('docker', ['--host', `unix://${this.socket}`, ...args])).stdout;
  }

  /** Tears the data of an image that the killed engine had: its own layer is gone. */
  async tear(layers: string): Promise<void> {
    await rm(join(layers.split(':')[0] ?? '', '..'), { recursive: true });
  }

  async destroy(): Promise<void> {
    await this.killEngine();
    await execa('bash', [
      '-c',
      `awk -v d="${this.engine}/" 'index($2, d) == 1 { print $2 }' /proc/mounts | sort -r | xargs -r umount -l`,
    ]);
    await rm(this.folder, { recursive: true, force: true });
  }
}

/** Kills what a pid file names, if it is an engine, and waits until it is gone. */
async function killPidFile(path: string): Promise<void> {
  const pid = Number(await readFile(path, 'utf8').catch(() => '0'));
  const program = await readFile(`/proc/${pid}/comm`, 'utf8').catch(() => '');
  if (!['dockerd', 'containerd'].includes(program.trim())) return;
  process.kill(pid, 'SIGKILL');
  for (let i = 0; i < 100; i++) {
    const state = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
    if (state === '' || state.includes(') Z ')) return;
    await sleep(50);
  }
}
