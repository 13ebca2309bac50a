/**
 * dockerode's client for one engine, after both have agreed on a version of the API. The only importer of dockerode.
 */
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import Docker from 'dockerode';
import { ZkdError } from '../../errors.js';
import type { LogLine, LogOptions } from '../container-io.js';
import type { DockerConnection } from './connection.js';
import { EngineApiError } from './errors.js';
import { createSender, type ModemRequest, type Modem, type SendRequest } from './modem.js';
import { readLogLines, formatTimeQuery } from './streams.js';

/** dockerode's methods need an argument for a registry's credentials. With this one none are sent. */
export const NO_CREDENTIALS = {};

export class DockerClient extends Docker {
  readonly #send: SendRequest;
  readonly #signal: AbortSignal | undefined;

  /** `isPodman`: podman lacks a few abilities without saying so. */
  constructor(
    send: SendRequest,
    readonly isPodman = false,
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

  /** The same client, whose requests and answers end with the signal. */
  withSignal(signal: AbortSignal | undefined): DockerClient {
    return new DockerClient(this.#send, this.isPodman, signal);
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

  /** dockerode would keep a whole log in memory unless it is followed. */
  async openLog(
    kind: 'container' | 'service',
    id: string,
    { follow = false, tail, since }: LogOptions,
  ): Promise<AsyncGenerator<LogLine, void, undefined>> {
    const options = { stdout: true, stderr: true, timestamps: true, follow, tail, since: formatTimeQuery(since) };
    const request = { method: 'GET', path: `/${kind}s/${encodePathSegment(kind, id)}/logs`, options, isStream: true };
    return readLogLines((await this.#send(request, this.#signal)) as IncomingMessage);
  }
}

/** Names may contain anything that a user typed. Those that the engine would normalize must not reach another path. */
function encodePathSegment(kind: string, name: string): string {
  if (/^\.{0,2}$|\//.test(name)) throw new EngineApiError(404, `No such ${kind}: ${name}`);
  return encodeURIComponent(name);
}

/**
 * Checks that the engine answers at all, so that there is only one login or failure before many parallel requests.
 * Long requests have no time limit, so nothing else ends the wait for a server that accepts connections and is silent.
 */
export async function negotiateClient({ agent, options, pingTimeoutMs }: DockerConnection): Promise<DockerClient> {
  const modem = createModem(options);
  const signal = AbortSignal.timeout(pingTimeoutMs);
  try {
    // dockerode's `ping` does not return the headers.
    const send = createSender(modem);
    const response = (await send({ method: 'GET', path: '/_ping', isStream: true }, signal)) as IncomingMessage;
    await text(response);
    const version = negotiateApiVersion(response.headers['api-version']);
    const isPodman = 'libpod-api-version' in response.headers;
    return new DockerClient(createSender(modem, version), isPodman);
  } catch (error) {
    if (error instanceof EngineApiError) return new DockerClient(createSender(modem));
    agent.destroy();
    if (!signal.aborted) throw error;
    throw Object.assign(new Error(`no answer within ${pingTimeoutMs / 1000} s`), {
      code: 'ETIMEDOUT',
      cause: error,
    });
  }
}

/** The modem parses DOCKER_HOST and its certificates even if all options are given, and throws if they are invalid. */
function createModem(options: DockerConnection['options']): Modem {
  const { DOCKER_HOST } = process.env;
  delete process.env['DOCKER_HOST'];
  try {
    return new Docker(options).modem;
  } finally {
    if (DOCKER_HOST !== undefined) process.env['DOCKER_HOST'] = DOCKER_HOST;
  }
}

/** The newest version 1.x of the API that zkd was tested with, and the oldest that has all it needs. */
const MAX_API_MINOR = 51;

const MIN_API_MINOR = 41;

/** Returns the newest version that both sides know; undefined if the engine does not tell its own. */
function negotiateApiVersion(engineVersion: string | string[] | undefined): string | undefined {
  const minor = Number(/^1\.(\d+)$/.exec(String(engineVersion))?.[1] ?? Number.NaN);
  if (Number.isNaN(minor)) return undefined;
  if (minor >= MIN_API_MINOR) return `1.${Math.min(minor, MAX_API_MINOR)}`;
  throw new ZkdError('engine-unavailable', `The container engine is too old: its API has version 1.${minor}`, {
    details: { reason: 'unreachable' },
    suggestions: [`Use Docker Engine 20.10 or later (API 1.${MIN_API_MINOR})`],
  });
}
