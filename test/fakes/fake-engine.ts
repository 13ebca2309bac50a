/**
 * An in-memory container engine for the tests of modules and commands. It passes the same contract suite as the real
 * adapter. It fails with the real engine's messages and translates them as the adapter does, so the errors are
 * identical. Programs do not run: tests simulate them through `onStart`, `onExec`, `onStop`, `exit` and `log`.
 */
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { expect } from 'vitest';
import { groupByExistingDirectory } from '../../src/engine/docker/archive.js';
import { EngineApiError, toZkdError } from '../../src/engine/docker/errors.js';
import { pullCancelledError } from '../../src/engine/docker/images.js';
import type * as port from '../../src/engine/engine.js';
import type { SwarmHost } from '../../src/engine/swarm/placement.js';
import { readTar } from '../../src/runtime/streams/tar.js';
import { FakeExec } from './fake-exec.js';
import type { FakeCommand } from './fake-exec.js';
import { FakeFileSystem, writeTimeOf, addFile, emptyTree } from './fake-files.js';
import type { FakeTree } from './fake-files.js';
import { isAnonymousVolume } from '../../src/engine/container-state.js';
import { createFakeShell, isServerShell } from './fake-shell.js';

/** An image as a test describes it. */
export interface FakeImage {
  readonly labels?: port.Labels;
  readonly env?: Readonly<Record<string, string>>;
  readonly command?: readonly string[];
  readonly user?: string;
  /** TCP ports its programs listen on. */
  readonly exposes?: readonly number[];
  /** UDP ports, which only `findImage` reports. */
  readonly exposesUdp?: readonly number[];
  readonly stopSignal?: string;
  /** The paths that become anonymous volumes unless the container mounts something there. */
  readonly volumes?: readonly string[];
  readonly files?: Readonly<Record<string, string>>;
}

/** A container inside the fake. Hooks of a test may read it, and read and write its files. */
export interface FakeContainer {
  readonly id: string;
  name: string;
  readonly spec: port.ContainerSpec;
  readonly image: port.ImageSummary & FakeImage;
  readonly files: FakeFileSystem;
  readonly volumes: ReadonlyMap<string, string>;
  readonly createdAt: string;
  readonly log: port.LogLine[];
  /** The networks by name. `network` is the id, which is known once the container is attached. */
  readonly networks: Map<string, { network: string | undefined; address: string; aliases: readonly string[] }>;
  state: port.ContainerState;
  ports: port.PortBinding[];
  exitCode: number;
  outOfMemory: boolean;
  startError: string;
  startedAt: string | null;
  finishedAt: string | null;
  restarts: number;
  restartPolicy: NonNullable<port.ContainerSpec['restart']>;
  health: port.ContainerDetails['health'];
  lastHealthCheck: port.ContainerDetails['lastHealthCheck'];
  /** Whether the container was stopped explicitly, so that its restart policy does not apply. */
  endsOnPurpose: boolean;
  restartTimer: NodeJS.Timeout | undefined;
}

interface FakeVolume extends port.VolumeSummary {
  readonly tree: FakeTree;
  readonly anonymous: boolean;
}

/** One recorded call. */
export interface FakeCall {
  readonly method: string;
  readonly args: readonly unknown[];
}

const IMMEDIATE_SIGNALS: Readonly<Record<string, number>> = { HUP: 1, INT: 2, QUIT: 3, KILL: 9, TERM: 15 };

export class FakeEngine implements port.Engine {
  endpoint: port.EngineEndpoint = { kind: 'unix', url: 'unix:///fake.sock', remoteHost: null, source: 'a test' };
  identity: port.EngineIdentity = { id: 'FAKE:ENGINE', name: 'fake-host' };
  version: port.EngineInfo = { engineVersion: '20.10.24', apiVersion: '1.41', os: 'linux', architecture: 'amd64' };
  /** The name of the container that zkd appears to run in. By default, zkd runs on the host. */
  ownContainer: string | undefined;
  /** Every call of an `Engine` method, in order. */
  readonly calls: FakeCall[] = [];
  /**
   * Simulates what a program does at its start, such as exiting (`engine.exit`) or writing files. The start call waits
   * for it.
   */
  onStart: ((container: FakeContainer) => void | Promise<void>) | undefined;
  /** Returns the result of a command in a container. Default: no output and exit code 0. */
  onExec:
    | ((
        container: FakeContainer,
        options: port.ExecOptions,
      ) => Partial<port.ExecResult> | Promise<Partial<port.ExecResult>>)
    | undefined;
  /**
   * Simulates a command with attached streams. By default, `onExec` is called once the input has ended, or for each
   * command of a server's shell.
   */
  onAttach: ((container: FakeContainer, options: port.AttachedExecOptions) => FakeCommand | undefined) | undefined;
  /** Returns the exit code of an `mv` that fails. By default it renames the file, without a call of `onExec`. */
  onMv: ((options: port.ExecOptions) => number | undefined) | undefined;
  /** All commands that were attached to, in order. */
  readonly attached: FakeExec[] = [];
  /**
   * Returns the exit code of a program that receives TERM, or undefined if it ignores the signal and has to be killed.
   * Default: 143.
   */
  onStop: ((container: FakeContainer) => number | undefined) | undefined;
  /**
   * Returns the registry's response to a pull: an image or an error message. By default, the pull fails as it does
   * without a network. The engine sends no progress until `report` is called.
   */
  onPull:
    | ((
        reference: string,
        report: (progress: port.PullProgress) => void,
      ) => FakeImage | string | Promise<FakeImage | string>)
    | undefined;
  /** The delay before the first automatic restart. It doubles with each restart. */
  restartDelayMs = 1;

  /** The hosts of the swarm that this engine manages. By default, it is not a manager. */
  hosts: SwarmHost[] | undefined;

  /** Whether to behave like podman: a network must exist before its containers, and network names are unique. */
  isLikePodman = false;
  /** Whether other hosts could reach the ports that are published on 127.0.0.1. */
  isBeforeDocker28 = false;
  proxies: port.Proxies = { variables: {} };

  readonly #containers = new Map<string, FakeContainer>();
  readonly #images = new Map<string, port.ImageSummary & FakeImage>();
  readonly #networks = new Map<string, port.NetworkSummary>();
  /** By network id. */
  readonly #subnets = new Map<string, string>();
  readonly #volumes = new Map<string, FakeVolume>();
  readonly #failures = new Map<string, Error[]>();
  readonly #taken: { address: string; port: number }[] = [];
  readonly #pastEvents: port.EngineEvent[] = [];
  readonly #listeners = new Set<(event: port.EngineEvent) => void>();
  readonly #wakers = new Set<() => void>();
  #breaks = 0;
  #count = 0;
  #tick = 0n;

  // --- Controls for tests ---

  removeImages(): void {
    this.#images.clear();
  }

  /** Makes an image known under a reference. */
  addImage(reference: string, image: FakeImage = {}): void {
    const id = `sha256:${this.#newId()}`;
    this.#images.set(withTag(reference), {
      labels: {},
      ...image,
      id,
      references: [withTag(reference)],
      createdAt: this.#now(),
    });
  }

  /** Makes the next call of a method reject. Repeated calls queue more failures. */
  failNext(method: Method, error: Error): void {
    this.#failures.set(method, [...(this.#failures.get(method) ?? []), error]);
  }

  /** Occupies a port of the host, as a process outside any container would. */
  occupyPort(portNumber: number, address = '0.0.0.0'): void {
    this.#taken.push({ address, port: portNumber });
  }

  /** Makes the program of a container exit on its own, so that its restart policy applies. */
  exit(idOrName: string, exitCode: number, { oom = false }: { readonly oom?: boolean } = {}): void {
    const container = this.#get(idOrName);
    container.outOfMemory = oom;
    this.#ended(container, exitCode);
  }

  /** Adds a line to the log of a container. */
  log(idOrName: string, line: string, stream: port.LogLine['stream'] = 'stdout'): void {
    this.#get(idOrName).log.push({ time: this.#now(), stream, line });
    this.#wake();
  }

  /** Emits an event for a container without changing its state. */
  emitEvent(idOrName: string, action: string, attributes: Readonly<Record<string, string>> = {}): void {
    this.#emit(action, this.#get(idOrName), attributes);
  }

  /** Breaks every event stream, as a restart of the engine does. */
  breakEvents(): void {
    this.#breaks += 1;
    this.#wake();
  }

  setHealth(idOrName: string, health: port.ContainerDetails['health'], output?: string): void {
    const container = this.#get(idOrName);
    const check = { startedAt: this.#now(), hasPassed: health === 'healthy', ...(output !== undefined && { output }) };
    Object.assign(container, { health, lastHealthCheck: check });
    if (health !== null) this.#emit(`health_status: ${health}`, container);
  }

  /** Returns a container without recording a call. */
  container(idOrName: string): FakeContainer {
    return this.#get(idOrName);
  }

  // --- The Engine interface ---

  info(): Promise<port.EngineInfo> {
    return this.#call('info', [], 'get its version', () => this.version);
  }

  keepsLoopbackNameServers(): Promise<boolean> {
    return Promise.resolve(true);
  }

  exposesLoopbackPorts(): Promise<boolean> {
    return Promise.resolve(this.isBeforeDocker28);
  }

  readProxies(): Promise<port.Proxies> {
    return Promise.resolve(this.proxies);
  }

  findContainerDomain(): Promise<string | null> {
    return Promise.resolve(null);
  }

  createsDependenciesFirst(): Promise<boolean> {
    return Promise.resolve(this.isLikePodman);
  }

  reachesTmpfs(): Promise<boolean> {
    return Promise.resolve(this.isLikePodman);
  }

  get swarm(): port.SwarmCalls {
    return this;
  }

  /** The secrets that belong to no container, by name. */
  readonly secrets = new Map<string, string>();

  createSecret(name: string, content: string): Promise<boolean> {
    return this.#call(
      'createSecret',
      [name],
      `create secret "${name}"`,
      () => !this.secrets.has(name) && Boolean(this.secrets.set(name, content)),
    );
  }

  readSecret(name: string): Promise<string | undefined> {
    return this.#call('readSecret', [name], `read secret "${name}"`, () => this.secrets.get(name));
  }

  removeSecret(name: string): Promise<void> {
    return this.#call('removeSecret', [name], `remove secret "${name}"`, () => void this.secrets.delete(name));
  }

  listHosts(): Promise<SwarmHost[]> {
    return this.#call('listHosts', [], 'list the hosts of the swarm', () => {
      if (!this.hosts) throw new EngineApiError(503, 'This node is not a swarm manager. Use "docker swarm init"');
      return this.hosts;
    });
  }

  identify(): Promise<port.EngineIdentity> {
    return this.#call('identify', [], 'get its ID', () => this.identity);
  }

  readClock(): Promise<number> {
    return this.#call('readClock', [], 'get its time', () => Date.parse(this.#now()));
  }

  createContainer(spec: port.ContainerSpec): Promise<string> {
    return this.#call('createContainer', [spec], `create container "${spec.name}"`, () => {
      if (!/^[a-zA-Z0-9][a-zA-Z0-9_.-]+$/.test(spec.name)) {
        throw new EngineApiError(
          400,
          `Invalid container name (${spec.name}), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed`,
        );
      }
      const image = this.#image(spec.image);
      if (image === undefined) throw new EngineApiError(404, `No such image: ${withTag(spec.image)}`);
      this.#assertNameIsFree(spec.name);
      const isOnNetwork = [...this.#networks.values()].some(({ name }) => name === spec.network);
      if (this.isLikePodman && spec.network !== undefined && !isOnNetwork)
        throw new EngineApiError(404, `unable to find network with name or ID ${spec.network}: network not found`);
      if (spec.placement && !this.hosts?.some(({ id }) => id === spec.placement?.host))
        throw new EngineApiError(400, `node ${spec.placement.host} not found`);
      const container = this.#newContainer(spec, image);
      writeSwarmFiles(container);
      this.#containers.set(container.id, container);
      this.#emit('create', container);
      return container.id;
    });
  }

  startContainer(id: string): Promise<void> {
    return this.#call('startContainer', [id], `start container "${id}"`, async () => {
      const container = this.#get(id);
      if (container.state === 'paused')
        throw new EngineApiError(409, 'cannot start a paused container, try unpause instead');
      if (container.state === 'running' || container.state === 'restarting') return;
      await this.#start(container);
    });
  }

  stopContainer(id: string, options?: { readonly timeoutMs: number }): Promise<void> {
    return this.#call('stopContainer', [id, options], `stop container "${id}"`, () => {
      const container = this.#get(id);
      if (isAlive(container)) this.#stop(container);
    });
  }

  restartContainer(id: string, options?: { readonly timeoutMs: number }): Promise<void> {
    return this.#call('restartContainer', [id, options], `restart container "${id}"`, async () => {
      const container = this.#get(id);
      if (isAlive(container)) this.#stop(container);
      await this.#start(container);
      this.#emit('restart', container);
    });
  }

  changeContainer(id: string, spec: port.ContainerSpec): Promise<void> {
    return this.#call('changeContainer', [id, spec], `change container "${id}"`, async () => {
      const container = this.#get(id);
      const wasAlive = isAlive(container);
      if (wasAlive) this.#stop(container);
      Object.assign(container, { spec, image: this.#image(spec.image) ?? container.image });
      writeSwarmFiles(container);
      if (wasAlive) await this.#start(container);
    });
  }

  findLocalMounts(id: string): Promise<readonly port.VolumeMount[]> {
    return this.#call('findLocalMounts', [id], `find the volumes of container "${id}"`, () =>
      (this.#get(id).spec.mounts ?? []).map(({ volume = '', target }) => ({ volume, target })),
    );
  }

  execInSidecar(id: string, { command }: Pick<port.ExecOptions, 'command'>): Promise<port.ExecResult> {
    return this.#call(
      'execInSidecar',
      [id, { command }],
      `run ${command[0] ?? 'nothing'} beside container "${id}"`,
      async () => {
        const result = await this.onExec?.(this.#get(id), { command });
        return { exitCode: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), ...result };
      },
    );
  }

  killContainer(id: string, signal: string): Promise<void> {
    return this.#call('killContainer', [id, signal], `send ${signal} to container "${id}"`, () => {
      const container = this.#get(id);
      if (!isAlive(container))
        throw new EngineApiError(409, `Cannot kill container: ${id}: Container ${container.id} is not running`);
      // As in Docker, any explicit signal disables the restart policy for the next exit.
      container.endsOnPurpose = true;
      if (container.state === 'restarting') return;
      const number = IMMEDIATE_SIGNALS[signal.replace(/^SIG/, '')];
      this.#emit('kill', container, { signal: String(number ?? signal) });
      if (number !== undefined) this.#ended(container, 128 + number);
    });
  }

  pauseContainer(id: string): Promise<void> {
    return this.#call('pauseContainer', [id], `pause container "${id}"`, () => {
      const container = this.#get(id);
      if (container.state === 'paused') return;
      this.#assertRunning(container);
      container.state = 'paused';
      this.#emit('pause', container);
    });
  }

  unpauseContainer(id: string): Promise<void> {
    return this.#call('unpauseContainer', [id], `unpause container "${id}"`, () => {
      const container = this.#get(id);
      if (container.state !== 'paused') return;
      container.state = 'running';
      this.#emit('unpause', container);
    });
  }

  removeContainer(
    id: string,
    options: { readonly force?: boolean; readonly anonymousVolumes?: boolean } = {},
  ): Promise<void> {
    return this.#call('removeContainer', [id, options], `remove container "${id}"`, () => {
      const container = this.#find(id);
      if (container === undefined) return;
      if (isAlive(container)) {
        if (options.force !== true) {
          const procedure = container.state === 'paused' ? 'Unpause and then stop' : 'Stop';
          const message = `You cannot remove a ${container.state} container ${container.id}. ${procedure} the container before attempting removal or force remove`;
          throw new EngineApiError(409, message);
        }
        container.endsOnPurpose = true;
        if (container.state !== 'restarting') this.#emit('kill', container, { signal: '9' });
        this.#ended(container, 137);
      }
      this.#containers.delete(container.id);
      for (const name of container.volumes.values()) {
        if (
          options.anonymousVolumes === true &&
          container.spec.mounts?.some(({ volume }) => volume === name) !== true &&
          this.#volumes.get(name)?.anonymous === true &&
          this.#users(name).length === 0
        )
          this.#volumes.delete(name);
      }
      this.#emit('destroy', container);
      this.#wake();
    });
  }

  renameContainer(id: string, name: string): Promise<void> {
    return this.#call('renameContainer', [id, name], `rename container "${id}" to "${name}"`, () => {
      const container = this.#get(id);
      if (container.name === name) return;
      this.#assertNameIsFree(name);
      container.name = name;
      this.#emit('rename', container);
    });
  }

  setRestartPolicy(id: string, policy: port.RestartPolicy): Promise<void> {
    return this.#call('setRestartPolicy', [id, policy], `set the restart policy of container "${id}"`, () => {
      const container = this.#get(id);
      container.restartPolicy = policy;
      this.#emit('update', container);
    });
  }

  readSpec(id: string): Promise<port.ContainerSpec> {
    return this.#call('readSpec', [id], `inspect container "${id}"`, () => {
      const { spec, image } = this.#get(id);
      // Like Docker's adapter, this does not name an anonymous volume, even if the container has mounted it by name.
      const mounts = spec.mounts?.map(({ volume, ...mount }) =>
        volume === undefined || isAnonymousVolume(volume) ? mount : { ...mount, volume },
      );
      return {
        ...spec,
        // Docker's adapter reports them only with the networks.
        networkAliases: undefined,
        ...(mounts && { mounts }),
        env: { ...image.env, ...spec.env },
        labels: { ...image.labels, ...spec.labels },
      };
    });
  }

  findOwnContainer(): Promise<port.ContainerDetails | undefined> {
    const own = this.ownContainer;
    if (own === undefined) return Promise.resolve(undefined);
    return this.#call('findOwnContainer', [], `inspect container "${own}"`, () => {
      const container = this.#find(own);
      return container && this.#details(container);
    });
  }

  findContainer(idOrName: string): Promise<port.ContainerDetails | undefined> {
    return this.#call('findContainer', [idOrName], `inspect container "${idOrName}"`, () => {
      const container = this.#find(idOrName);
      return container && this.#details(container);
    });
  }

  listContainers(labels: port.LabelFilter): Promise<port.ContainerSummary[]> {
    return this.#call('listContainers', [labels], 'list containers', () =>
      [...this.#containers.values()]
        .map((container) => this.#summary(container))
        .filter((summary) => hasLabels(summary.labels, labels))
        .reverse(),
    );
  }

  writeFiles(id: string, files: readonly port.FileEntry[]): Promise<void> {
    return this.#call('writeFiles', [id, files], `write files into container "${id}"`, () => {
      const container = this.#get(id);
      for (const [root, entries] of groupByExistingDirectory(files)) {
        if (container.files.get(root) === undefined)
          throw new EngineApiError(404, `Could not find the file ${root} in container ${id}`);
        for (const { path, content } of entries) {
          const existing = content === undefined ? undefined : container.files.get(path);
          if (existing && existing.content === undefined) {
            throw new EngineApiError(
              400,
              `cannot overwrite directory "${path}" with non-directory "${posix.relative(root, path)}"`,
            );
          }
        }
        for (const entry of entries)
          if (!container.files.put(entry)) throw new EngineApiError(400, 'extraction point is not a directory');
      }
    });
  }

  findFile(id: string, path: string): Promise<port.FileSummary | undefined> {
    return this.#call('findFile', [id, path], `inspect ${path} in container "${id}"`, () => {
      const file = this.#get(id).files.get(path);
      return file?.content && { sizeBytes: file.content.length, mode: file.mode, modifiedAtMs: writeTimeOf(file) };
    });
  }

  findFolder(id: string, path: string): Promise<port.FileEntry | undefined> {
    return this.#call('findFolder', [id, path], `read ${path} in container "${id}"`, () => {
      const entry = this.#get(id).files.get(path);
      return entry && entry.content === undefined ? { path, ...entry } : undefined;
    });
  }

  findLinkTarget(id: string, path: string): Promise<string | undefined> {
    return this.#call('findLinkTarget', [id, path], `read ${path} in container "${id}"`, () => void this.#get(id));
  }

  listProcesses(id: string): Promise<string[]> {
    return this.#call('listProcesses', [id], `list the processes of container "${id}"`, () => [
      this.#get(id).spec.command?.join(' ') ?? '',
    ]);
  }

  findChangeTime(id: string, path: string): Promise<number | undefined> {
    return this.#call('findChangeTime', [id, path], `read ${path} in container "${id}"`, () =>
      this.#get(id).files.changeTime(path),
    );
  }

  readFile(id: string, path: string): Promise<Buffer | undefined> {
    return this.#call(
      'readFile',
      [id, path],
      `read ${path} in container "${id}"`,
      () => this.#get(id).files.get(path)?.content,
    );
  }

  readEntry(id: string, path: string): Promise<(port.FileEntry & { readonly content: Buffer }) | undefined> {
    return this.#call('readEntry', [id, path], `read ${path} in container "${id}"`, () => {
      const file = this.#get(id).files.get(path);
      return file?.content && { path, ...file, content: file.content };
    });
  }

  readFiles(id: string, path: string): Promise<ReadonlyMap<string, Buffer>> {
    return this.#call('readFiles', [id, path], `read ${path} in container "${id}"`, () =>
      this.#get(id).files.files(path),
    );
  }

  async *streamFiles(id: string, root: string): ReturnType<port.Engine['streamFiles']> {
    for (const [path, content] of await this.readFiles(id, root)) yield { path, content: Readable.from([content]) };
  }

  async *listEntries(id: string, folder: string): ReturnType<port.Engine['listEntries']> {
    yield* await this.#call('listEntries', [id, folder], `read ${folder} in container "${id}"`, () =>
      this.#get(id).files.entries(folder),
    );
  }

  hasFile(id: string, folder: string, prefix: string): Promise<boolean> {
    return this.#call('hasFile', [id, folder], `read ${folder} in container "${id}"`, () =>
      [...this.#get(id).files.files(folder)].some(
        ([path, { length }]) => path.startsWith(`${folder}/${prefix}`) && length > 0,
      ),
    );
  }

  writeArchive(id: string, directory: string, archive: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#call('writeArchive', [id, directory], `write files into container "${id}"`, async () => {
      const { files } = this.#get(id);
      if (files.get(directory) === undefined)
        throw new EngineApiError(404, `Could not find the file ${directory} in container ${id}`);
      for await (const { name, type, content, mode, uid, gid } of readTar(archive)) {
        const chunks: Uint8Array[] = [];
        for await (const chunk of content) chunks.push(chunk);
        const path = posix.resolve(directory, name);
        files.put({ path, mode, uid, gid, ...(type !== 'directory' && { content: Buffer.concat(chunks) }) });
      }
    });
  }

  exec(id: string, options: port.ExecOptions): Promise<port.ExecResult> {
    return this.#call(
      'exec',
      [id, options],
      `run ${options.command[0] ?? 'nothing'} in container "${id}"`,
      async () => {
        const container = this.#getForExec(id);
        const isMv = options.command[0] === 'mv';
        const result = {
          exitCode: 0,
          stdout: Buffer.alloc(0),
          stderr: Buffer.alloc(0),
          ...(isMv ? { exitCode: this.#runMv(container, options) } : await this.onExec?.(container, options)),
        };
        // Really delete the files, so that later reads are consistent with the successful `rm`.
        if (options.command[0] === 'rm' && result.exitCode === 0)
          for (const path of options.command.slice(1)) container.files.delete(path);
        return result;
      },
    );
  }

  attachExec(id: string, options: port.AttachedExecOptions): Promise<port.AttachedExec> {
    return this.#call(
      'attachExec',
      [id, options],
      `run ${options.command[0] ?? 'nothing'} in container "${id}"`,
      () => {
        const container = this.#getForExec(id);
        const exec = new FakeExec(
          options,
          this.onAttach?.(container, options) ?? this.#defaultCommand(container, options),
        );
        this.attached.push(exec);
        return exec;
      },
    );
  }

  async attachOutput(id: string, signal: AbortSignal): Promise<AsyncIterable<port.OutputChunk>> {
    const container = await this.#call('attachOutput', [id], `read the output of container "${id}"`, () =>
      this.#get(id),
    );
    const read = async function* (this: FakeEngine): AsyncGenerator<port.OutputChunk, void, undefined> {
      for (let next = 0; !signal.aborted;) {
        const entry = container.log[next];
        if (entry) {
          next++;
          yield { stream: entry.stream, data: Buffer.from(`${entry.line}\n`) };
        } else if (container.finishedAt === null && this.#containers.has(container.id))
          await this.#waitForChange(signal);
        else return;
      }
    };
    return read.call(this);
  }

  /** The container acts like `cat`: it logs its input, and exits at the end of it. */
  async attachInput(id: string): Promise<port.AttachedInput> {
    await this.#call('attachInput', [id], `write to the input of container "${id}"`, () => this.#get(id));
    let text = '';
    return {
      write: async (bytes) => void (text += Buffer.from(bytes).toString()),
      endInput: () => {
        for (const line of text.trimEnd().split('\n')) this.log(id, line);
        this.exit(id, 0);
      },
    };
  }

  async resizeTerminal(id: string, size: port.TerminalSize): Promise<void> {
    await this.#call('resizeTerminal', [id, size], `resize the terminal of container "${id}"`, () => this.#get(id));
  }

  async *logs(id: string, options: port.LogOptions = {}): AsyncGenerator<port.LogLine, void, undefined> {
    const { follow = false, tail, since = 0, signal } = options;
    const container = await this.#call('logs', [id, options], `read the log of container "${id}"`, () => this.#get(id));
    if (isAborted(signal)) return;
    const old = container.log.filter(({ time }) =>
      typeof since === 'string' ? time >= since : Date.parse(time) >= since * 1000,
    );
    let next = container.log.length;
    yield* tail === undefined ? old : old.slice(Math.max(0, old.length - tail));
    while (follow && !isAborted(signal)) {
      const line = container.log[next];
      if (line !== undefined) {
        next++;
        yield line;
      } else {
        if (!isAlive(container) || !this.#containers.has(container.id)) return;
        await this.#waitForChange(signal);
      }
    }
  }

  events(options: port.EventOptions): AsyncIterable<port.EngineEvent> {
    const { labels, signal, since, until } = options;
    const queue: port.EngineEvent[] = [];
    const listen = (event: port.EngineEvent): void => {
      if (hasLabels(event.attributes, labels)) queue.push(event);
    };
    for (const event of since ? this.#pastEvents : []) if (event.time >= (since ?? '')) listen(event);
    const opened = this.#call('events', [options], 'follow events', () => undefined);
    opened.catch(() => undefined);
    this.#listeners.add(listen);
    const breaks = this.#breaks;
    const read = async function* (this: FakeEngine): AsyncGenerator<port.EngineEvent, void, undefined> {
      try {
        await opened;
        while (!signal.aborted) {
          const event = queue.shift();
          if (event === undefined && until) return;
          if (event === undefined && breaks !== this.#breaks)
            throw toZkdError(Object.assign(new Error(), { code: 'ECONNRESET' }), {
              action: 'follow events',
              endpoint: this.endpoint,
            });
          if (event === undefined) await this.#waitForChange(signal);
          else yield event;
        }
      } finally {
        this.#listeners.delete(listen);
      }
    };
    return read.call(this);
  }

  pullImage(reference: string, options: port.PullOptions = {}): Promise<void> {
    const operation = {
      action: `pull image "${reference}"`,
      endpoint: this.endpoint,
      reason: 'image-unavailable',
    } as const;
    return this.#call('pullImage', [reference, options], operation.action, async () => {
      options.onRequest?.();
      const pull = Promise.resolve(
        this.onPull?.(reference, (progress) => options.onProgress?.(progress)) ??
          'Get "https://registry.invalid/v2/": dial tcp: lookup registry.invalid: no such host',
      );
      const response = await Promise.race([aborted(options.signal), pull]);
      if (response === undefined) throw pullCancelledError(reference, options.signal?.reason);
      if (typeof response !== 'string') return this.addImage(reference, response);
      throw toZkdError(new EngineApiError(500, response), operation);
    });
  }

  findImage(reference: string): Promise<port.ImageSummary | undefined> {
    return this.#call('findImage', [reference], `inspect image "${reference}"`, () => {
      const image = this.#image(reference);
      if (!image) return undefined;
      const { env = {}, command = [], exposes = [], exposesUdp = [] } = image;
      const ports = [
        ...exposes.map((number) => ({ port: number, protocol: 'tcp' as const })),
        ...exposesUdp.map((number) => ({ port: number, protocol: 'udp' as const })),
      ];
      return { ...imageSummary(image), env, command, exposedPorts: ports };
    });
  }

  listImages(labels: port.LabelFilter): Promise<port.ImageSummary[]> {
    return this.#call('listImages', [labels], 'list images', () =>
      [...this.#images.values()].filter((image) => hasLabels(image.labels, labels)).map(imageSummary),
    );
  }

  createNetwork(spec: port.NetworkSpec): Promise<string> {
    return this.#call('createNetwork', [spec], `create network "${spec.name}"`, () => {
      if (this.isLikePodman && [...this.#networks.values()].some(({ name }) => name === spec.name))
        throw new EngineApiError(409, `network name ${spec.name} already used: network already exists`);
      const id = this.#newId();
      if (spec.subnet !== undefined && [...this.#subnets.values()].includes(spec.subnet)) {
        throw new EngineApiError(403, 'Pool overlaps with other one on this address space');
      }
      this.#subnets.set(id, spec.subnet ?? `172.${20 + this.#subnets.size}.0.0/16`);
      this.#networks.set(id, {
        id,
        name: spec.name,
        labels: spec.labels ?? {},
        createdAt: this.#now(),
        driver: spec.isOverlay ? 'overlay' : 'bridge',
      });
      return id;
    });
  }

  listNetworks(filter: { readonly labels?: port.LabelFilter; readonly name?: string }): Promise<port.NetworkSummary[]> {
    return this.#call('listNetworks', [filter], 'list networks', () =>
      [...this.#networks.values()].filter(
        ({ name, labels }) =>
          (filter.name === undefined || filter.name === name) && hasLabels(labels, filter.labels ?? {}),
      ),
    );
  }

  listAttachments(networkId: string): Promise<port.NetworkAttachment[]> {
    return this.#call('listAttachments', [networkId], `inspect network "${networkId}"`, () => {
      const { id } = this.#network(networkId);
      return this.#attached(id).map((container) => ({ containerId: container.id, containerName: container.name }));
    });
  }

  removeNetwork(id: string): Promise<void> {
    return this.#call('removeNetwork', [id], `remove network "${id}"`, () => {
      const matches = this.#matchingNetworks(id);
      if (matches.length === 0) return;
      const network = this.#network(id);
      if (this.#attached(network.id).length > 0) {
        throw new EngineApiError(
          403,
          `error while removing network: network ${network.name} id ${network.id} has active endpoints`,
        );
      }
      this.#networks.delete(network.id);
      this.#subnets.delete(network.id);
    });
  }

  connectNetwork(id: string, containerId: string, aliases?: readonly string[]): Promise<void> {
    return this.#call(
      'connectNetwork',
      [id, containerId, aliases],
      `connect container "${containerId}" to network "${id}"`,
      () => {
        const network = this.#network(id);
        const container = this.#get(containerId);
        if (container.networks.get(network.name)?.network === network.id) return;
        container.networks.set(network.name, {
          network: network.id,
          address: isAlive(container) ? this.#newAddress() : '',
          aliases: aliases ?? [],
        });
        this.#emitNetwork('connect', network, container);
      },
    );
  }

  disconnectNetwork(id: string, containerId: string): Promise<void> {
    return this.#call(
      'disconnectNetwork',
      [id, containerId],
      `disconnect container "${containerId}" from network "${id}"`,
      () => {
        const network = this.#network(id);
        const container = this.#get(containerId);
        container.networks.delete(network.name);
        this.#emitNetwork('disconnect', network, container);
      },
    );
  }

  createVolume(
    name: string,
    labels: port.Labels = {},
    { isShared = false }: { readonly isShared?: boolean } = {},
  ): Promise<void> {
    return this.#call(
      'createVolume',
      isShared ? [name, labels, { isShared }] : [name, labels],
      `create volume "${name}"`,
      () => void this.#volume(name, labels, false),
    );
  }

  listVolumes(filter: {
    readonly labels?: port.LabelFilter;
    readonly names?: readonly string[];
  }): Promise<port.VolumeSummary[]> {
    return this.#call('listVolumes', [filter], 'list volumes', () =>
      [...this.#volumes.values()]
        .filter(
          ({ name, labels }) =>
            (filter.names === undefined || filter.names.includes(name)) && hasLabels(labels, filter.labels ?? {}),
        )
        .map(({ name, labels, createdAt }) => ({ name, labels, createdAt })),
    );
  }

  renameVolume(name: string, to: string, labels: port.Labels): Promise<void> {
    return this.#call('renameVolume', [name, to], `rename volume "${name}"`, () => {
      const volume = this.#volumes.get(name);
      if (volume) this.#volumes.set(to, { ...volume, name: to, labels }).delete(name);
    });
  }

  removeVolume(name: string): Promise<void> {
    return this.#call('removeVolume', [name], `remove volume "${name}"`, () => {
      const users = this.#users(name);
      if (users.length > 0)
        throw new EngineApiError(409, `remove ${name}: volume is in use - [${users.map(({ id }) => id).join(', ')}]`);
      this.#volumes.delete(name);
    });
  }

  close(): Promise<void> {
    this.calls.push({ method: 'close', args: [] });
    for (const { restartTimer } of this.#containers.values()) clearTimeout(restartTimer);
    return Promise.resolve();
  }

  // --- Internals ---

  async #call<T>(method: Method, args: readonly unknown[], action: string, work: () => T | Promise<T>): Promise<T> {
    this.calls.push({ method, args });
    await Promise.resolve();
    const [failure, ...remaining] = this.#failures.get(method) ?? [];
    this.#failures.set(method, remaining);
    try {
      if (failure !== undefined) throw failure;
      return await work();
    } catch (error) {
      if (error instanceof EngineApiError) throw toZkdError(error, { action, endpoint: this.endpoint });
      throw error;
    }
  }

  #runMv({ files }: FakeContainer, options: port.ExecOptions): number {
    const [, , from, to] = options.command;
    const exitCode = this.onMv?.(options);
    if (exitCode !== undefined) return exitCode;
    return from !== undefined && to !== undefined && files.rename(from, to) ? 0 : 1;
  }

  #newContainer(spec: port.ContainerSpec, image: port.ImageSummary & FakeImage): FakeContainer {
    const own = emptyTree();
    for (const [path, content] of Object.entries(image.files ?? {})) addFile(own, path, content);
    // The fake host has no files, so bind mounts are empty.
    const mounts = (spec.mounts ?? []).filter(({ hostPath }) => hostPath === undefined);
    for (const target of image.volumes ?? []) {
      if (!mounts.some((mount) => mount.target === target) && spec.tmpfs?.[target] === undefined)
        mounts.push({ target });
    }
    const volumes = mounts.map(
      (mount) =>
        [mount, this.#volume(mount.volume ?? this.#newId(), mount.labels ?? {}, mount.volume === undefined)] as const,
    );
    for (const [{ target, noCopy }, { tree }] of volumes) {
      if (noCopy !== true && tree.size === 1) copyBelow(own, target, tree);
    }
    return {
      id: this.#newId(),
      name: spec.name,
      spec,
      image,
      files: new FakeFileSystem(own, new Map(volumes.map(([{ target }, { tree }]) => [target, tree]))),
      volumes: new Map(volumes.map(([{ target }, { name }]) => [target, name])),
      createdAt: this.#now(),
      log: [],
      networks: new Map([
        [this.#networkName(spec.network), { network: undefined, address: '', aliases: spec.networkAliases ?? [] }],
      ]),
      state: 'created',
      ports: [],
      exitCode: 0,
      outOfMemory: false,
      startError: '',
      startedAt: null,
      finishedAt: null,
      restarts: 0,
      restartPolicy: spec.restart ?? 'no',
      health: null,
      lastHealthCheck: null,
      endsOnPurpose: false,
      restartTimer: undefined,
    };
  }

  async #start(container: FakeContainer): Promise<void> {
    try {
      this.#attachAll(container);
      container.ports = this.#bind(container);
    } catch (error) {
      this.#detachAll(container);
      if (error instanceof EngineApiError) container.startError = error.engineMessage;
      if (container.exitCode === 0) container.exitCode = 128;
      throw error;
    }
    container.restarts = 0;
    container.endsOnPurpose = false;
    await this.#run(container);
  }

  #stop(container: FakeContainer): void {
    container.endsOnPurpose = true;
    if (container.state !== 'restarting') this.#emit('kill', container, { signal: '15' });
    const exitCode = this.onStop === undefined ? 143 : this.onStop(container);
    if (exitCode === undefined) this.#emit('kill', container, { signal: '9' });
    this.#ended(container, exitCode ?? 137);
    this.#emit('stop', container);
  }

  async #run(container: FakeContainer): Promise<void> {
    Object.assign(container, { state: 'running', startedAt: this.#now(), startError: '', outOfMemory: false });
    if (container.spec.healthCheck) Object.assign(container, { health: 'starting', lastHealthCheck: null });
    this.#emit('start', container);
    await this.onStart?.(container);
  }

  #ended(container: FakeContainer, exitCode: number): void {
    clearTimeout(container.restartTimer);
    const wasUp = container.state !== 'restarting';
    if (wasUp) {
      Object.assign(container, { exitCode, finishedAt: this.#now() });
      container.ports = [];
      for (const attachment of container.networks.values()) attachment.address = '';
    }
    const restarts = container.restartPolicy === 'unless-stopped' && !container.endsOnPurpose;
    container.state = restarts ? 'restarting' : 'exited';
    if (wasUp) this.#emit('die', container, { exitCode: String(exitCode) });
    this.#wake();
    if (!restarts) return;
    container.restarts++;
    // At most a minute, as with Docker. A timer that overflows would fire after 1 ms.
    const delayMs = Math.min(this.restartDelayMs * 2 ** (container.restarts - 1), 60_000);
    const { currentTestName } = expect.getState();
    container.restartTimer = setTimeout(() => {
      // Tests share their process, so a crash loop would go on with the clock of a later one.
      if (expect.getState().currentTestName === currentTestName) void this.#restart(container);
    }, delayMs);
    // The timer must not keep the test process alive.
    container.restartTimer.unref();
  }

  async #restart(container: FakeContainer): Promise<void> {
    if (container.state !== 'restarting' || !this.#containers.has(container.id)) return;
    try {
      this.#attachAll(container);
      container.ports = this.#bind(container);
    } catch (error) {
      container.state = 'exited';
      container.startError = error instanceof Error ? error.message : String(error);
      return;
    }
    await this.#run(container);
  }

  #attachAll(container: FakeContainer): void {
    for (const [name, attachment] of [...container.networks]) {
      if (name === 'bridge') {
        attachment.address = this.#newAddress();
        continue;
      }
      if (name === 'none') continue;
      // Once attached, the engine remembers the id: another network of the same name is not the same.
      const network = this.#network(attachment.network ?? container.spec.network ?? name);
      container.networks.delete(name);
      container.networks.set(network.name, { ...attachment, network: network.id, address: this.#newAddress() });
    }
  }

  #detachAll(container: FakeContainer): void {
    for (const attachment of container.networks.values()) attachment.address = '';
  }

  #bind(container: FakeContainer): port.PortBinding[] {
    return (container.spec.ports ?? []).map((binding) => {
      const hostPort = binding.hostPort || 49_153 + this.#count++;
      const bound = [...this.#containers.values()]
        .filter((other) => other !== container && other.spec.placement?.host === container.spec.placement?.host)
        .flatMap(({ ports }) => ports);
      const overlaps = (address: string): boolean =>
        [address, binding.hostAddress].includes('0.0.0.0') || address === binding.hostAddress;
      const where = `${binding.hostAddress}:${hostPort}`;
      const prefix = `driver failed programming external connectivity on endpoint ${container.name} (${this.#newId()}): `;
      if (bound.some((other) => other.hostPort === hostPort && overlaps(other.hostAddress))) {
        throw new EngineApiError(500, `${prefix}Bind for ${where} failed: port is already allocated`);
      }
      if (this.#taken.some((taken) => taken.port === hostPort && overlaps(taken.address))) {
        throw new EngineApiError(
          500,
          `${prefix}Error starting userland proxy: listen tcp4 ${where}: bind: address already in use`,
        );
      }
      return { ...binding, hostPort };
    });
  }

  #assertNameIsFree(name: string): void {
    const owner = [...this.#containers.values()].find((container) => container.name === name);
    if (owner === undefined) return;
    const message = `Conflict. The container name "/${name}" is already in use by container "${owner.id}". You have to remove (or rename) that container to be able to reuse that name.`;
    throw new EngineApiError(409, message);
  }

  #volume(name: string, labels: port.Labels, anonymous: boolean): FakeVolume {
    const volume = this.#volumes.get(name) ?? { name, labels, createdAt: this.#now(), tree: emptyTree(), anonymous };
    this.#volumes.set(name, volume);
    return volume;
  }

  #users(volume: string): FakeContainer[] {
    return [...this.#containers.values()].filter(({ volumes }) => [...volumes.values()].includes(volume));
  }

  #attached(networkId: string): FakeContainer[] {
    return [...this.#containers.values()].filter(({ networks }) =>
      [...networks.values()].some(({ network, address }) => network === networkId && address !== ''),
    );
  }

  #networkName(idOrName: string | undefined): string {
    return idOrName === undefined ? 'bridge' : (this.#networks.get(idOrName)?.name ?? idOrName);
  }

  #matchingNetworks(idOrName: string): port.NetworkSummary[] {
    const byId = this.#networks.get(idOrName);
    return byId === undefined ? [...this.#networks.values()].filter(({ name }) => name === idOrName) : [byId];
  }

  #network(idOrName: string): port.NetworkSummary {
    const matches = this.#matchingNetworks(idOrName);
    const [network] = matches;
    if (network === undefined) throw new EngineApiError(404, `network ${idOrName} not found`);
    if (matches.length > 1)
      throw new EngineApiError(400, `network ${idOrName} is ambiguous (${matches.length} matches found on name)`);
    return network;
  }

  #image(reference: string): (port.ImageSummary & FakeImage) | undefined {
    const hasId = ({ id }: port.ImageSummary): boolean =>
      id === reference || (reference !== '' && id.startsWith(`sha256:${reference}`));
    return this.#images.get(withTag(reference)) ?? [...this.#images.values()].find(hasId);
  }

  #find(idOrName: string): FakeContainer | undefined {
    const matches = ({ id, name }: FakeContainer): boolean =>
      name === idOrName || id === idOrName || (idOrName.length >= 12 && id.startsWith(idOrName));
    return [...this.#containers.values()].find(matches);
  }

  #get(idOrName: string): FakeContainer {
    const container = this.#find(idOrName);
    if (container === undefined) throw new EngineApiError(404, `No such container: ${idOrName}`);
    return container;
  }

  #assertRunning({ id, state }: FakeContainer): void {
    if (state === 'restarting')
      throw new EngineApiError(409, `Container ${id} is restarting, wait until the container is running`);
    if (state !== 'running') throw new EngineApiError(409, `Container ${id} is not running`);
  }

  #getForExec(id: string): FakeContainer {
    const container = this.#get(id);
    if (container.state === 'paused')
      throw new EngineApiError(409, `Container ${id} is paused, unpause the container before exec`);
    this.#assertRunning(container);
    return container;
  }

  #defaultCommand(container: FakeContainer, options: port.AttachedExecOptions): FakeCommand {
    if (!isServerShell(options)) return this.#asExec(container);
    return createFakeShell(container.files, async (command) => {
      const result = await this.onExec?.(container, { command: ['sh', '-c', command] });
      return result?.stdout;
    });
  }

  #asExec(container: FakeContainer): FakeCommand {
    return async ({ options, input, write }) => {
      const chunks: Buffer[] = [];
      for await (const chunk of input) chunks.push(chunk);
      const {
        exitCode = 0,
        stdout,
        stderr,
      } = (await this.onExec?.(container, { ...options, stdin: Buffer.concat(chunks) })) ?? {};
      if (stdout?.length) await write(stdout);
      if (stderr?.length) await write(stderr, 'stderr');
      return exitCode;
    };
  }

  #summary(container: FakeContainer): port.ContainerSummary {
    const { id, name, spec, image, state, createdAt, networks, volumes } = container;
    const host = this.hosts?.find((other) => other.id === spec.placement?.host);
    return {
      ...(spec.placement && !host && { swarmError: 'its host is no longer in the swarm' }),
      ...(host?.unavailableReason ? { swarmError: `its host ${host.name} is ${host.unavailableReason}` } : {}),
      id,
      name,
      image: spec.image,
      imageId: image.id,
      labels: { ...image.labels, ...spec.labels },
      state,
      exitCode: state === 'running' || state === 'paused' || state === 'created' ? null : container.exitCode,
      createdAt,
      ports: [...container.ports],
      exposedPorts: isAlive(container) ? exposedPorts(container) : [],
      networkMode: spec.network ?? 'default',
      networks: [...networks].map(([network, { network: id, address }]) => ({
        name: network,
        id: address === '' ? '' : (id ?? 'bridge'),
        address,
        ...(address === '' ? {} : { gateway: address.replace(/\d+$/, '1') }),
      })),
      volumes: Object.fromEntries(volumes),
      health: state === 'running' ? container.health : null,
    };
  }

  #details(container: FakeContainer): port.ContainerDetails {
    const { spec, image } = container;
    return {
      ...this.#summary(container),
      declaredPorts: exposedPorts({ ...container, ports: [] }),
      stopSignal: image.stopSignal ?? 'SIGTERM',
      restarts: container.restarts,
      outOfMemory: container.outOfMemory,
      startError: container.startError,
      startedAt: container.startedAt,
      finishedAt: container.finishedAt,
      restartPolicy: container.restartPolicy,
      env: { ...image.env, ...spec.env },
      hostname: spec.hostname ?? container.id.slice(0, 12),
      user: spec.user ?? image.user ?? '',
      memoryBytes: spec.memoryBytes ?? 0,
      tty: false,
      lastHealthCheck: container.lastHealthCheck,
      healthCheck: spec.healthCheck,
      hasOwnPidNamespace: true,
      autoRemove: spec.autoRemove ?? false,
      networkAliases: Object.fromEntries([...container.networks].map(([name, { aliases }]) => [name, aliases])),
      ...(spec.entrypoint?.[0] && { entrypoint: spec.entrypoint }),
      command: spec.command ?? image.command ?? [],
      configuredPorts: [...(spec.ports ?? [])],
    };
  }

  #emit(action: string, { id, name, spec, image }: FakeContainer, more: Readonly<Record<string, string>> = {}): void {
    const attributes = { ...image.labels, ...spec.labels, image: spec.image, name, ...more };
    this.#publish({ time: this.#now(), type: 'container', action, id, attributes });
  }

  #emitNetwork(action: string, { id, name }: port.NetworkSummary, container: FakeContainer): void {
    this.#publish({
      time: this.#now(),
      type: 'network',
      action,
      id,
      attributes: { name, type: 'bridge', container: container.id },
    });
  }

  #publish(event: port.EngineEvent): void {
    this.#pastEvents.push(event);
    for (const listener of this.#listeners) listener(event);
    this.#wake();
  }

  #wake(): void {
    for (const waker of this.#wakers) waker();
    this.#wakers.clear();
  }

  #waitForChange(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        signal?.removeEventListener('abort', done);
        resolve();
      };
      signal?.addEventListener('abort', done, { once: true });
      this.#wakers.add(done);
    });
  }

  #newId(): string {
    return createHash('sha256')
      .update(`fake ${this.#count++}`)
      .digest('hex');
  }

  #newAddress(): string {
    this.#count++;
    return `172.20.${Math.floor(this.#count / 250) % 250}.${2 + (this.#count % 250)}`;
  }

  /** Returns the current time with fake nanoseconds, so that no two timestamps are equal. */
  #now(): string {
    this.#tick = (this.#tick + 1n) % 1_000_000n;
    return `${new Date().toISOString().slice(0, -1)}${this.#tick.toString().padStart(6, '0')}Z`;
  }
}

function aborted(signal: AbortSignal | undefined): Promise<undefined> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) resolve(undefined);
    else signal?.addEventListener('abort', () => resolve(undefined), { once: true });
  });
}

/** Whether the signal has aborted. A function call keeps TypeScript from narrowing the value across an `await`. */
function isAborted(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true;
}

function exposedPorts({ image, ports, spec }: FakeContainer): port.ExposedPort[] {
  const bound = (exposedPort: number): port.ExposedPort['bindings'] =>
    ports
      .filter(({ containerPort }) => containerPort === exposedPort)
      .map(({ hostAddress, hostPort }) => ({ hostAddress, hostPort }));
  const all = new Set([...(image.exposes ?? []), ...(spec.ports ?? []).map(({ containerPort }) => containerPort)]);
  return [...all]
    .sort((a, b) => a - b)
    .map((exposedPort) => ({ port: exposedPort, protocol: 'tcp', bindings: bound(exposedPort) }));
}

function isAlive({ state }: FakeContainer): boolean {
  return state === 'running' || state === 'paused' || state === 'restarting';
}

function hasLabels(labels: Readonly<Record<string, string>>, filter: port.LabelFilter): boolean {
  return Object.entries(filter).every(([key, value]) => (value === true ? key in labels : labels[key] === value));
}

function imageSummary({ id, references, labels, createdAt }: port.ImageSummary): port.ImageSummary {
  return { id, references, labels, createdAt };
}

function withTag(reference: string): string {
  return /[:@][^/]*$/.test(reference) ? reference : `${reference}:latest`;
}

function copyBelow(from: FakeTree, target: string, to: FakeTree): void {
  for (const [path, file] of from)
    if (path.startsWith(`${target}/`)) to.set(posix.join('/', path.slice(target.length)), file);
}

/** Writes a container's swarm configs and secrets into its file system. */
function writeSwarmFiles({ files, spec }: FakeContainer): void {
  const { files: swarmFiles = [], secret } = spec.placement ?? {};
  for (const { path, content, mode } of [...swarmFiles, ...(secret ? [secret] : [])]) {
    files.put({ path: posix.dirname(path), mode: 0o755, uid: 0, gid: 0 });
    files.put({ path, content, mode, uid: 1000, gid: 1000 });
  }
}

type Method = keyof port.Engine | keyof port.SwarmCalls | 'pauseContainer';
