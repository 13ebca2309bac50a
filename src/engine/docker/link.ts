/** The way to one engine: connects at the first request, and translates the errors of all of them. */
import type { EngineErrorReason } from '../../reasons.js';
import { Lazy } from '../../runtime/async/lazy.js';
import type { EngineConnection, EngineTransport } from '../endpoint.js';
import type { EngineEndpoint } from '../engine.js';
import type { DockerClient } from './client.js';
import { negotiateClient } from './client.js';
import { createDockerConnection, type DockerConnection } from './connection.js';
import { toZkdError, ignoreApiError } from './errors.js';

export type DockerRequest<T> = (docker: DockerClient) => Promise<T>;

export class DockerLink {
  readonly endpoint: EngineEndpoint;
  readonly #transport: EngineTransport;
  readonly #client = new Lazy<DockerClient>();
  #connection: DockerConnection | undefined;
  #isClosed = false;

  constructor({ endpoint, transport }: EngineConnection) {
    this.endpoint = endpoint;
    this.#transport = transport;
  }

  /** `what` completes "Cannot ...". `reason`: see {@link Attempt}. */
  async attempt<T>(what: string, request: DockerRequest<T>, reason?: EngineErrorReason): Promise<T> {
    try {
      return await request(await this.#client.get(() => this.#connect()));
    } catch (error) {
      throw toZkdError(error, { what, endpoint: this.endpoint, ...(reason && { reason }) });
    }
  }

  /** Undefined if the refusal matches `absent`. */
  find<T>(what: string, request: DockerRequest<T>, absent?: RegExp): Promise<T | undefined> {
    return this.attempt(what, (docker) => ignoreApiError(Promise.resolve(docker).then(request), absent));
  }

  /** For a request whose answer does not matter. A refusal that matches `alreadySo` means that nothing was to do. */
  async act(what: string, request: DockerRequest<unknown>, alreadySo?: RegExp): Promise<void> {
    await this.find(what, request, alreadySo);
  }

  /** Yields the parts of a long answer, until the signal aborts. */
  async *stream<T>(
    what: string,
    signal: AbortSignal | undefined,
    open: DockerRequest<AsyncIterable<T>>,
  ): AsyncGenerator<T, void, undefined> {
    try {
      yield* await this.attempt(what, (docker) => open(docker.until(signal)));
    } catch (error) {
      if (signal?.aborted !== true) throw toZkdError(error, { what, endpoint: this.endpoint });
    }
  }

  /** Does not wait for answers: pending requests fail. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#connection?.agent.destroy();
    await this.#client.peek();
  }

  async #connect(): Promise<DockerClient> {
    if (this.#isClosed) throw new Error('The connection was closed before it was made');
    return negotiateClient((this.#connection = createDockerConnection(this.#transport)));
  }
}
