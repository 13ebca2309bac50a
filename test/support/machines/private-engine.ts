/**
 * A Docker engine of a test's own, to harm: it can be killed, lose its power and have a full disk, and no other engine
 * notices. It runs in network, process and mount namespaces of its own, so that its members' ports are nobody else's
 * and all it started ends with it. The namespaces live as long as the test process: their first process reads from it,
 * and takes everything along when it ends.
 */
import { once } from 'node:events';
import { mkdir, mkdtemp, open, readdir, readFile, rename, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { execa, type Options } from 'execa';
import { afterAll, beforeAll, expect } from 'vitest';
import { DEFAULT_IMAGE } from '../../../src/images/index.js';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { BUILT_IMAGE } from '../images.js';
import { CACHE } from './machine.js';
import { expectJsonFailure, expectNothingLeft, IMAGE } from '../story.js';
import { startZkdThrough, zkd } from '../zkd.js';

const PREFIX = 'zkd-own-engine.';
const START_TIMEOUT_MS = 60_000;
const DISK_BYTES = 1024 ** 3;
const DISKS = join(CACHE, 'engine-disks');

export interface PrivateEngine {
  readonly socket: string;
  /** Starts the engine over the data there is, and waits until it answers. */
  start(): Promise<void>;
  /** SIGKILL to the engine alone: containers run on, and nobody looks after them. */
  kill(): Promise<void>;
  /**
   * Everything is gone from one moment to the next, containers too; data stays. `start` brings the machine and the
   * engine up again.
   */
  cutPower(): Promise<void>;
  /** Writes until the disk is full, for root too or for everybody else, then gives back so many bytes. */
  fillDisk(by: 'root' | 'others', freeBytes?: number): Promise<void>;
  freeDisk(): Promise<void>;
}

export interface PrivateEngineOptions {
  /** Beside the engine of this machine, which everything else goes on to use. */
  readonly isBeside?: boolean;
}

/**
 * A private engine that has the image of ZooKeeper 3.9, for all of a test file: the docker CLI, the engine client and
 * every zkd that the file starts use it. To be called before anything else that has hooks. Its data is on a small disk
 * of its own, an ext4 file.
 */
export function usePrivateEngine({ isBeside = false }: PrivateEngineOptions = {}): PrivateEngine {
  let engine: NamespacedEngine | undefined;
  const before = process.env['DOCKER_HOST'];
  beforeAll(async () => {
    await removeAbandoned();
    const disk = await diskWithImage();
    engine = new NamespacedEngine(await newFolder(), isBeside);
    await engine.takeDisk(disk);
    await engine.start();
    if (!isBeside) process.env['DOCKER_HOST'] = `unix://${engine.socket}`;
  });
  afterAll(async () => {
    if (before === undefined) delete process.env['DOCKER_HOST'];
    else process.env['DOCKER_HOST'] = before;
    startZkdThrough([]);
    await engine?.destroy();
  });
  const get = (): NamespacedEngine => {
    if (!engine) throw new Error('the private engine is there in tests and hooks only');
    return engine;
  };
  return {
    get socket() {
      return get().socket;
    },
    start: () => get().start(),
    kill: () => get().kill(),
    cutPower: () => get().cutPower(),
    fillDisk: (by, freeBytes) => get().fillDisk(by, freeBytes),
    freeDisk: () => get().freeDisk(),
  };
}

interface Machine {
  /** Settles when all processes of its namespaces are gone. */
  readonly ended: Promise<unknown>;
  /** Their first process, by the number it has outside. */
  readonly init: number;
}

/** What makes a machine of its own of the namespaces. */
export interface MachineParts {
  /** Shell commands that run in them before the engine starts. */
  readonly boot: string;
  /** A socket of the engine that only they see. */
  readonly socket: string;
  /** Connects their network, after they have booted and before the engine starts. `init` is their first process. */
  plug(init: number): Promise<void>;
}

export class NamespacedEngine {
  #machine: Machine | undefined;
  #daemon: { readonly ended: Promise<unknown>; readonly pid: number } | undefined;

  constructor(
    readonly folder: string,
    readonly isBeside: boolean,
    readonly parts?: MachineParts,
  ) {}

  get socket(): string {
    return join(this.folder, 'docker.sock');
  }

  get #disk(): string {
    return join(this.folder, 'disk');
  }

  get #run(): string {
    return join(this.folder, 'run');
  }

  get diskImage(): string {
    return join(this.folder, 'disk.img');
  }

  async makeDisk(): Promise<void> {
    const file = await open(this.diskImage, 'w');
    await file.truncate(DISK_BYTES);
    await file.close();
    await execa('mkfs.ext4', ['-q', '-F', this.diskImage], { env: { PATH: withSbin() } });
    await this.#makeFolders();
  }

  /** Begins with a copy of a disk that is ready. */
  async takeDisk(image: string): Promise<void> {
    await copySparse(image, this.diskImage);
    await this.#makeFolders();
  }

  async #makeFolders(): Promise<void> {
    await mkdir(this.#disk);
    await mkdir(this.#run);
  }

  /** Ends the engine in peace, and leaves its disk whole. */
  async shutDown(): Promise<void> {
    if (this.#daemon) process.kill(this.#daemon.pid, 'SIGTERM');
    await this.#daemon?.ended;
    this.#daemon = undefined;
    // What was only passing through takes no room in copies.
    await this.inside(['fstrim', this.#disk], { reject: false });
    await this.inside(['umount', this.#disk]);
    await this.cutPower();
  }

  async start(): Promise<void> {
    if (!this.#machine) {
      this.#machine = await this.#bootMachine();
      await this.parts?.plug(this.#machine.init);
    }
    const { init } = this.#machine;
    // Numbers in the files of a daemon that was killed are other processes' by now, and would keep the next one from
    // starting.
    for (const stale of [join(this.folder, 'dockerd.pid'), join(this.#run, 'containerd/containerd.pid'), this.socket]) {
      await rm(stale, { force: true });
    }
    const args = [
      '--host',
      `unix://${this.socket}`,
      ...(this.parts ? ['--host', `unix://${this.parts.socket}`] : []),
      '--data-root',
      join(this.#disk, 'docker'),
      '--exec-root',
      this.#run,
    ];
    const log = { file: join(this.folder, 'dockerd.log'), append: true } as const;
    const daemon = this.inside(['dockerd', ...args, '--pidfile', join(this.folder, 'dockerd.pid')], {
      reject: false,
      stdout: log,
      stderr: log,
      // As bin/setup starts it.
      env: { GOGC: '400' },
    });
    const isUp = async (): Promise<true | undefined> => {
      const { exitCode } = await execa('docker', ['--host', `unix://${this.socket}`, 'version'], { reject: false });
      return exitCode === 0 ? true : undefined;
    };
    if (!(await retryUntil(isUp, { timeoutMs: START_TIMEOUT_MS, intervalMs: 100 }))) {
      throw new Error(
        `the private engine does not start:\n${await readFile(join(this.folder, 'dockerd.log'), 'utf8')}`,
      );
    }
    this.#daemon = { ended: daemon, pid: await childOf(daemon.pid) };
    if (!this.isBeside) startZkdThrough(['nsenter', `--net=/proc/${init}/ns/net`]);
  }

  async kill(): Promise<void> {
    if (!this.#daemon) throw new Error('the private engine does not run');
    process.kill(this.#daemon.pid, 'SIGKILL');
    await this.#daemon.ended;
    this.#daemon = undefined;
  }

  async cutPower(): Promise<void> {
    const machine = this.#machine;
    this.#machine = undefined;
    this.#daemon = undefined;
    if (!machine) return;
    // The end of the first process is the end of all others: the kernel kills them, then takes the mounts away.
    process.kill(machine.init, 'SIGKILL');
    await machine.ended;
  }

  async fillDisk(by: 'root' | 'others', freeBytes = 0): Promise<void> {
    const filler = join(this.#disk, `filler-${by}`);
    const user = by === 'root' ? '' : 'setpriv --reuid=65534 --regid=65534 --clear-groups';
    // Nearly all at once, without writing it; then what ends where there is no space left. Some is kept for root, as on
    // most disks.
    const script = `free=$(df --block-size=1 --output=avail "$1" | tail --lines=1)
      fallocate --length $((free * 99 / 100)) "$0"
      exec ${user} dd if=/dev/zero bs=4k status=none >>"$0"`;
    await this.inside(['bash', '-c', script, filler, this.#disk], { reject: false });
    if (freeBytes > 0) await this.inside(['truncate', `--size=-${freeBytes}`, filler]);
    await this.inside(['sync', '--file-system', this.#disk]);
  }

  async freeDisk(): Promise<void> {
    await this.inside(['rm', '--force', join(this.#disk, 'filler-root'), join(this.#disk, 'filler-others')]);
  }

  async destroy(): Promise<void> {
    await this.cutPower();
    await rm(this.folder, { recursive: true, force: true });
  }

  async #bootMachine(): Promise<Machine> {
    const boot = this.parts?.boot ?? 'true';
    const script = `ip link set lo up && mount -o loop "$0/disk.img" "$0/disk" && ${boot} && echo up && read -r _`;
    const ended = execa(
      'unshare',
      ['--net', '--pid', '--mount', '--uts', '--fork', '--mount-proc', 'bash', '-c', script, this.folder],
      {
        reject: false,
        stdin: 'pipe',
        env: { PATH: withSbin() },
      },
    );
    const fails = ended.then(({ stderr }) => {
      throw new Error(`the machine of the private engine does not start: ${stderr}`);
    });
    await Promise.race([once(ended.stdout, 'data'), fails]);
    fails.catch(() => undefined);
    return { ended, init: await childOf(ended.pid) };
  }

  /** Runs a command on the machine. */
  inside(command: readonly string[], options: Options = {}) {
    if (!this.#machine) throw new Error('the machine of the private engine is off');
    return execa('nsenter', ['--target', String(this.#machine.init), ...SPACES, '--', ...command], {
      stdin: 'ignore',
      env: { PATH: withSbin() },
      ...options,
    });
  }
}

const SPACES = ['--net', '--pid', '--mount', '--uts'];

export const newFolder = (): Promise<string> => mkdtemp(join(tmpdir(), `${PREFIX}${process.pid}-`));
const copySparse = (from: string, to: string): Promise<unknown> =>
  execa('cp', ['--sparse=always', '--reflink=auto', from, to]);

/**
 * A disk that has the image already, for copies. It is made once for an image and kept beside what else tests need: to
 * load the image into a new engine takes longer than most tests on it.
 */
export async function diskWithImage(): Promise<string> {
  const { stdout: id } = await execa('docker', ['image', 'inspect', '--format', '{{.Id}}', IMAGE]);
  const suffix = IMAGE === BUILT_IMAGE ? '' : `-${encodeURIComponent(IMAGE)}`;
  const ready = join(DISKS, `${id.replace('sha256:', '').slice(0, 16)}${suffix}.img`);
  if (await stat(ready).catch(() => undefined)) return ready;
  await mkdir(DISKS, { recursive: true });
  const maker = new NamespacedEngine(await newFolder(), true);
  try {
    await maker.makeDisk();
    await maker.start();
    const image = await execa('docker', ['image', 'save', IMAGE], { encoding: 'buffer', maxBuffer: DISK_BYTES });
    await execa('docker', ['--host', `unix://${maker.socket}`, 'image', 'load'], { input: image.stdout });
    // Commands without --image fall back only to an image that bin/setup has built. Any other one becomes the default.
    if (IMAGE !== BUILT_IMAGE) await execa('docker', ['--host', `unix://${maker.socket}`, 'tag', IMAGE, DEFAULT_IMAGE]);
    await maker.shutDown();
    // Whole at once under its name: another worker may look for it, or make one too.
    const part = `${ready}.${process.pid}`;
    await copySparse(maker.diskImage, part);
    await rename(part, ready);
    await removeOutdated(ready);
  } finally {
    await maker.destroy();
  }
  return ready;
}

/** Those of other images, whole or cut off. Another worker may be writing one of this image. */
async function removeOutdated(ready: string): Promise<void> {
  for (const name of await readdir(DISKS))
    if (!name.startsWith(basename(ready))) await rm(join(DISKS, name), { force: true });
}

/**
 * As the engine says it; the other where there was no space for a folder of the kernel's own, which the engine then
 * looks for.
 */
const NO_SPACE = /no space left on device|\/overlay2\/[\w-]+\/work\/work: no such file/;

/** `up` on a disk that is full for the engine itself. */
export async function expectUpFindsNoSpace(name: string): Promise<void> {
  const args = ['cluster', 'up', name, '--client-port', 'auto', '--image', IMAGE, '--heap', '64m', '--json'];
  const failure = expectJsonFailure(await zkd(args), { exitCode: 1, code: 'failure', says: [/^Cannot /, NO_SPACE] });
  expect(failure.details).toMatchObject({ reason: 'disk-full', engine: expect.stringMatching(NO_SPACE) as string });
  expect(failure.suggestions).toEqual(['docker system df']);
  await expectNothingLeft(name);
}

export const withSbin = (): string => `${process.env['PATH'] ?? ''}:/usr/sbin:/sbin`;

/** The only child of a process that does nothing but wait for it. */
async function childOf(pid: number | undefined): Promise<number> {
  const children = await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8');
  const child = Number(children.trim());
  if (!Number.isInteger(child) || child === 0) throw new Error(`process ${pid} has not one child but "${children}"`);
  return child;
}

/** What a test process that was killed has left: its engine ended with it, the data did not. */
export async function removeAbandoned(): Promise<void> {
  for (const entry of await readdir(tmpdir())) {
    const pid = entry.startsWith(PREFIX) ? /^(\d+)-/.exec(entry.slice(PREFIX.length))?.[1] : undefined;
    if (pid === undefined || (await readFile(`/proc/${pid}/stat`).catch(() => undefined))) continue;
    await rm(join(tmpdir(), entry), { recursive: true, force: true });
  }
}
