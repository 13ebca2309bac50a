/** The interface of the programs that carry the connections of a tunnel. */
import type { Duplex } from 'node:stream';
import type { ServerAddress } from '../../../zookeeper/index.js';

/** The stream of one connection. */
export interface Channel {
  readonly stream: Duplex;
  /** Returns the error of the connection once the stream has ended or failed, or undefined for a normal end. */
  explainEnd(streamError: Error | undefined): Promise<Error | undefined>;
  /** Called if the stream ends before any response. Returns another channel if the request has not reached a server. */
  reopen?(): Promise<Channel | undefined>;
}

export interface Carrier {
  /** How long it may take to open one channel. */
  readonly setupMs: number;
  /** See `Tunnel.cutoffMs`. */
  readonly cutoffMs?: number;
  /** Does what all channels need, such as a login. It may prompt the user, so it has no time limit. */
  prepare(): Promise<void>;
  openChannel(server: ServerAddress): Promise<Channel>;
  /** Ends all programs, and waits for that. */
  close(): Promise<void>;
}
