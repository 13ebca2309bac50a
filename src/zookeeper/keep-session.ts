/** Lets a watch go on with a new session when its own has ended. */
import { isUnavailable } from '../errors.js';
import { unlessAborted } from '../runtime/process/interruption.js';
import type { ZooKeeperSession } from './port.js';

export interface SessionSource {
  /** Opens a session; called again when one is lost. Its failure ends the watch: see `outlast` for those that wait. */
  readonly open: () => Promise<ZooKeeperSession>;
  readonly signal: AbortSignal;
  /** Called each time the connection is lost or restored. */
  readonly onConnection?: ((isConnected: boolean) => void) | undefined;
}

/** `follow` may report a lost connection earlier than the end of the session. Each session is closed at its end. */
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
