/**
 * Finds the containers or pods of the busiest sessions. It searches only for connections whose owner is not cached yet.
 */
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import {
  findClients,
  hostOf,
  identifyConnection,
  type Clients,
  type ClientSearch,
  type Owner,
} from '../../servers/sessions/index.js';
import type { BusySession } from './measure.js';

export interface SessionLoad {
  readonly id: string;
  readonly address: string;
  readonly member: number | null;
  /** The request rate, including pings. */
  readonly requestsPerSecond: number;
  /** The number of the session's requests that were queued at the end of the interval. */
  readonly outstanding: number | null;
  readonly lastOperation: string | null;
  readonly lastLatencyMs: number | null;
  readonly owner: Owner;
}

/** How long to wait for the engine, so that a slow one does not delay the view. */
const ENGINE_TIMEOUT_MS = 1000;
const KUBERNETES_TIMEOUT_MS = 5000;
const ENGINE_RETRY_DELAY_MS = 10_000;
const MAX_KNOWN_OWNERS = 10_000;

const keyOf = ({ session, address }: BusySession): string => `${session} ${address}`;

export class SessionOwners {
  readonly #ownerCache = new Map<string, Owner>();
  #engineFailedAtMs = -Infinity;

  constructor(private readonly options: Omit<ClientSearch, 'connection'>) {}

  async describe(sessions: readonly BusySession[], connection: ClientSearch['connection']): Promise<SessionLoad[]> {
    if (this.#ownerCache.size > MAX_KNOWN_OWNERS) this.#ownerCache.clear();
    const newSessions = sessions.filter((session) => !this.#ownerCache.has(keyOf(session)));
    const clients = await this.#readClients(newSessions, connection);
    if (clients) for (const session of newSessions) this.#ownerCache.set(keyOf(session), ownerOf(session, clients));
    return sessions.map((session) => ({
      id: session.session,
      address: session.address,
      member: session.member,
      requestsPerSecond: session.requestsPerSecond,
      outstanding: session.queued ?? null,
      lastOperation: session.lastOperation,
      lastLatencyMs: session.lastLatencyMs ?? null,
      owner: this.#ownerCache.get(keyOf(session)) ?? ownerOf(session, undefined),
    }));
  }

  async #readClients(
    sessions: readonly BusySession[],
    connection: ClientSearch['connection'],
  ): Promise<Clients | undefined> {
    if (sessions.length === 0 || performance.now() < this.#engineFailedAtMs + ENGINE_RETRY_DELAY_MS) return undefined;
    const hosts = new Set(sessions.map(({ address }) => hostOf(address)));
    const reading = findClients({ ...this.options, connection }, hosts);
    const clients = await waitAtMost(
      connection.platform?.findClientPods ? KUBERNETES_TIMEOUT_MS : ENGINE_TIMEOUT_MS,
      reading,
    );
    if (!clients) this.#engineFailedAtMs = performance.now();
    return clients;
  }
}

function ownerOf(session: BusySession, clients: Clients | undefined): Owner {
  const { address, member } = session;
  return { address, member, declared: null, ...identifyConnection(session, clients) };
}
