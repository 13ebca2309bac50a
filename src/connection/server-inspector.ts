/** Inspects servers beyond their client port: through their AdminServer, and through their containers. */
import type { ContainerDetails, Engine } from '../engine/index.js';
import { hasReason, messageOf, ZkdError } from '../errors.js';
import { waitAtMost } from '../runtime/async/wait-at-most.js';
import { WorkPool } from '../runtime/async/work-pool.js';
import {
  formatServer,
  parsePairs,
  parseServerStatus,
  type Address,
  type FourLetterProbe,
  type ServerAddress,
} from '../zookeeper/index.js';
import { AdminServer } from './admin-server.js';
import { queryAdmin, hasAdminCommand, type AdminCommand } from './admin-words.js';
import type { Connection } from './connection.js';
import { findServerContainer, READ_FACTS_SCRIPT } from '../server-access/index.js';
import { ignoreError } from '../runtime/ignore-error.js';

export interface InspectorOptions {
  /** The URLs of the AdminServers. They are matched to the servers by host, or else by order. */
  readonly adminUrls: readonly URL[];
  /** Runs a query on the engine. Returns undefined if the engine is unavailable. */
  readonly queryEngine: <T>(query: (engine: Engine) => Promise<T>) => Promise<T | undefined>;
  readonly warn: (text: string) => void;
}

const EXEC_TIMEOUT_MS = 5000;
const HTTP_GET_SCRIPT = String.raw`exec 3<>"/dev/tcp/127.0.0.1/$0" && printf 'GET /commands/%s HTTP/1.0\r\n\r\n' "$1" >&3 && cat <&3`;

export class ServerInspector {
  readonly #containers = new Map<string, Promise<ContainerDetails | undefined>>();
  readonly #containerFacts = new Map<string, Promise<ReadonlyMap<string, string> | undefined>>();
  readonly #urls: ReadonlyMap<string, URL>;
  readonly #admins = new Map<string, AdminServer>();
  readonly #verifications = new WorkPool(1);
  readonly #warnings = new Set<string>();
  /** The words that the whitelist of each server has rejected. */
  readonly #rejectedWords = new Map<string, Set<string>>();

  constructor(
    private readonly connection: Connection,
    private readonly options: InspectorOptions,
  ) {
    this.#urls = urlsByServer(connection.servers, options.adminUrls);
  }

  /** Sends a four-letter word. It falls back to the AdminServer if the word or the connection is rejected. */
  readonly probe: FourLetterProbe = (server, word, options) => this.#probe(server, word, options, false);

  /**
   * Works like `probe`, but for the address of a balancer. The response may come from any server behind the balancer.
   */
  readonly probeAnyServer: FourLetterProbe = (server, word, options) => this.#probe(server, word, options, true);

  async #probe(
    server: Address,
    word: string,
    options: Parameters<FourLetterProbe>[2],
    isAnyServer: boolean,
  ): Promise<string> {
    try {
      return await this.connection.probe(server, word, options);
    } catch (error) {
      if (hasReason(error, 'not-whitelisted')) memoize(this.#rejectedWords, server, () => new Set<string>()).add(word);
      if (!hasReason(error, 'not-whitelisted', 'closed') || !hasAdminCommand(word)) throw error;
      // If the client port rejects connections, zkd cannot verify that the AdminServer belongs to the same server.
      const verifiesServer = !isAnyServer && !hasReason(error, 'closed');
      const response = await this.#queryAdmin(server, word, options.timeoutMs, verifiesServer);
      if (response === undefined) throw error;
      return response;
    }
  }

  /** Returns whether the whitelist of a server has rejected this word, even if the AdminServer has then responded. */
  hasRejected(server: ServerAddress, word: string): boolean {
    return this.#rejectedWords.get(formatServer(server))?.has(word) === true;
  }

  /** Returns the container of a server. `id` is the id of that container, if the caller knows it. */
  container(server: ServerAddress, id?: string | null): Promise<ContainerDetails | undefined> {
    return memoize(this.#containers, server, () =>
      this.options.queryEngine((engine) => (id ? engine.findContainer(id) : findServerContainer(engine, server))),
    );
  }

  /** Records that the container at this address, if any, is a balancer and not a server. */
  ignoreContainer(balancer: ServerAddress): void {
    this.#containers.set(formatServer(balancer), Promise.resolve(undefined));
  }

  /** Returns the settings and disks that `read-inside.sh` finds in the container of a server. */
  readContainerFacts(server: ServerAddress): Promise<ReadonlyMap<string, string> | undefined> {
    return memoize(this.#containerFacts, server, async () => {
      const text = await this.#runScript(server, [READ_FACTS_SCRIPT]);
      return text ? parsePairs(text) : undefined;
    });
  }

  async #runScript(server: ServerAddress, script: readonly string[]): Promise<string | undefined> {
    const container = await this.container(server);
    if (container?.state !== 'running') return undefined;
    const command = ['timeout', String(EXEC_TIMEOUT_MS / 1000), 'bash', '-c', ...script];
    const result = await this.options.queryEngine((engine) => {
      const running = engine
        .exec(container.id, { command })
        .catch(ignoreError('The container may have stopped, or have no bash'));
      return waitAtMost(EXEC_TIMEOUT_MS, running);
    });
    return result?.exitCode === 0 ? result.stdout.toString() : undefined;
  }

  #adminAt(url: URL, server: Address): AdminServer {
    const readStatus = async (timeoutMs: number) =>
      parseServerStatus(await this.connection.probe(server, 'srvr', { timeoutMs }));
    return memoize(
      this.#admins,
      server,
      () => new AdminServer({ url, server, readStatus, verifications: this.#verifications }),
    );
  }

  async #queryAdmin(
    server: Address,
    word: string,
    timeoutMs: number,
    verifiesServer: boolean,
  ): Promise<string | undefined> {
    const configuredAddress = formatServer({ host: server.name ?? server.host, port: server.port });
    const url = this.#urls.get(configuredAddress);
    if (!url) return this.#queryAdminInContainer(server, word);
    const admin = this.#adminAt(url, { ...server, tunnel: this.connection.tunnel });
    try {
      return await (verifiesServer ? admin.probe(word, timeoutMs) : admin.probeAnyServer(word, timeoutMs));
    } catch (error) {
      const reason = messageOf((error as Error).cause ?? error);
      const warning = `The AdminServer at ${url.origin} cannot be used for ${formatServer(server)}: ${reason}`;
      if (!this.#warnings.has(warning)) this.options.warn(warning);
      this.#warnings.add(warning);
      return undefined;
    }
  }

  async #queryAdminInContainer(server: Address, word: string): Promise<string | undefined> {
    const containerFacts = await this.readContainerFacts(server);
    if (!containerFacts || containerFacts.get('admin.enableServer') === 'false') return undefined;
    const port = containerFacts.get('admin.serverPort') ?? '8080';
    const read: AdminCommand = async (command) => {
      const response = await this.#runScript(server, [HTTP_GET_SCRIPT, port, command]);
      const [, body = ''] = response?.split('\r\n\r\n') ?? [];
      return body;
    };
    return queryAdmin(read, word).catch(ignoreError('The AdminServer is only a fallback for the client port'));
  }
}

function memoize<T>(cache: Map<string, T>, server: ServerAddress, find: () => T): T {
  const value = cache.get(formatServer(server)) ?? find();
  cache.set(formatServer(server), value);
  return value;
}

function urlsByServer(servers: readonly ServerAddress[], urls: readonly URL[]): Map<string, URL> {
  return new Map(
    urls.map((url, index) => {
      const onHost = servers.filter(({ host }) => host === url.hostname);
      const byOrder = urls.length === servers.length ? servers[index] : undefined;
      const server = onHost.length === 1 ? onHost[0] : byOrder;
      if (!server)
        throw new ZkdError(
          'usage',
          `Cannot determine which server ${url.origin} belongs to: pass one --admin-url per server, in the same order`,
        );
      return [formatServer(server), url];
    }),
  );
}
