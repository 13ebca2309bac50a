/** Waits for a container by what the engine reports, whether or not it is registered. */
import { readLogTail, type ContainerDetails, type ContainerSummary } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { classifyContainer, describeContainerState, isRestartedOnPurpose } from '../registry/index.js';
import { isStable, stabilityPeriodMs } from './await-stable.js';
import { CrashWatch } from './crash-watch.js';
import { HealthWait } from './health-wait.js';
import { POLL_INTERVAL_MS, type ServingContext } from './instance.js';

/**
 * A `completed` container has exited with 0. A `settled` one is healthy or completed, or has no health check and has
 * been running for the stability period.
 */
export type AwaitedCondition = 'healthy' | 'completed' | 'settled';

/**
 * Rejects with `negative` if the container can no longer meet the condition, and otherwise with `timeout`. The default
 * timeout does not limit the wait for a completion.
 */
export async function awaitCondition(
  { id, name }: Pick<ContainerSummary, 'id' | 'name'>,
  condition: AwaitedCondition,
  context: ServingContext,
): Promise<void> {
  const { engine, session } = context;
  const isUnlimited = condition === 'completed' && context.isDefaultTimeout === true;
  const wait = new HealthWait(isUnlimited ? { ...context, timeoutMs: Infinity } : context);
  const crashes = new CrashWatch(session, engine);
  let container: ContainerDetails | undefined;
  const poll = async (): Promise<'met' | 'failed' | undefined> => {
    container = await engine.findContainer(id);
    if (!container) return 'failed';
    if (await meets(container, condition, context)) return 'met';
    wait.extendIfStarting(container);
    if (await crashes.hasFailed(container)) return 'failed';
    if (container.state === 'exited') return (await isRestartedOnPurpose(session, engine, id)) ? undefined : 'failed';
    return condition !== 'completed' && classifyContainer(container).kind === 'unhealthy' ? 'failed' : undefined;
  };
  const outcome = await wait.until(poll, POLL_INTERVAL_MS);
  if (outcome === 'met') return;
  const state = describeContainerState(classifyContainer(container));
  const cause = outcome === 'failed' ? state : `after ${formatDurationMs(wait.timeoutMs)}, ${state}`;
  const problem = condition === 'completed' ? 'has not completed successfully' : 'is not ready';
  const log = await readLogTail(engine, id);
  const lines = [`Container "${name}" ${problem}: ${cause}`, ...log.map((line) => `  | ${line}`)];
  throw new ZkdError(outcome === 'failed' ? 'negative' : 'timeout', lines.join('\n'), {
    details: { lacking: [{ container: name, cause, log }] },
  });
}

async function meets(
  container: ContainerDetails,
  condition: AwaitedCondition,
  { engine, timeoutMs }: ServingContext,
): Promise<boolean> {
  if (container.state === 'exited') return condition !== 'healthy' && container.exitCode === 0;
  if (condition === 'completed' || classifyContainer(container).kind !== 'ready') return false;
  return isStable(container, (await engine.readClock()) - stabilityPeriodMs(timeoutMs));
}
