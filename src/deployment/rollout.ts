/** `containers rollout`: gives the containers of a service another image, one after the other. */
import { chooseImage, type PullPolicy } from '../cluster/index.js';
import type { ContainerSummary } from '../engine/index.js';
import { ZkdError } from '../errors.js';
import {
  acquireLease,
  describeSuccessor,
  encodeName,
  readMarks,
  RUN_LABEL,
  SERVICE_LABEL,
  wasRunWith,
} from '../registry/index.js';
import type { DeploymentContext } from './instance.js';
import { finalName, nextName, replace, takeBack, takeName } from './replace.js';

interface RolloutRequest {
  readonly service: string;
  readonly image: string;
  readonly pull: PullPolicy;
  readonly dryRun: boolean;
}

export interface RolloutResult {
  readonly service: string;
  readonly image: string;
  readonly changed: boolean;
  /** What was done, or would be done. */
  readonly plan: readonly string[];
}

interface Step {
  readonly text: string;
  readonly run: () => Promise<void>;
}

export async function rollOut(request: RolloutRequest, context: DeploymentContext): Promise<RolloutResult> {
  const { service, image, dryRun } = request;
  const { engine, session, observer, signal } = context;
  const { id: engineId } = await engine.identify();
  await listContainers(service, context);
  if (!dryRun)
    await acquireLease(session, `/zkd/rollouts/${encodeName(engineId)}/${encodeName(service)}`, signal, (other) =>
      observer.caution(`waiting for another rollout: ${other}`),
    );
  const steps = await planRollout(request, engineId, context);
  const plan = steps.map(({ text }) => text);
  for (const [index, { run }] of dryRun ? [] : steps.entries()) {
    signal.throwIfAborted();
    await run().catch((error: unknown) => {
      if (!(error instanceof ZkdError) || signal.aborted) throw error;
      const { code, message, suggestions, details } = error;
      throw new ZkdError(code, `${message}\nThe rollout has stopped. Not done: ${plan.slice(index).join('; ')}`, {
        cause: error,
        suggestions,
        details,
      });
    });
  }
  return { service, image, changed: plan.length > 0, plan };
}

async function listContainers(service: string, { engine }: DeploymentContext): Promise<ContainerSummary[]> {
  const containers = await engine.listContainers({ [SERVICE_LABEL.service]: service, [RUN_LABEL]: true });
  if (containers.length > 0) return containers;
  throw new ZkdError('not-found', `Service "${service}" has no container of "zkd containers run" on this engine`, {
    suggestions: ['zkd containers ls'],
    details: { service },
  });
}

/** A dry run pulls nothing. */
async function findImageId(
  { image, pull, dryRun }: RolloutRequest,
  { engine, observer, signal }: DeploymentContext,
): Promise<string | undefined> {
  if (dryRun) return (await engine.findImage(image))?.id;
  const { id } = await chooseImage(engine, { given: image, pull, signal, observer, suggestions: ['docker image ls'] });
  return id;
}

async function planRollout(request: RolloutRequest, engineId: string, context: DeploymentContext): Promise<Step[]> {
  const { service, image } = request;
  const { engine, session, observer } = context;
  const imageId = await findImageId(request, context);
  const [containers, marks] = await Promise.all([listContainers(service, context), readMarks(session, engineId)]);
  const isCurrent = (one: ContainerSummary): boolean => one.imageId === imageId && wasRunWith(one, image);
  const steps: Step[] = [];
  for (const name of [...new Set(containers.map(finalName))].sort(new Intl.Collator('en', { numeric: true }).compare)) {
    const [first, next] = containers
      .filter((one) => finalName(one) === name)
      .sort((a, b) => a.name.length - b.name.length);
    if (!first) continue;
    const old = { ...first, name };
    if (first.name !== name)
      steps.push({ text: `rename ${nextName(name)} to ${name}`, run: () => takeName(old.id, name, context) });
    const started = next?.state === 'running' && isCurrent(next) ? next.id : undefined;
    if (next && !started) steps.push({ text: `remove ${next.name}`, run: () => takeBack(old, next.id, context) });
    if (isCurrent(old) && !started) continue;
    if (!next && marks.has(`drained-${old.id}`)) observer.caution(`${name} is drained, so it keeps its image`);
    else {
      const spec = await describeSuccessor(engine, old, image);
      steps.push({ text: `replace ${name}`, run: () => replace(old, spec, started, context) });
    }
  }
  return steps;
}
