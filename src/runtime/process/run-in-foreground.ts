/** Runs a user's command that gets the signals of this process. */
import { forwardSignals } from './forward-signals.js';
import { signalCommand } from './process-group.js';
import { startChild, type ChildExit, type ChildOptions } from './run-child.js';

/** The third signal within seconds kills it. Without a group of its own, it gets Ctrl-C from the terminal. */
export async function runInForeground(start: ChildOptions & { readonly hasOwnGroup: boolean }): Promise<ChildExit> {
  const { hasOwnGroup } = start;
  const send = (signal: NodeJS.Signals): boolean =>
    child.pid === undefined || signalCommand({ pid: child.pid, hasOwnGroup }, signal);
  const signals = forwardSignals(
    (signal) => (!hasOwnGroup && (signal === 'SIGINT' || signal === 'SIGQUIT')) || send(signal),
  );
  const { process: child, end } = startChild(start);
  try {
    return await Promise.race([end, signals.exhausted]);
  } catch (error) {
    if (send('SIGKILL')) return await end;
    child.unref();
    throw error;
  } finally {
    signals.release();
  }
}
