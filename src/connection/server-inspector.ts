/** What can be learnt of servers beside their client port: from their AdminServer, and from their containers. */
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
import { askAdmin, hasAdminCommand, type AdminCommand } from './admin-words.js';
import type { Connection } from './connection.js';
import READ_INSIDE from './read-inside.sh';
import { findServerContainer } from './server-container.js';

export interface InspectorOptions {
  /** One for each server, in their order, or for the servers on the same hosts. */
  readonly adminUrls: readonly URL[];
  /** Undefined if no engine answers. */
  readonly queryEngine: <T>(ask: (engine: Engine) => Promise<T>) => Promise<T | undefined>;
  readonly warn: (text: string) => void;
}

const INSIDE_MS = 5000;
const HTTP_INSIDE = String.raw`exec 3<>"/dev/tcp/127.0.0.1/$0" && printf 'GET /commands/%s HTTP/1.0\r\n\r\n' "$1" >&3 && cat <&3`;

export class ServerInspector {
  readonly #containers = new Map<string, Promise<ContainerDetails | undefined>>();
  readonly #insides = new Map<string, Promise<ReadonlyMap<string, string> | undefined>>();
  readonly #urls: ReadonlyMap<string, URL>;
  readonly #admins = new Map<string, AdminServer>();
  readonly #verifications = new WorkPool(1);
  readonly #warnings = new Set<string>();

  constructor(
    private readonly connection: Connection,
    private readonly options: InspectorOptions,
  ) {
    this.#urls = urlsByServer(connection.servers, options.adminUrls);
  }

  /** Queries the AdminServer for a word that is not allowed, and if the client port takes no further connection. */
  readonly probe: FourLetterProbe = (server, word, how) => this.#ask(server, word, how, false);

  /** The same for a balancer: the answer may come from any of its servers. */
  readonly askAnyServer: FourLetterProbe = (server, word, how) => this.#ask(server, word, how, true);

  async #ask(
    server: Address,
    word: string,
    how: Parameters<FourLetterProbe>[2],
    isAnyServer: boolean,
  ): Promise<string> {
    try {
      return await this.connection.probe(server, word, how);
    } catch (error) {
      if (!hasReason(error, 'not-whitelisted', 'closed') || !hasAdminCommand(word)) throw error;
      // A client port that takes no connection cannot be compared with the AdminServer.
      const verifies = !isAnyServer && !hasReason(error, 'closed');
      const answer = await this.#askAdmin(server, word, how.timeoutMs, verifies);
      if (answer === undefined) throw error;
      return answer;
    }
  }

  /** `id`: that of the container, if the caller knows it. */
  container(server: ServerAddress, id?: string | null): Promise<ContainerDetails | undefined> {
    return once(this.#containers, server, () =>
      this.options.queryEngine((engine) => (id ? engine.findContainer(id) : findServerContainer(engine, server))),
    );
  }

  /** The container at the address of a balancer is not that of a server. */
  ignoreContainer(balancer: ServerAddress): void {
    this.#containers.set(formatServer(balancer), Promise.resolve(undefined));
  }

  /** See `read-inside.sh`. */
  inside(server: ServerAddress): Promise<ReadonlyMap<string, string> | undefined> {
    return once(this.#insides, server, async () => {
      const text = await this.#run(server, [READ_INSIDE]);
      return text ? parsePairs(text) : undefined;
    });
  }

  async #run(server: ServerAddress, script: readonly string[]): Promise<string | undefined> {
    const container = await this.container(server);
    if (container?.state !== 'running') return undefined;
    const command = ['timeout', String(INSIDE_MS / 1000), 'bash', '-c', ...script];
    const result = await this.options.queryEngine((engine) =>
      waitAtMost(
        INSIDE_MS,
        engine.exec(container.id, { command }).catch(() => undefined),
      ),
    );
    return result?.exitCode === 0 ? result.stdout.toString() : undefined;
  }

  #adminAt(url: URL, server: Address): AdminServer {
    const readStatus = async (timeoutMs: number) =>
      parseServerStatus(await this.connection.probe(server, 'srvr', { timeoutMs }));
    return once(
      this.#admins,
      server,
      () => new AdminServer({ url, server, readStatus, verifications: this.#verifications }),
    );
  }

  async #askAdmin(server: Address, word: string, timeoutMs: number, verifies: boolean): Promise<string | undefined> {
    const given = formatServer({ host: server.name ?? server.host, port: server.port });
    const url = this.#urls.get(given);
    if (url) {
      const admin = this.#adminAt(url, server);
      try {
        return await (verifies ? admin.ask(word, timeoutMs) : admin.askAnyServer(word, timeoutMs));
      } catch (error) {
        const why = messageOf((error as Error).cause ?? error);
        const warning = `the AdminServer at ${url.origin} cannot be used for ${formatServer(server)}: ${why}`;
        if (!this.#warnings.has(warning)) this.options.warn(warning);
        this.#warnings.add(warning);
        return undefined;
      }
    }
    const inside = await this.inside(server);
    if (!inside || inside.get('admin.enableServer') === 'false') return undefined;
    const read: AdminCommand = async (command) =>
      (await this.#run(server, [HTTP_INSIDE, inside.get('admin.serverPort') ?? '8080', command]))?.split(
        '\r\n\r\n',
      )[1] ?? '';
    return askAdmin(read, word).catch(() => undefined);
  }
}

function once<T>(known: Map<string, T>, server: ServerAddress, find: () => T): T {
  const found = known.get(formatServer(server)) ?? find();
  known.set(formatServer(server), found);
  return found;
}

function urlsByServer(servers: readonly ServerAddress[], urls: readonly URL[]): Map<string, URL> {
  return new Map(
    urls.map((url, index) => {
      const onHost = servers.filter(({ host }) => host === url.hostname);
      const server = onHost.length === 1 ? onHost[0] : urls.length === servers.length ? servers[index] : undefined;
      if (!server)
        throw new ZkdError(
          'usage',
          `It is not clear which server ${url.origin} belongs to: give one --admin-url for each, in their order`,
        );
      return [formatServer(server), url];
    }),
  );
}
