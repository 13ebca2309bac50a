/**
 * Connects to a Docker engine through `ssh`: like the docker command, it uses the user's own ssh to run `docker system
 * dial-stdio` on the remote host. So the user's keys, agent, known hosts and configuration apply (docs/adr/0012).
 */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { Agent as HttpAgent } from 'node:http';
import type { ClientRequest, RequestOptions } from 'node:http';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { getExtraStdio } from '../../runtime/process/extra-stdio.js';
import { runHelper } from '../../runtime/process/run-helper.js';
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
const CONFIGURATION_TIMEOUT_MS = 5000;

/** Returns the login arguments for ssh(1). */
export function sshLoginArgs({ host, port, user }: SshTarget): string[] {
  const login = [...(user === undefined ? [] : ['-l', user]), ...(port === undefined ? [] : ['-p', String(port)])];
  return [...login, '--', host];
}

/**
 * Returns the host that `ssh` actually connects to, because the name in the URL may be an alias from ssh's
 * configuration. This runs `ssh -G`, which does not connect. Falls back to the name in the URL.
 */
export async function resolveSshHost(target: SshTarget): Promise<string> {
  const { stdout } = await runHelper(['ssh', '-G', ...sshLoginArgs(target)], { timeoutMs: CONFIGURATION_TIMEOUT_MS });
  return /^hostname (\S+)$/m.exec(stdout)?.[1] ?? target.host;
}

/** An HTTP agent that connects through `ssh`. Connections are reused, because each one costs a login. */
export class SshAgent extends HttpAgent {
  readonly #target: SshTarget;
  readonly #streamingAgent: StreamingAgent;

  constructor(target: SshTarget) {
    super({ keepAlive: true, maxSockets: MAX_CONNECTIONS });
    this.#target = target;
    this.#streamingAgent = new StreamingAgent(target);
  }

  /** Node calls this method, but its types do not declare it. */
  addRequest(request: ClientRequest, options: RequestOptions): void {
    const { addRequest } = HttpAgent.prototype as unknown as { addRequest: SshAgent['addRequest'] };
    addRequest.call(STREAMING_PATHS.test(options.path ?? '') ? this.#streamingAgent : this, request, options);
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
  return new ChildSocket('ssh', [
    '-o',
    'ConnectTimeout=15',
    '-T',
    ...sshLoginArgs(target),
    'docker',
    // The remote shell splits the arguments again.
    ...dockerArgs.map(asShellWord),
  ]);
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

/**
 * Shortens ssh's error output to one line. Messages about host keys are replaced, because ssh prints them as a large
 * banner, with advice that applies only to users who run `ssh` themselves. Pure.
 */
export function summarizeSshError(stderr: string): string {
  if (/REMOTE HOST IDENTIFICATION HAS CHANGED/.test(stderr))
    return 'its host key has changed: this may be a different machine';
  if (/Host key verification failed|No \S+ host key is known/.test(stderr)) return 'its host key is unknown';
  const lines = stderr.split(/\r?\n/).map((line) => line.trim());
  return lines.filter((line) => line !== '' && !/^(Warning: Permanently added|Pseudo-terminal)/.test(line)).join('; ');
}

/** Presents stdin and stdout of a child process as the socket that an HTTP agent expects. */
class ChildSocket extends Duplex {
  readonly #child;

  constructor(command: string, args: readonly string[]) {
    super({ allowHalfOpen: true });
    // The child gets its own session: Ctrl-C in the terminal must reach only zkd, which still has to send requests
    // while it cleans up.
    const child = spawn(command, args, {
      stdio: ['pipe', 'pipe', 'pipe', ...getExtraStdio()],
      detached: true,
    }) as ChildProcessWithoutNullStreams;
    this.#child = child;
    let stderr = '';
    let hasOutputEnded = false;
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr = (stderr + text).slice(-2000);
    });
    child.stdout.once('data', () => this.emit('response'));
    child.stdout.on('data', (chunk: Buffer) => {
      if (!this.push(chunk)) child.stdout.pause();
    });
    child.stdout.on('end', () => {
      hasOutputEnded = true;
    });
    child.stdin.on('error', () => undefined);
    child.on('error', (error) => this.destroy(error));
    child.on('close', (status) => {
      if (status === 0 && hasOutputEnded) this.push(null);
      else this.destroy(new Error(summarizeSshError(stderr) || `${command} exited with code ${status ?? 'unknown'}`));
    });
  }

  override _read(): void {
    this.#child.stdout.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: (error?: Error | null) => void): void {
    // Ignore write errors. If the child exits before it has read everything, it writes the cause to stderr, and the
    // `close` handler reports that cause. A "broken pipe" error would only hide it.
    this.#child.stdin.write(chunk, () => callback());
  }

  override _final(callback: (error?: Error | null) => void): void {
    this.#child.stdin.end(() => callback());
  }

  override _destroy(error: Error | null, callback: (error?: Error | null) => void): void {
    this.#child.kill();
    callback(error);
  }

  // The agent calls these methods on the sockets it keeps.
  setKeepAlive(): this {
    return this;
  }

  setNoDelay(): this {
    return this;
  }

  setTimeout(): this {
    return this;
  }

  ref(): this {
    return this.#setRef('ref');
  }

  unref(): this {
    return this.#setRef('unref');
  }

  #setRef(method: 'ref' | 'unref'): this {
    this.#child[method]();
    for (const stream of [this.#child.stdin, this.#child.stdout, this.#child.stderr] as unknown as Socket[])
      stream[method]();
    return this;
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }
}
