/**
 * The dockerode client for one engine, with a negotiated API version. This is the only file that imports dockerode.
 */
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import Docker from 'dockerode';
import { ZkdError } from '../../errors.js';
import type { LogLine, LogOptions } from '../container-io.js';
import type { DockerConnection } from './connection.js';
import { EngineApiError } from './errors.js';
import { readLogLines, type StartsRun } from './log-lines.js';
import { createSender, withBasePath, type ModemRequest, type Modem, type SendRequest } from './modem.js';
import { formatTimeQuery } from './streams.js';

/** The value to pass where dockerode requires registry credentials, if none should be sent. */
export const NO_CREDENTIALS = {};

export class DockerClient extends Docker {
  readonly #send: SendRequest;
  readonly #signal: AbortSignal | undefined;

  constructor(
    send: SendRequest,
    readonly podmanVersion?: string,
    signal?: AbortSignal,
  ) {
    const dial = (request: ModemRequest, callback: (error: unknown, response?: unknown) => void): void =>
      void send(request, signal)
        .then((response) => callback(null, response))
        .catch(callback);
    super({ modem: { dial } } as Docker.DockerOptions);
    this.#send = send;
    this.#signal = signal;
  }

  /** Enables workarounds for the features that podman silently ignores. */
  get isPodman(): boolean {
    return this.podmanVersion !== undefined;
  }

  /** Returns a copy of this client whose requests and responses are aborted by `signal`. */
  withSignal(signal: AbortSignal | undefined): DockerClient {
    return new DockerClient(this.#send, this.podmanVersion, signal);
  }

  override getContainer(id: string): Docker.Container {
    return super.getContainer(encodePathSegment('container', id));
  }

  override getImage(name: string): Docker.Image {
    const segments = name.split('/').map((segment) => encodePathSegment('image', segment));
    return super.getImage(segments.join('/'));
  }

  override getNetwork(id: string): Docker.Network {
    return super.getNetwork(encodePathSegment('network', id));
  }

  override getVolume(name: string): Docker.Volume {
    return super.getVolume(encodePathSegment('volume', name));
  }

  /** Streams a log. dockerode's own method would keep the entire log in memory unless it is followed. */
  async openLog(
    kind: 'container' | 'libpod/container' | 'service',
    id: string,
    { follow = false, tail, since }: LogOptions,
    startsRun?: StartsRun,
  ): Promise<AsyncGenerator<LogLine, void, undefined>> {
    const options = { stdout: true, stderr: true, timestamps: true, follow, tail, since: formatTimeQuery(since) };
    const request = { method: 'GET', path: `/${kind}s/${encodePathSegment(kind, id)}/logs`, options, isStream: true };
    const response = (await this.#send(request, this.#signal)) as IncomingMessage;
    return readLogLines(response, { isPodman: this.isPodman, startsRun });
  }
}

/** Encodes a name for a URL path. Rejects names such as `..`, which the engine would resolve to a different path. */
function encodePathSegment(kind: string, name: string): string {
  if (/^\.{0,2}$|\//.test(name)) throw new EngineApiError(404, `No such ${kind}: ${name}`);
  return encodeURIComponent(name);
}

/**
 * Pings the engine, and returns a client for its API version. Because the ping comes before all parallel requests,
 * there is only one initial login, and a connection failure occurs only once. The ping also detects a server that never
 * responds. Later requests could not detect this, because they have no timeout.
 */
export async function negotiateClient({
  agent,
  options,
  pingTimeoutMs,
  basePath,
}: DockerConnection): Promise<DockerClient> {
  const modem = withBasePath(createModem(options), basePath);
  const signal = AbortSignal.timeout(pingTimeoutMs);
  try {
    // dockerode's `ping` does not return the headers.
    const send = createSender(modem);
    const response = (await send({ method: 'GET', path: '/_ping', isStream: true }, signal)) as IncomingMessage;
    await text(response);
    const version = negotiateApiVersion(response.headers['api-version']);
    const podmanVersion = response.headers['libpod-api-version']?.toString();
    return new DockerClient(createSender(modem, version), podmanVersion);
  } catch (error) {
    if (error instanceof EngineApiError) return new DockerClient(createSender(modem));
    agent.destroy();
    if (!signal.aborted) throw error;
    throw Object.assign(new Error(`no response within ${pingTimeoutMs / 1000} s`), {
      code: 'ETIMEDOUT',
      cause: error,
    });
  }
}

/**
 * Creates dockerode's modem (its HTTP layer) while DOCKER_HOST is temporarily unset. The modem would parse that
 * variable and read its certificates even if all options are set, and would throw if they are invalid.
 */
function createModem(options: DockerConnection['options']): Modem {
  const { DOCKER_HOST } = process.env;
  delete process.env['DOCKER_HOST'];
  try {
    return new Docker(options).modem;
  } finally {
    if (DOCKER_HOST !== undefined) process.env['DOCKER_HOST'] = DOCKER_HOST;
  }
}

/** The newest API version (1.x) that zkd was tested with. */
const MAX_API_MINOR = 51;

/** The oldest API version (1.x) that has everything zkd needs. */
const MIN_API_MINOR = 41;

/** Returns the newest API version that both sides support, or undefined if the engine does not report its version. */
function negotiateApiVersion(engineVersion: string | string[] | undefined): string | undefined {
  const minor = Number(/^1\.(\d+)$/.exec(String(engineVersion))?.[1] ?? Number.NaN);
  if (Number.isNaN(minor)) return undefined;
  if (minor >= MIN_API_MINOR) return `1.${Math.min(minor, MAX_API_MINOR)}`;
  throw new ZkdError('engine-unavailable', `The container engine is too old: its API version is 1.${minor}`, {
    details: { reason: 'unreachable' },
    suggestions: [`Use Docker Engine 20.10 or later (API 1.${MIN_API_MINOR})`],
  });
}
