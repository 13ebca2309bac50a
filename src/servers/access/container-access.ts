/** Reaches a server that runs in a container, through the engine. */
import {
  composeServiceOf,
  describeState,
  isAnonymousVolume,
  readLogFrom,
  type AttachedExec,
  type ContainerDetails,
  type Engine,
} from '../../engine/index.js';
import { messageOf } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { AccessOptions } from './access-options.js';
import { collectLog, createLogCursor } from './log-stream.js';
import type {
  ServerFolders,
  DataLocation,
  LogCursor,
  LogOptions,
  LogStream,
  LogStreamOptions,
  ServerAccess,
  ServerLog,
  ServerRuntime,
} from './server-access.js';
import { openFilesThroughShell } from './shell-files.js';
import { Shell, type Scope, type ShellProcess } from './shell.js';
import { Unavailable } from './unavailable.js';
import { listSecrets, redactOutput } from '../../runtime/text/application-secrets.js';

const NETWORKS_WITHOUT_ADDRESS = ['host', 'none'];

/** Returns the error for a server whose container zkd cannot access through this engine. */
const withoutContainer = (cause?: unknown): Unavailable =>
  new Unavailable("requires access to the server's container", {
    fix: "If it runs in a container that has bash, set --docker-host to that container's engine",
    cause,
  });

/** The runtime state and the log are available in every state. The shell and the files need a running container. */
export class ContainerAccess implements ServerAccess {
  protected readonly engine: Engine;
  protected readonly id: string;
  readonly #details: ContainerDetails | undefined;

  /** `container` is an id, or the result of an inspection, which is then not repeated. */
  constructor(
    engine: Engine,
    container: string | ContainerDetails,
    readonly options: AccessOptions = {},
  ) {
    this.engine = engine;
    this.id = typeof container === 'string' ? container : container.id;
    this.#details = typeof container === 'string' ? undefined : container;
  }

  async readRuntime(): Promise<ServerRuntime | Unavailable> {
    try {
      const details = this.#details ?? (await this.engine.findContainer(this.id));
      return details ? toRuntime(details) : new Unavailable('its container is gone');
    } catch (error) {
      return withoutContainer(error);
    }
  }

  async readLog(options: LogOptions = {}): Promise<ServerLog | Unavailable> {
    const lines = await collectLog(this.streamLog(createLogCursor(), { ...options, needsWholeLines: false }));
    if (lines instanceof Unavailable) return lines;
    return { lines, secrets: this.#details && listSecrets(this.#details), readClock: () => this.engine.readClock() };
  }

  async *streamLog(
    { position }: LogCursor,
    options: Partial<LogStreamOptions> & { needsWholeLines?: boolean },
  ): LogStream {
    try {
      yield* readLogFrom(this.engine, this.id, position, options);
    } catch (error) {
      // For example, some log drivers do not support reading.
      yield new Unavailable(`its log is unavailable: ${messageOf(error)}`, { cause: error });
    }
  }

  async openShell(scope: Scope): Promise<Shell | Unavailable> {
    const state = this.#details?.state ?? 'running';
    if (state !== 'running') return new Unavailable(`its container ${describeState(state)}`);
    try {
      const shell = { command: ['sh'], env: { LC_ALL: 'C' }, user: this.options.user, hasInput: true };
      const exec = await this.engine.attachExec(this.id, shell);
      return new Shell({ ...toShellProcess(exec), options: this.options }, scope);
    } catch (error) {
      return withoutContainer(error);
    }
  }

  openFiles(roots: readonly string[], scope: Scope): Promise<DataLocation | Unavailable> {
    return openFilesThroughShell(this, roots, scope);
  }

  async copyFolders(scope: Scope): Promise<ServerFolders | Unavailable> {
    const { copyServerFolders } = await import('./container-files.js');
    return copyServerFolders({ engine: this.engine, id: this.id }, this.options.configFile, scope);
  }
}

function sharedNetworkOf({ networkMode }: ContainerDetails): ServerRuntime['sharedNetwork'] {
  if (networkMode === 'host') return 'host';
  return networkMode.startsWith('container:') ? 'container' : undefined;
}

function toRuntime(container: ContainerDetails): ServerRuntime {
  const { name, state, ports, volumes, startError, startErrorReason = 'other' } = container;
  const anonymousVolumes = Object.entries(volumes).filter(([, volume]) => isAnonymousVolume(volume));
  return {
    name,
    state: state === 'running' || state === 'paused' ? state : 'stopped',
    restarts: container.restarts,
    exitCode: container.exitCode ?? undefined,
    isOutOfMemory: container.outOfMemory,
    health: container.health ?? undefined,
    memoryLimitBytes: container.memoryBytes === 0 ? undefined : container.memoryBytes,
    env: container.env,
    publishedPorts: ports.map(({ containerPort, ...host }) => ({ serverPort: containerPort, ...host })),
    sharedNetwork: sharedNetworkOf(container),
    anonymousVolumes: anonymousVolumes.map(([mountPoint]) => mountPoint),
    ensemble: container.labels['zkd.cluster'],
    logCommand: cmd`docker logs --tail 50 ${name}`,
    container: {
      image: container.image,
      compose: composeServiceOf(container.labels),
      user: container.user,
      volumes,
      bindMounts: container.bindMounts,
      mountSources: container.mountSources,
      startedAtMs: parseTime(container.startedAt),
      finishedAtMs: parseTime(container.finishedAt),
      createdAtMs: Date.parse(container.createdAt),
      isRestarting: state === 'restarting',
      startError: startError === '' ? undefined : { message: startError, reason: startErrorReason },
      hostNames: [
        container.hostname,
        ...Object.values(container.networkAliases).flat(),
        ...container.networks.map(({ address }) => address),
      ],
      networks: container.networks.map((network) => network.name),
      addresses: container.networks
        .filter((network) => !NETWORKS_WITHOUT_ADDRESS.includes(network.name))
        .map((network) => ({
          network: network.name,
          address: network.address,
          isFixed: Boolean(network.fixedAddress),
        })),
      configuredPorts: container.configuredPorts.map(({ containerPort }) => containerPort),
      healthCheckOutput: redactOutput(container.lastHealthCheck?.output ?? '', listSecrets(container)),
    },
  };
}

const parseTime = (time: string | null): number | undefined => (time === null ? undefined : Date.parse(time));

function toShellProcess(exec: AttachedExec): ShellProcess {
  async function* readStdout(): AsyncGenerator<Buffer, void, undefined> {
    for await (const { stream, data } of exec.output) if (stream === 'stdout') yield data;
  }
  return {
    description: 'the shell in the container',
    stdout: readStdout(),
    write: (bytes) => exec.write(bytes),
    close: () => exec.close(),
  };
}
