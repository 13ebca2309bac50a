/**
 * Connects to a Docker engine through `ssh`: like the docker command, it uses the user's own ssh to run `docker system
 * dial-stdio` on the remote host. So the user's keys, agent, known hosts and configuration apply (ADR 12).
 */
import { once } from 'node:events';
import { Agent as HttpAgent } from 'node:http';
import type { ClientRequest, RequestOptions } from 'node:http';
import type { Duplex } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { ChildSocket, spawnDetached, type ChildExit } from '../../runtime/process/child-socket.js';
import { readSshSettings, SSH_COMMAND_OPTIONS, sshLoginArgs, summarizeSshError } from '../../runtime/process/ssh.js';
import { asShellWord } from '../../runtime/text/encode-text.js';
import type { EngineTransport } from '../endpoint.js';
import { ignoreError } from '../../runtime/ignore-error.js';

type SshTarget = EngineTransport & { readonly kind: 'ssh' };

/**
 * The maximum number of pooled connections. By default, sshd drops some logins if ten or more are in progress
 * (`MaxStartups`). This limit plus MAX_CONCURRENT_LOGINS, which applies to streams, stays below ten.
 */
const MAX_CONNECTIONS = 6;
const MAX_CONCURRENT_LOGINS = 3;
const LOGIN_TIMEOUT_MS = 3000;
/** The requests with streamed responses. They must not occupy the pooled connections that other requests wait for. */
const STREAMING_PATHS = /\/events\?|[?&]follow=true|\/images\/create\?|\/exec\/[^/]+\/start|\/attach\b/;
const LOG_PATHS = /\/logs\?/;
/**
 * Logs that are merged stay open until all of them have responded, so they must never wait for each other's connection.
 * This many use the pool, which saves a login.
 */
const MAX_POOLED_LOGS = 3;

/**
 * Returns the host that `ssh` actually connects to, because the name in the URL may be an alias from ssh's
 * configuration. This runs `ssh -G`, which does not connect. Falls back to the name in the URL.
 */
export async function resolveSshHost(target: SshTarget): Promise<string> {
  return (await readSshSettings(target)).get('hostname') ?? target.host;
}

/** An HTTP agent that connects through `ssh`. Connections are reused, because each one costs a login. */
export class SshAgent extends HttpAgent {
  readonly #target: SshTarget;
  readonly #streamingAgent: StreamingAgent;
  #pooledLogs = 0;

  constructor(target: SshTarget) {
    super({ keepAlive: true, maxSockets: MAX_CONNECTIONS });
    this.#target = target;
    this.#streamingAgent = new StreamingAgent(target);
  }

  /** Node calls this method, but its types do not declare it. */
  addRequest(request: ClientRequest, options: RequestOptions): void {
    const { addRequest } = HttpAgent.prototype as unknown as { addRequest: SshAgent['addRequest'] };
    addRequest.call(this.#chooseAgent(request, options.path ?? ''), request, options);
  }

  #chooseAgent(request: ClientRequest, path: string): HttpAgent {
    if (STREAMING_PATHS.test(path)) return this.#streamingAgent;
    if (!LOG_PATHS.test(path)) return this;
    if (this.#pooledLogs === MAX_POOLED_LOGS) return this.#streamingAgent;
    this.#pooledLogs += 1;
    request.once('close', () => {
      this.#pooledLogs -= 1;
    });
    return this;
  }

  override destroy(): void {
    super.destroy();
    this.#streamingAgent.destroy();
  }

  override createConnection(): Duplex {
    return dial(this.#target);
  }
}

/** An HTTP agent for streamed responses. It allows any number of connections, but only a few concurrent logins. */
class StreamingAgent extends HttpAgent {
  readonly #target: SshTarget;
  readonly #loginQueues = Array.from({ length: MAX_CONCURRENT_LOGINS }, () => Promise.resolve());
  #count = 0;
  #isClosed = false;

  constructor(target: SshTarget) {
    super();
    this.#target = target;
  }

  override destroy(): void {
    this.#isClosed = true;
    super.destroy();
  }

  override createConnection(_options: unknown, callback?: (error: Error | null, stream: Duplex) => void): undefined {
    const queueIndex = this.#count % MAX_CONCURRENT_LOGINS;
    this.#count += 1;
    this.#loginQueues[queueIndex] = (this.#loginQueues[queueIndex] ?? Promise.resolve()).then(() => {
      const socket = dial(this.#target);
      callback?.(null, socket);
      if (this.#isClosed) socket.destroy();
      return waitForLogin(socket);
    });
  }
}

function dial(target: SshTarget): ChildSocket {
  const { socketPath } = target;
  const dockerArgs = [...(socketPath === undefined ? [] : ['--host', `unix://${socketPath}`]), 'system', 'dial-stdio'];
  // The remote shell splits the arguments again.
  const remoteCommand = ['docker', ...dockerArgs.map(asShellWord)];
  const options = ['-o', 'ConnectTimeout=15', ...SSH_COMMAND_OPTIONS];
  const ssh = spawnDetached(['ssh', ...options, ...sshLoginArgs(target), ...remoteCommand]);
  return new ChildSocket(ssh, toError);
}

function toError({ status, stderr }: ChildExit): Error | undefined {
  if (status === 0) return undefined;
  return new Error(summarizeSshError(stderr) || `ssh exited with code ${status ?? 'unknown'}`);
}

/**
 * Waits for the first response or the end of the connection, because ssh does not report a successful login. The wait
 * is limited, so that an idle stream does not block the next login forever.
 */
async function waitForLogin(socket: ChildSocket): Promise<void> {
  const controller = new AbortController();
  const options = { signal: controller.signal };
  await Promise.race([
    once(socket, 'response', options),
    once(socket, 'close', options),
    delay(LOGIN_TIMEOUT_MS, undefined, options),
  ]).catch(ignoreError('The request that uses this connection reports the error'));
  controller.abort();
}
