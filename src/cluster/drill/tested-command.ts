/** The user's command during one scenario of a drill. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ZkdError } from '../../errors.js';
import type { Later } from '../../runtime/async/clean-up.js';
import { retryUntil } from '../../runtime/async/retry-until.js';
import { within } from '../../runtime/async/within.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { ProcessTree } from '../../runtime/process/process-tree.js';
import { startChild, type ChildEnd, type ChildStart } from '../../runtime/process/run-child.js';
import { readClients } from '../faults/clients.js';
import type { FaultContext } from '../faults/targets.js';
import type { ObservedEnsemble } from '../observe/observe.js';

export type TestedCommand = Pick<ChildStart, 'command' | 'env'>;

const GRACE_MS = 5000;
const SESSION_MS = 30_000;

/**
 * Resolves when the command has a session or has ended. The returned function lets the command know that the ensemble
 * is healed, and resolves with its exit code, or with null if it does not end in time.
 */
export async function startTested(
  { command, env, scenario, timeoutMs }: TestedCommand & { readonly scenario: string; readonly timeoutMs: number },
  observed: ObservedEnsemble,
  context: FaultContext,
  later: Later,
): Promise<() => Promise<number | null>> {
  const { signal, observer } = context;
  const before = new Set((await readClients(observed, context)).map(({ session }) => session));
  const folder = await mkdtemp(join(tmpdir(), 'zkd-drill-'));
  later(() => rm(folder, { recursive: true, force: true }));
  const healed = join(folder, 'healed');
  const tree = new ProcessTree();
  const variables = tree.withMark({ ...env, ZKD_DRILL_SCENARIO: scenario, ZKD_DRILL_HEALED: healed });
  const { process: child, end } = startChild({ command, env: variables, isAside: true, hasOwnGroup: true });
  const state: { end?: ChildEnd } = {};
  void end.then((ended) => (state.end = ended));
  later(async () => {
    const { pid } = child;
    if (state.end || pid === undefined) return;
    tree.setCommand({ pid, hasOwnGroup: true });
    tree.terminate();
    await within(GRACE_MS, end);
    tree.kill();
    if (tree.uncertainty !== null)
      observer.caution(`${scenario}: processes that the command has started may still be running: ${tree.uncertainty}`);
  });
  const look = async (): Promise<boolean | undefined> =>
    (await readClients(observed, context)).some(({ session }) => !before.has(session)) || (state.end && false);
  const hasSession = await retryUntil(look, { timeoutMs: Math.min(timeoutMs, SESSION_MS), intervalMs: 100, signal });
  if (state.end?.startError)
    throw new ZkdError('usage', `Cannot run ${JSON.stringify(command[0])}: ${state.end.startError}`);
  if (!hasSession) observer.caution(`${scenario}: the command has no session, so the fault may not reach it`);
  return async () => {
    if (hasSession && state.end?.exitCode === 0)
      observer.caution(`${scenario}: the command has ended before the ensemble was whole again`);
    await writeFile(healed, '');
    return (await within(timeoutMs, unlessAborted(end, signal)))?.exitCode ?? null;
  };
}
