/** `heal`: ends every fault of an ensemble, and waits until it is ready. */
import { retryUntil } from '../../runtime/async/retry-until.js';
import { clearRoutes, endPartitions } from '../apply/partition.js';
import { describePartition } from '../model/fault.js';
import { formatMemberIds } from '../model/members.js';
import { activePartition, observeForFault } from '../observe/faults.js';
import { observe, type ObservedEnsemble } from '../observe/observe.js';
import { PROBE_TIMEOUT_MS, viewMembers } from '../health/view.js';
import { awaitStarted, checkStart, startMembers } from './start.js';
import type { ActionContext } from '../../action-context.js';

interface HealRequest {
  readonly name: string;
  readonly timeoutMs: number;
}

export interface HealResult {
  readonly cluster: string;
  readonly changed: boolean;
  /** What was done, in words. */
  readonly steps: readonly string[];
  readonly tookMs: number;
}

/** A member that was alone doubles its pauses between votes, up to a minute. A restart is sooner than that. */
const ELECTION_TIMEOUT_MS = 8000;

export async function heal({ name, timeoutMs }: HealRequest, context: ActionContext): Promise<HealResult> {
  const startedAt = performance.now();
  const { engine } = context;
  const observed = await observeForFault(engine, name);
  await checkStart(observed, [], context);
  const cut = activePartition(observed);
  await endPartitions(engine, observed.partitionContainers);
  const started = await startMembers({ name, members: [], wait: false, timeoutMs }, context);
  const restarted = started.members.filter(({ action }) => action === 'started').map(({ id }) => id);
  const cleared = await Promise.all(
    [...observed.members.values()]
      .filter(({ container }) => container.state === 'running' || container.state === 'paused')
      .map(async ({ id, container }) =>
        (await clearRoutes(engine, container)) ? [`removed routes that a fault had left in member ${id}`] : [],
      ),
  );
  const steps = [
    ...(cut ? [`ended the ${describePartition(cut)}`] : []),
    ...(restarted.length > 0 ? [`let ${formatMemberIds(restarted)} run again`] : []),
    ...cleared.flat(),
    ...(await restartLeaderlessMembers(observed, context)),
  ];
  await awaitStarted({ name, members: [], timeoutMs }, observed, context);
  return { cluster: name, changed: steps.length > 0, steps, tookMs: Math.round(performance.now() - startedAt) };
}

/** Ends a fault of the network for `up`, which does the rest itself. Also removes the containers of past faults. */
export async function endNetworkFault(observed: ObservedEnsemble, context: ActionContext): Promise<void> {
  await endPartitions(context.engine, observed.partitionContainers);
  if (!activePartition(observed)) return;
  for (const step of await restartLeaderlessMembers(observed, context)) context.observer.warn(step);
}

/** Restarts members that have run all the time, and do not find their leader soon. Says what it has done. */
async function restartLeaderlessMembers(
  before: ObservedEnsemble,
  { engine, probe, signal }: ActionContext,
): Promise<string[]> {
  const observed = await observe(engine, before.name);
  const findLeaderless = async () => {
    const { members } = await viewMembers(engine, observed, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });
    const leaderless = members.filter(({ health }) => health.probeFailure === 'not-serving');
    return leaderless
      .flatMap(({ id }) => before.members.get(id) ?? [])
      .filter((one) => one.container.state === 'running');
  };
  const pollOptions = { timeoutMs: ELECTION_TIMEOUT_MS, intervalMs: 250, signal };
  if (await retryUntil(async () => (await findLeaderless()).length === 0 || undefined, pollOptions)) return [];
  return Promise.all(
    (await findLeaderless()).map(async ({ id, container }) => {
      await engine.restartContainer(container.id, { timeoutMs: 10_000 });
      return `restarted member ${id}, which was still looking for its leader`;
    }),
  );
}
