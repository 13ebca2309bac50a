/** `containers rollout`: changes the image, the settings or the number of a service's containers, one at a time. */
import { hasReason, ZkdError } from '../errors.js';
import { chooseImage, previewImage, type ImageRequest, type PullPolicy } from '../images/index.js';
import { acquireLease, encodeName } from '../registry/index.js';
import type { ChangePlan } from '../runtime/change.js';
import { cmd } from '../runtime/text/suggestion.js';
import { writeHistory, type History } from './history.js';
import type { DeploymentContext } from './instance.js';
import type { ScheduleRequest } from './planner.js';
import type { Step } from './replacements.js';
import { buildSchedule, type Schedule } from './schedule.js';
import { findServiceContainers } from './scope.js';

interface RolloutRequest extends ScheduleRequest {
  readonly pull: PullPolicy;
}

export interface RolloutResult {
  readonly service: string;
  readonly image: string;
  readonly changed: boolean;
  /** The steps that were performed, or would be in a dry run. */
  readonly plan: readonly string[];
}

/**
 * Plans a rollout. Rejects with `not-found` if the service has no container, and with `refused` if one cannot be
 * replaced.
 */
export async function planRollout(
  request: RolloutRequest,
  context: DeploymentContext,
): Promise<ChangePlan<RolloutResult>> {
  const { service, image, pull } = request;
  const { engine, session, observer, signal } = context;
  const { id: engineId } = await engine.identify();
  const { skipped } = await findServiceContainers(service, context);
  for (const reason of skipped) observer.warn(`${reason}, so it is not changed`);
  const imageRequest: ImageRequest = {
    explicitImage: image,
    pull,
    signal,
    observer,
    suggestions: [cmd`docker image ls`],
  };
  const imagePreview = image === undefined ? undefined : await previewImage(engine, image, imageRequest);
  const planned = await scheduleWithoutLease(request, imagePreview?.id, context);
  const report = ({ steps, warnings, image: scheduledImage }: Schedule): RolloutResult => {
    for (const warning of warnings) observer.warn(warning);
    return { service, image: scheduledImage, changed: steps.length > 0, plan: steps.map(({ text }) => text) };
  };
  return {
    steps: [...(imagePreview?.steps ?? []), ...planned.steps.map(({ text }) => text)],
    preview: () => report(planned),
    async apply() {
      const leasePath = `/zkd/rollouts/${encodeName(engineId)}/${encodeName(service)}`;
      const onWait = (holder: string): void => observer.warn(`Waiting for another rollout: ${holder}`);
      await acquireLease(session, leasePath, signal, onWait);
      const chosenImage = image === undefined ? undefined : await chooseImage(engine, imageRequest);
      // Plan again: the pull, or the rollout that held the lease, may have changed which containers are up to date.
      const current = await buildSchedule(request, chosenImage?.id, context);
      const result = report(current);
      await runSchedule(request, current, context);
      return result;
    },
  };
}

async function runSchedule(
  { service, undo }: RolloutRequest,
  { steps, replacements, history }: Schedule,
  context: DeploymentContext,
): Promise<void> {
  const { engine, signal } = context;
  const saveHistory = async (value: History): Promise<void> => {
    const { own } = await findServiceContainers(service, context);
    await writeHistory(engine, own, value);
  };
  if (history) await saveHistory(history);
  await runSteps(steps, signal);
  await replacements.verify();
  if (!history) return;
  // A second undo must not add or remove containers again.
  const finished = {
    ...history,
    ...(undo && { added: [], removed: [] }),
    sequence: history.sequence + 1,
    isFinished: true,
  };
  await saveHistory(finished);
}

async function runSteps(steps: readonly Step[], signal: AbortSignal): Promise<void> {
  const plan = steps.map(({ text }) => text);
  for (const [index, { run }] of steps.entries()) {
    signal.throwIfAborted();
    await run().catch((error: unknown) => {
      if (!(error instanceof ZkdError) || signal.aborted) throw error;
      const { code, message, suggestions, details } = error;
      throw new ZkdError(
        code,
        `${message}\nThe rollout has stopped. Remaining steps: ${plan.slice(index).join('; ')}`,
        {
          cause: error,
          suggestions,
          details,
        },
      );
    });
  }
}

/** Builds the schedule before the lease is held. Starts over if another rollout removes a container in the meantime. */
async function scheduleWithoutLease(
  request: RolloutRequest,
  imageId: string | undefined,
  context: DeploymentContext,
): Promise<Schedule> {
  try {
    return await buildSchedule(request, imageId, context);
  } catch (error) {
    if (!hasReason(error, 'no-such-container')) throw error;
    return scheduleWithoutLease(request, imageId, context);
  }
}
