/** Takes the samples of one server. Sends one four-letter word at a time, and so needs only one connection. */
import { hasReason, ZkdError } from '../../errors.js';
import {
  KEEPER_VERSION,
  Metrics,
  parseServerStatus,
  parseConnections,
  type ServerStatus,
  type ClientConnection,
} from '../../zookeeper/index.js';

/** Sends a four-letter word to the server. */
type SendWord = (word: string) => Promise<string>;

export interface Sample {
  /**
   * The response to `mntr`. If the server does not allow `mntr`, these are the few metrics of `srvr`, under the names
   * that `mntr` uses.
   */
  readonly metrics: Metrics;
  /** The response to `srvr`, if the server does not allow `mntr`. */
  readonly status: ServerStatus | undefined;
  /**
   * How many four-letter words zkd had sent to the server when `metrics` was read. ZooKeeper counts each of them as a
   * packet.
   */
  readonly ownPackets: number;
  /** The server's connections, or undefined if it did not list them. */
  readonly connections: readonly ClientConnection[] | undefined;
  readonly connectionsAtMs: number;
  /** The words that the server does not allow. */
  readonly forbidden: readonly string[];
  readonly isKeeper: boolean;
}

export class Sampler {
  readonly #forbidden = new Set<string>();
  #ownPackets = 0;

  constructor(private readonly sendWord: SendWord) {}

  /** Takes a sample. Returns an error if the server provides no metrics. */
  async take(): Promise<Sample | ZkdError> {
    const counters = await this.#readCounters().catch(catchOutage);
    if (counters instanceof ZkdError) {
      // The server may come back with other settings.
      this.#forbidden.clear();
      return counters;
    }
    const ownPackets = this.#ownPackets;
    const listing = await this.#sendIfAllowed('cons').catch(catchOutage);
    return {
      ...counters,
      ownPackets,
      connections: typeof listing === 'string' ? parseConnections(listing) : undefined,
      connectionsAtMs: performance.now(),
      forbidden: [...this.#forbidden],
    };
  }

  async #readCounters(): Promise<Counters> {
    const requestedAtMs = performance.now();
    const response = await this.#sendIfAllowed('mntr');
    if (response === undefined) return this.#readStatus();
    const metrics = new Metrics(response, { requestedAtMs, receivedAtMs: performance.now() });
    if (metrics.names.length === 0) throw notZooKeeperError('mntr');
    // Keeper's versions look like v24.3.1.1-stable.
    return { metrics, status: undefined, isKeeper: metrics.text('version')?.startsWith('v') === true };
  }

  async #readStatus(): Promise<Counters> {
    const requestedAtMs = performance.now();
    const response = await this.#send('srvr');
    const status = parseServerStatus(response);
    if (status.received === undefined) throw notZooKeeperError('srvr');
    const lines = [
      `zk_server_state\t${status.isReadOnly ? 'read-only' : (status.mode ?? 'unknown')}`,
      `zk_packets_received\t${status.received}`,
      `zk_outstanding_requests\t${status.outstanding}`,
      `zk_num_alive_connections\t${status.connections}`,
    ];
    const metrics = new Metrics(lines.join('\n'), { requestedAtMs, receivedAtMs: performance.now() });
    return { metrics, status, isKeeper: KEEPER_VERSION.test(response) };
  }

  async #sendIfAllowed(word: string): Promise<string | undefined> {
    if (this.#forbidden.has(word)) return undefined;
    try {
      return await this.#send(word);
    } catch (error) {
      if (!hasReason(error, 'not-whitelisted')) throw error;
      this.#forbidden.add(word);
      return undefined;
    }
  }

  #send(word: string): Promise<string> {
    this.#ownPackets += 1;
    return this.sendWord(word);
  }
}

/** A handler for `catch` that returns the error of an unavailable server, and throws all others again. */
function catchOutage(error: unknown): ZkdError {
  if (error instanceof ZkdError && error.code === 'zookeeper-unavailable') return error;
  throw error;
}

type Counters = Pick<Sample, 'metrics' | 'status' | 'isKeeper'>;

const notZooKeeperError = (word: string): ZkdError =>
  new ZkdError('zookeeper-unavailable', `its response to "${word}" does not look like ZooKeeper's`);
