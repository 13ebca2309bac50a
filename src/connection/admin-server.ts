/**
 * Queries the AdminServer at a URL for one server. The URL may reach another member than the client port, or another
 * one with each connection. So it keeps one connection, and verifies who answers on it.
 */
import http from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { WorkPool } from '../runtime/async/work-pool.js';
import type { Address, ServerStatus } from '../zookeeper/index.js';
import { queryAdmin, readAdminStatus, type AdminCommand } from './admin-words.js';

export interface AdminTarget {
  readonly url: URL;
  readonly server: Address;
  /** Sends `srvr` to the client port. */
  readonly readStatus: (timeoutMs: number) => Promise<ServerStatus>;
  /** Simultaneous verifications would move the counters of similar servers in step. */
  readonly verifications: WorkPool;
}

/** A balancer that picks one of three members at random misses the right one in 1 of 130 series of this length. */
const MAX_CONNECTION_ATTEMPTS = 12;
const VERIFICATION_ROUNDS = 3;
const OTHER_SERVER_MESSAGE =
  'it belongs to another server than the client port. Pass both addresses of the same server';

export class AdminServer {
  readonly #agent: http.Agent;
  readonly #queries = new WorkPool(1);
  #connectionCount = 0;
  #isVerified = false;
  #isOtherServer = false;

  constructor(private readonly target: AdminTarget) {
    const { Agent } = target.url.protocol === 'https:' ? https : http;
    this.#agent = new Agent({ keepAlive: true, maxSockets: 1 });
  }

  /** Rejects unless the server behind the client port has given the answer. */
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

  /** Returns the answer of whichever server a new connection reaches, unless that is known to be a wrong one. */
  probeAnyServer(word: string, timeoutMs: number): Promise<string | undefined> {
    if (this.#isOtherServer) return Promise.reject(new Error(OTHER_SERVER_MESSAGE));
    return this.#queries.run(() => queryAdmin(this.#commandSender(timeoutMs), word).finally(() => this.#disconnect()));
  }

  #disconnect(): void {
    this.#isVerified = false;
    this.#agent.destroy();
  }

  /** It is the same server if each `srvr` increments the counter that the AdminServer reports. */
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
      if (response.statusCode !== 200) throw new Error(`it answers with HTTP ${response.statusCode}`);
      return body;
    };
  }

  #request(command: string, timeoutMs: number): Promise<http.IncomingMessage> {
    const { url, server } = this.target;
    const address = `${url.origin}${url.pathname.replace(/\/$/, '') || '/commands'}/${command}`;
    const options = {
      agent: this.#agent,
      signal: AbortSignal.timeout(timeoutMs),
      // The name of the client port may have several servers. TLS takes the name from the header.
      ...(url.hostname === server.name && { hostname: server.host, headers: { host: url.host } }),
    };
    return new Promise((resolve, reject) => {
      const transport = url.protocol === 'https:' ? https : http;
      const request = transport.get(address, options, resolve);
      request.on('error', reject);
      request.on('socket', (socket) => {
        if (socket.connecting) this.#connectionCount += 1;
      });
    });
  }
}
