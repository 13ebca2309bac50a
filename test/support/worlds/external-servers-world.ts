/**
 * Servers that zkd does not manage, for backups. Each is a folder with files, which a real `sh` reads through
 * `--exec-via`. Their client ports and the facts of their processes are fakes.
 */
import { chmod, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { BackupOutcome } from '../../../src/operations/backup/index.js';
import { ZkdError } from '../../../src/errors.js';
import type { Address, RoundTrip, ServerProbe } from '../../../src/zookeeper/index.js';
import { logOf, snapshotOf, stepsOf, writeFolder, type Files, type Step } from '../data-files.js';
import { runCommand, type RunOptions, type RunResult, type RunWorld } from '../run-command.js';

const HOSTS = ['zk1', 'zk2', 'zk3'];
const FIRST_ZXID = 0x1_0000_0001n;
const NO_ENGINE = new ZkdError('engine-unavailable', 'There is no engine');

/** Returns the session of zkd's test write through a server. It starts with the server's id. */
const sessionOn = (host: string): bigint => (BigInt(HOSTS.indexOf(host) + 1) << 56n) + 7n;

export const TEST_WRITES: readonly Step[] = HOSTS.map((host) => stepsOf(sessionOn(host)).open());
export const creationsOf = (...paths: string[]): Step[] => paths.map((path) => stepsOf(1n).create(path));
export const filesWith = (steps: readonly Step[], first = FIRST_ZXID): Files => ({
  [`snapshot.${(first - 1n).toString(16)}`]: snapshotOf('tree'),
  [`log.${first.toString(16)}`]: logOf(first, steps),
});

export class ExternalServers {
  readonly connect = HOSTS.map((host) => `${host}:2181`).join();
  /** The servers that report no role, and those that report one but get no write committed. */
  readonly withoutQuorum = new Set<string>();
  readonly partitioned = new Set<string>();
  /** The errors of the four-letter words to some hosts. */
  readonly failures = new Map<string, ZkdError>();
  userZnodes = 10;
  zxid = FIRST_ZXID;
  /** The engine of the commands, or the error with which it fails to open. */
  engine: RunWorld | Error = NO_ENGINE;

  static async create(): Promise<ExternalServers> {
    const servers = new ExternalServers(await mkdtemp(join(tmpdir(), 'zkd-external-')));
    onTestFinished(() => rm(servers.folder, { recursive: true }));
    await servers.setFiles(filesWith([...creationsOf('/a', '/b'), ...TEST_WRITES]));
    await servers.setFacts();
    return servers;
  }

  private constructor(readonly folder: string) {}

  get execVia(): string {
    return `env PATH=${this.folder}/%h/bin:"$PATH"`;
  }

  get backups(): string {
    return join(this.folder, 'backups');
  }

  listBackups(): Promise<string[]> {
    return readdir(this.backups).then((names) => names.filter((name) => name !== '.gitignore'));
  }

  async setFiles(files: Files, hosts: readonly string[] = HOSTS): Promise<void> {
    for (const host of hosts) {
      const folder = join(this.folder, host, 'version-2');
      await rm(folder, { recursive: true, force: true });
      await writeFolder(folder, files);
    }
  }

  /** Sets what the script that examines the process prints, by replacing the program that starts that script. */
  async setFacts(...lines: string[]): Promise<void> {
    for (const host of HOSTS) {
      const facts = [`dataDir=${join(this.folder, host)}`, ...lines].join('\n');
      await this.replaceProgram(host, 'bash', `cat <<'END'\n${facts}\nEND`);
    }
  }

  async replaceProgram(host: string, name: string, script: string): Promise<void> {
    const folder = await writeFolder(join(this.folder, host, 'bin'), { [name]: Buffer.alloc(0) });
    await writeFile(join(folder, name), `#!/bin/sh\n${script}\n`);
    await chmod(join(folder, name), 0o755);
  }

  /** Runs a command with these servers on the network. */
  run(id: string, args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
    const env = { XDG_CONFIG_HOME: this.folder, ...options.env };
    return runCommand(id, args, this.engine, { ...options, env, queryServer: this.#probe });
  }

  backUp(...args: string[]): Promise<RunResult> {
    return this.run('cluster:backup', ['--connect', this.connect, '--exec-via', this.execVia, ...args]);
  }

  /** Writes a backup into the folder `backups`, and returns the JSON document. */
  async backUpToFolder(...args: string[]): Promise<BackupOutcome & { readonly file: string }> {
    const { exitCode, stdout } = await this.backUp('--dir', this.backups, '--json', ...args);
    if (exitCode !== 0) throw new Error(`The backup has failed: ${stdout}`);
    return JSON.parse(stdout) as BackupOutcome & { readonly file: string };
  }

  readonly #probe: ServerProbe = Object.assign(async ({ host }: Address) => this.#formatStatus(host), {
    roundTrip: async ({ host }: Address): Promise<RoundTrip> =>
      this.partitioned.has(host)
        ? { outcome: 'silent' }
        : { outcome: 'done', session: { id: sessionOn(host), password: Buffer.alloc(16) } },
  });

  #formatStatus(host: string): string {
    const failure = this.failures.get(host);
    if (failure) throw failure;
    if (this.withoutQuorum.has(host)) return 'This ZooKeeper instance is not currently serving requests\n';
    const state = `Zxid: 0x${this.zxid.toString(16)}\nMode: follower\nNode count: ${this.userZnodes + 5}`;
    return `Zookeeper version: 3.8.4-x\n${state}\n`;
  }
}
