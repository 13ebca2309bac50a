/**
 * Queries the AdminServer of one server at a URL. The URL may reach a different member than the client port does, or a
 * different member with each connection. So zkd keeps one connection open, and verifies which server responds on it.
 *
 * A mismatch cannot be detected while the client port is at its connection limit.
 */
import http from 'node:http';
import { Agent as HttpsAgent, get as httpsGet } from 'node:https';
import { text } from 'node:stream/consumers';
import { WorkPool } from '../../runtime/async/work-pool.js';
import type { Address, ServerStatus, Tunnel } from '../../zookeeper/index.js';
import { queryAdmin, readAdminStatus, type AdminCommand } from './admin-words.js';

export interface AdminTarget {
  readonly url: URL;
  readonly server: Address;
  /** Sends `srvr` to the client port. */
  readonly readStatus: (timeoutMs: number) => Promise<ServerStatus>;
  /** Serializes the verifications, because concurrent ones would raise the counters of similar servers in lockstep. */
  readonly verifications: WorkPool;
}

/**
 * With this many attempts, the chance of never reaching the right member is 1 in 130, if a balancer picks one of three
 * members at random.
 */
const MAX_CONNECTION_ATTEMPTS = 12;
const VERIFICATION_ROUNDS = 3;
const OTHER_SERVER_MESSAGE =
  'it belongs to a different server than the client port. Pass both addresses of the same server';

/** Makes an agent open its connections through a tunnel. An HTTPS agent still makes the handshake itself. */
function routeThrough(tunnel: Tunnel, agent: http.Agent): void {
  const createConnection = agent.createConnection.bind(agent);
  agent.createConnection = (options) => {
    const socket = tunnel.connect({ host: options.host ?? '', port: Number(options.port) });
    const withSocket = { ...options, socket };
    return agent instanceof HttpsAgent ? createConnection(withSocket) : socket;
  };
}

export class AdminServer {
  readonly #agent: http.Agent;
  readonly #queries = new WorkPool(1);
  #connectionCount = 0;
  #isVerified = false;
  #isOtherServer = false;

  constructor(private readonly target: AdminTarget) {
    const Agent = target.url.protocol === 'https:' ? HttpsAgent : http.Agent;
    this.#agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const { tunnel } = target.server;
    if (tunnel) routeThrough(tunnel, this.#agent);
  }

  /** Returns the response to a four-letter word. Rejects unless it comes from the server behind the client port. */
  probe(word: string, timeoutMs: number): Promise<string | undefined> {
    return this.#queries.run(async () => {
      for (let attempt = 0; attempt < MAX_CONNECTION_ATTEMPTS && !this.#isOtherServer; attempt += 1) {
        if (this.#isVerified || (await this.#verify(timeoutMs))) {
          const connectionCount = this.#connectionCount;
          this.#isVerified = false;
          const result = await queryAdmin(this.#commandSender(timeoutMs), word);
          this.#isVerified = connectionCount === this.#connectionCount || (await this.#verify(timeoutMs));
          if (this.#isVerified) return result;
        }
        this.#disconnect();
      }
      this.#isOtherServer = true;
      throw new Error(OTHER_SERVER_MESSAGE);
    });
  }

  /** Returns the response of whichever server a new connection reaches. Rejects if the URL is known to be wrong. */
  probeAnyServer(word: string, timeoutMs: number): Promise<string | undefined> {
    if (this.#isOtherServer) return Promise.reject(new Error(OTHER_SERVER_MESSAGE));
    return this.#queries.run(() => queryAdmin(this.#commandSender(timeoutMs), word).finally(() => this.#disconnect()));
  }

  #disconnect(): void {
    this.#isVerified = false;
    this.#agent.destroy();
  }

  /**
   * Returns whether the URL and the client port reach the same server. If they do, each `srvr` on the client port
   * increments the packet counter that the AdminServer reports.
   */
  #verify(timeoutMs: number): Promise<boolean> {
    return this.target.verifications.run(async () => {
      let before = await readAdminStatus(this.#commandSender(timeoutMs));
      for (let round = 0; round < VERIFICATION_ROUNDS; round += 1) {
        const { mode, isReadOnly, received = NaN } = await this.target.readStatus(timeoutMs);
        const after = await readAdminStatus(this.#commandSender(timeoutMs));
        const isBetween = before.received < received && received <= after.received;
        if (!isBetween || after.mode !== (isReadOnly ? 'read-only' : mode)) return false;
        before = after;
      }
      return true;
    });
  }

  #commandSender(timeoutMs: number): AdminCommand {
    return async (command) => {
      const response = await this.#request(command, timeoutMs);
      const body = await text(response);
      if (response.statusCode !== 200) throw new Error(`it responded with HTTP status ${response.statusCode}`);
      return body;
    };
  }

  #request(command: string, timeoutMs: number): Promise<http.IncomingMessage> {
    const { url, server } = this.target;
    const address = `${url.origin}${url.pathname.replace(/\/$/, '') || '/commands'}/${command}`;
    const options = {
      agent: this.#agent,
      signal: AbortSignal.timeout(timeoutMs),
      // The host name may resolve to several servers, so use the IP address of this server. TLS takes the name from the
      // Host header.
      ...(url.hostname === server.name && { hostname: server.host, headers: { host: url.host } }),
    };
    return new Promise((resolve, reject) => {
      const get = url.protocol === 'https:' ? httpsGet : http.get;
      const request = get(address, options, resolve);
      request.on('error', reject);
      request.on('socket', () => {
        if (!request.reusedSocket) this.#connectionCount += 1;
      });
    });
  }
}
