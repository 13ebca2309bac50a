/** Lets a watch continue with a new session when its session has ended. */
import { isUnavailable } from '../errors.js';
import { unlessAborted } from '../runtime/process/interruption.js';
import type { ZooKeeperSession } from './port.js';

export interface SessionSource {
  /** Opens a session, and is called again whenever one is lost. If it rejects, the watch ends, so it should retry. */
  readonly open: () => Promise<ZooKeeperSession>;
  readonly signal: AbortSignal;
  /** Called each time the connection is lost or restored. */
  readonly onConnection?: (isConnected: boolean) => void;
}

/**
 * Yields the values of `follow`, and calls `follow` again with a new session whenever the session is lost. `follow` may
 * report a lost connection before the session ends. Each session is closed after use.
 */
export async function* keepSession<T>(
  { open, signal, onConnection }: SessionSource,
  follow: (session: ZooKeeperSession, onConnection: (isConnected: boolean) => void) => AsyncIterable<T>,
): AsyncGenerator<T, never, undefined> {
  let wasConnected = true;
  const report = (isConnected: boolean): void => {
    if (isConnected === wasConnected) return;
    wasConnected = isConnected;
    onConnection?.(isConnected);
  };
  for (;;) {
    const session = await unlessAborted(open(), signal);
    report(true);
    try {
      yield* follow(session, report);
    } catch (error) {
      if (!isUnavailable(error) || signal.aborted) throw error;
    } finally {
      await session.close();
    }
    report(false);
  }
}
