/** Compares the files of all members before one starts, because a member truncates the log that its leader lacks. */
import type { ActionContext } from '../../action-context.js';
import { messageOf, ZkdError } from '../../errors.js';
import { PROBE_TIMEOUT_MS } from '../../servers/health/index.js';
import { hasVolumes } from '../health/checks/member-files.js';
import { viewMembers } from '../health/view.js';
import { zooCfgSettings } from '../member/zoo-cfg.js';
import type { EnsembleRecord } from '../model/record.js';
import { membersOf } from '../observe/addresses.js';
import { readMemberCopies } from '../observe/files/member-copies.js';
import { isNeverStarted, type ObservedEnsemble } from '../observe/observe.js';
import { syncingMembers } from '../plan/dispute-guard.js';
import type { Operation } from '../plan/operations.js';
import { findStartLoss } from '../plan/start-guard.js';
import { topologyOf } from '../topology/topology-of.js';

type RecordedEnsemble = ObservedEnsemble & { readonly record: EnsembleRecord };

/** The members stay down while their files are read. */
const READ_TIMEOUT_MS = 60_000;

/** Rejects with `refused` if the operations start a member in a way that loses writes. Unread files only warn. */
export async function refuseLossyStart(
  observed: ObservedEnsemble,
  operations: readonly Operation[],
  context: ActionContext,
): Promise<void> {
  const { record, restore } = observed;
  if (!record || restore || isNeverStarted(observed) || syncingMembers(operations).length === 0) return;
  if (!topologyOf(record.settings).hasFileAccess) {
    warnAboutSkippedCheck('it cannot read them on a swarm', context);
    return;
  }
  const starting = listJoiningMembers(observed, operations).filter((id) => hasVolumes(observed, id));
  if (starting.length === 0) return;
  const check = (): Promise<ZkdError | undefined> => tryComparison({ ...observed, record }, starting, context);
  // The running members may have elected a leader, and written more, during the first read.
  const loss = (await check()) && (await check());
  if (loss) throw loss;
}

function warnAboutSkippedCheck(reason: string, { observer }: ActionContext): void {
  observer.warn(`zkd continues without a check of the members' files: ${reason}`);
}

async function tryComparison(
  observed: RecordedEnsemble,
  starting: readonly number[],
  context: ActionContext,
): Promise<ZkdError | undefined> {
  const signal = AbortSignal.any([context.signal, AbortSignal.timeout(READ_TIMEOUT_MS)]);
  try {
    return await compareFiles(observed, starting, { ...context, signal });
  } catch (error) {
    context.signal.throwIfAborted();
    if (!signal.aborted && !(error instanceof ZkdError)) throw error;
    const reason = signal.aborted ? `reading them takes more than ${READ_TIMEOUT_MS / 1000}s` : messageOf(error);
    warnAboutSkippedCheck(reason, context);
    return undefined;
  }
}

const isRunning = ({ members }: ObservedEnsemble, id: number): boolean =>
  members.get(id)?.container.state === 'running';

/** Returns the members that are not connected to the others now, but will be. */
function listJoiningMembers(observed: ObservedEnsemble, operations: readonly Operation[]): number[] {
  const joining = operations.flatMap((operation) =>
    syncingMembers([operation]).filter((id) => operation.kind === 'reconnect-member' || !isRunning(observed, id)),
  );
  return [...new Set(joining)].sort((a, b) => a - b);
}

async function compareFiles(
  observed: RecordedEnsemble,
  starting: readonly number[],
  { engine, probe, signal }: ActionContext,
): Promise<ZkdError | undefined> {
  const { name, record } = observed;
  const members = membersOf(observed);
  const running = members.map(({ id }) => id).filter((id) => isRunning(observed, id));
  const view = await viewMembers(engine, observed, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });
  const serving = view.members.filter(({ health }) => health.status?.mode).map(({ id }) => id);
  const stored = members.filter(({ id }) => hasVolumes(observed, id));
  // In the other order, a member that is catching up could seem to be ahead of the quorum.
  const groups = [stored.filter(({ id }) => !serving.includes(id)), stored.filter(({ id }) => serving.includes(id))];
  const settings = new Map(Object.entries(zooCfgSettings(record)));
  const copies = await readMemberCopies(engine, { record, groups, settings, signal });
  const voters = members.filter(({ role }) => role === 'participant').map(({ id }) => id);
  return findStartLoss({ name, voters, starting, running, serving }, copies);
}
