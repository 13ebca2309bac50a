/** Replaces the outdated replicas of a service one at a time. */
import type { ContainerDetails } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { advice } from '../../../runtime/text/suggestion.js';
import { moveDeliveryRecords } from '../../configuration/index.js';
import { replaceContainer, setbackError } from '../../deployment/index.js';
import { isAgentRunning, isNotReady, UpdatedReplicas } from '../../serving/index.js';
import { launcherOf, listContainers, withoutTemplate } from './launch.js';
import type { ServiceRun } from './plan.js';
import type { Schedule } from './schedule.js';
import { runStopHooks } from './stop-hooks.js';
import { findDataFolder } from './volumes.js';

/**
 * Rejects with `negative` if a new replica fails, and then leaves the remaining old ones serving. Rejects with the
 * reason `late-data` if an old one has written to an anonymous volume, and keeps that container.
 */
export async function replaceReplicas(run: ServiceRun, schedule: Schedule): Promise<void> {
  const { accepted, replaced, runningNext } = schedule;
  if (replaced.length === 0) return;
  const { context } = run;
  const { engine, session } = context;
  const updated = new UpdatedReplicas(context);
  const verify = async (next: ContainerDetails | undefined): Promise<void> => {
    if (next) updated.add(next);
    const setbacks = await updated.findSetbacks();
    if (setbacks.length > 0) throw await setbackError(engine, setbacks, { event: 'it was started', suggestions: [] });
  };
  for (const container of accepted) updated.add(container);
  for (const [index, old] of replaced.entries()) {
    const beforeRemoval = async (): Promise<void> => {
      await rejectLateData(run, old);
      await moveDeliveryRecords(session, await engine.identify(), old.name, null);
    };
    const replacement = {
      old,
      replicas: await listContainers(run),
      launcher: launcherOf(run),
      startFiles: withoutTemplate(run),
      runningNextId: index === 0 ? runningNext?.id : undefined,
      order: 'start-first',
      stopTimeoutMs: undefined,
      announceStop: () => undefined,
      verify,
      beforeStop: () => runStopHooks(old, run.service.stopHooks, context),
      beforeRemoval,
    } as const;
    await replaceContainer(replacement, context).catch(async (error: unknown) => {
      if (!isNotReady(error) || context.signal.aborted) throw error;
      const stopped = stoppedUpdateError(run, error, replaced.slice(index));
      throw (await hasNeverBecomeReady(error, run)) ? stopped.with({ code: 'negative' }) : stopped;
    });
  }
}

/** Whether a timeout is the new replica's fault. Without an agent, no replica could have become ready. */
async function hasNeverBecomeReady({ code, details }: ZkdError, { context }: ServiceRun): Promise<boolean> {
  if (code !== 'timeout' || !('lacking' in details)) return false;
  return isAgentRunning(context).catch(ignoreError('The timeout is the error to report', { fallback: false }));
}

async function rejectLateData(run: ServiceRun, old: ContainerDetails): Promise<void> {
  const folder = await findDataFolder(run, [old]);
  if (folder === undefined) return;
  throw new ZkdError(
    'conflict',
    `${old.name} has written to its anonymous volume at ${folder} during its replacement`,
    {
      suggestions: ['Run the same command again'],
      details: { reason: 'late-data', container: old.name },
    },
  );
}

export function stoppedUpdateError(
  { service, compose }: ServiceRun,
  error: ZkdError,
  left: readonly ContainerDetails[],
): ZkdError {
  const names = left.map(({ name }) => name).join(', ');
  // The tag of a built image still has the failed build.
  const up = compose.suggestZkd('up', service.isBuilt ? ['--build'] : []);
  return error.with({
    message: `${error.message}\nThe update of service "${service.name}" has stopped. Not replaced: ${names}`,
    suggestions: [
      ...error.suggestions,
      advice`Correct the file or the image, or go back to the old file, and then run: ${up}`,
    ],
  });
}
