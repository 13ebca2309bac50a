/** What a process needs to take locks and to work under them. */
import type { OpenSessions } from '../../connection/index.js';
import { type ConnectedSession } from '../../connection/index.js';
import type { Watchdog } from '../../runtime/watchdog/watchdog-client.js';
import type { ServerTicks, ZooKeeperSession } from '../../zookeeper/index.js';
import type { Acquired } from './acquire.js';
import type { HoldRules } from './hold-rules.js';

export interface HolderContext {
  readonly env: NodeJS.ProcessEnv;
  /** Opens a session, as one of `sessions`. Closing them releases the locks. */
  connect(): Promise<ConnectedSession>;
  readonly sessions: OpenSessions;
  /** Aborts when the holder is asked to end. After `handOverSignals` it returns a new signal. */
  interruption(): AbortSignal;
  /** Called before work starts that takes the signals of the process itself. */
  handOverSignals(): void;
  /** One for each lock. Its pipe buffers messages until it is ready, so nothing has to wait for its start. */
  startWatchdog(): Promise<Watchdog>;
  closeWatchdogs(): void;
  /** What is known of the lock so far, and whether work has started: for the report of a failure. */
  readonly report: { failureFields: object; isStarted: boolean };
  info(text: string): void;
  warn(text: string): void;
  reportError(text: string): void;
}

/** A granted lock, its session, and the rules for how long the lock counts as held. */
export interface LockGrant {
  readonly session: ZooKeeperSession;
  readonly acquired: Acquired;
  readonly rules: HoldRules;
  /** Reads the values from which the servers currently compute the session's expiry. */
  readonly readTicks: () => Promise<ServerTicks>;
}

export const lockReportFields = ({ path, node, acquiredMs }: Acquired) => ({ path, node, acquiredMs });
