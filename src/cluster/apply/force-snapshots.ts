/**
 * Makes running servers write the data in their memory to disk, after their files were deleted. ZooKeeper has no
 * command for that, but it takes a snapshot and starts a new log after at most `snapCount` transactions. So zkd sends
 * empty transactions. They do not change any znode, and the ensemble keeps serving clients.
 */
import { ZkdError } from '../../errors.js';
import { retryUntil } from '../../runtime/async/retry-until.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import type { ActionContext } from '../../action-context.js';
import { LOG_FOLDER, SNAPSHOT_FOLDER } from '../model/names.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import {
  checkProgress,
  saveProgress,
  type ProgressCheck,
  type UnsavedMember,
} from '../health/checks/check-progress.js';
import { observe, type ObservedEnsemble } from '../observe/observe.js';
import { viewMembers, type EnsembleView } from '../health/view.js';
import { PROBE_TIMEOUT_MS } from '../../servers/health/index.js';
import { addressOf, membersOf } from '../observe/addresses.js';
import { formatSaving } from '../plan/preparation.js';
import type { UpRequest } from '../plan/up-request.js';
import { step } from '../../runtime/step-observer.js';
import type { Engine } from '../../engine/index.js';

const WRITES_PER_BATCH = 5000;
const BATCH_TIMEOUT_MS = 30_000;
const POLL_INTERVAL_MS = 100;

/**
 * Makes the members write a snapshot. Safe to repeat, because the servers keep counting transactions. Rejects with
 * `timeout` if files are still missing.
 */
export async function forceSnapshots(
  unsaved: readonly UnsavedMember[],
  request: Pick<UpRequest, 'name' | 'timeoutMs'>,
  context: ActionContext,
): Promise<void> {
  const { engine } = context;
  const { observed, check } = await step(context, formatSaving(unsaved), () =>
    triggerSnapshots(unsaved, request, context),
  );
  // A server does not flush a snapshot to disk, because it normally relies on its logs. So zkd runs `sync`.
  await execInMembers(engine, observed, unsaved, ['sync', '-f', SNAPSHOT_FOLDER]);
  await saveProgress(engine, check);
}

/** Sends empty writes until all members have their files again. */
async function triggerSnapshots(
  unsaved: readonly UnsavedMember[],
  { name, timeoutMs }: Pick<UpRequest, 'name' | 'timeoutMs'>,
  context: ActionContext,
): Promise<{ readonly observed: ObservedEnsemble; readonly check: ProgressCheck }> {
  const { engine, probe, observer, signal } = context;
  const observed = await observe(engine, name);
  // A server exits if it cannot create a file.
  await execInMembers(engine, observed, unsaved, ['mkdir', '-p', SNAPSHOT_FOLDER, LOG_FOLDER]);
  let remaining = unsaved;
  const attempt = async (): Promise<ProgressCheck | undefined> => {
    const view = await viewMembers(engine, observed, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });
    const check = await checkProgress(engine, view);
    const wasChecked = ({ id }: UnsavedMember): boolean =>
      check.containers.includes(observed.members.get(id)?.container.id ?? '');
    remaining = [...check.unsaved, ...unsaved.filter((member) => !wasChecked(member))];
    if (remaining.length === 0) return check;
    await setDamagedLogsAside(engine, observed, check.unsaved);
    const note = `waiting for a snapshot of ${formatMemberIds(remaining.map(({ id }) => id))}`;
    observer.update(formatSaving(unsaved), note);
    await sendEmptyWrites(view, context);
    return undefined;
  };
  const check = await retryUntil(attempt, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal });
  if (!check) throw dataNotSavedError(name, remaining, timeoutMs);
  return { observed, check };
}

/**
 * Renames the damaged logs, which would keep a server from starting even after a snapshot. Unlike `mv`, a link and a
 * removal show an open log as deleted, so that later checks still notice it.
 */
async function setDamagedLogsAside(
  engine: Engine,
  observed: ObservedEnsemble,
  unsaved: readonly UnsavedMember[],
): Promise<void> {
  const script = `cd ${LOG_FOLDER} && for log; do ln -f "$log" "damaged-$log" && rm "$log"; done`;
  for (const member of unsaved.filter(({ damagedLogs }) => damagedLogs.length > 0))
    await execInMembers(engine, observed, [member], ['sh', '-c', script, 'sh', ...member.damagedLogs]);
}

/** Runs a command in each of the members that is running. */
async function execInMembers(
  engine: Engine,
  observed: ObservedEnsemble,
  members: readonly UnsavedMember[],
  command: readonly string[],
): Promise<void> {
  const containers = members.flatMap(({ id }) => observed.members.get(id)?.container ?? []);
  const running = containers.filter(({ state }) => state === 'running');
  await Promise.all(running.map(({ id }) => engine.exec(id, { command })));
}

async function sendEmptyWrites(
  { observed, members }: EnsembleView,
  { engine, probe, signal }: ActionContext,
): Promise<void> {
  const leader = members.find(({ health }) => ['leader', 'standalone'].includes(health.status?.mode ?? ''));
  const member = membersOf(observed).find(({ id }) => id === leader?.id);
  const address = member && (await addressOf(engine, observed, member));
  const options = { writes: WRITES_PER_BATCH, isPipelined: true, timeoutMs: BATCH_TIMEOUT_MS, signal };
  if (address) await probe.roundTrip(address, options);
}

function dataNotSavedError(name: string, remaining: readonly UnsavedMember[], timeoutMs: number): ZkdError {
  const ids = remaining.map(({ id }) => id);
  const message = `The data of ${formatMemberIds(ids)} of ensemble "${name}" is still not on disk`;
  return new ZkdError('timeout', `${message} after ${formatDurationMs(timeoutMs)}`, {
    suggestions: ['Keep the servers running, and run the same command with --timeout 10m'],
    details: { cluster: name, unsaved: ids },
  });
}
