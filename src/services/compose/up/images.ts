/** Has compose build and pull the images before any container changes, so that the plan can compare them. */
import type { ActionContext } from '../../../action-context.js';
import type { Engine, ImageSummary } from '../../../engine/index.js';
import { settleAll } from '../../../runtime/async/settle-all.js';
import { step } from '../../../runtime/step-observer.js';
import type { ProjectService } from '../project/index.js';
import type { ProjectUpRequest } from './context.js';
import { rejectUncheckedDependencies } from './health-checks.js';
import { planImages } from './image-plan.js';

interface ImageContext extends Pick<ActionContext, 'engine' | 'observer' | 'signal'> {
  readonly isDryRun: boolean;
}

/**
 * Returns the steps, which a dry run does not take. Rejects with compose's error, and with `usage` if a new image lacks
 * a health check that `depends_on` requires.
 */
export async function provideImages(request: ProjectUpRequest, context: ImageContext): Promise<string[]> {
  const { project, compose, builds } = request;
  const { engine, isDryRun } = context;
  const { pulled, tried, built, missing } = planImages(
    project.services,
    await findImages(project.services, engine),
    builds,
  );
  const run = async (command: string, selected: readonly ProjectService[], flags: string[] = []): Promise<string[]> => {
    if (selected.length === 0) return [];
    const names = selected.map(({ name }) => name);
    const text = `${command} the images of ${names.join(', ')}`;
    if (!isDryRun) await step(context, text, () => compose.run([command, ...flags, ...names]));
    return [text];
  };
  const pullOrBuild = async (): Promise<string[]> => {
    const pulls = await run('pull', tried, ['--ignore-pull-failures']);
    const images = await findImages(missing, engine);
    const stillMissing = missing.filter(({ image }) => !images.get(image));
    return [...pulls, ...(await run('build', [...built, ...stillMissing]))];
  };
  const steps = (await settleAll([pullOrBuild(), run('pull', pulled)])).flat();
  if (steps.length > 0 && !isDryRun) rejectUncheckedDependencies(project, await findImages(project.services, engine));
  return steps;
}

/** Returns the images of services by name. */
export async function findImages(
  services: readonly ProjectService[],
  engine: Engine,
): Promise<Map<string, ImageSummary | undefined>> {
  const names = new Set(services.map(({ image }) => image));
  const lookups = Array.from(names, async (name) => [name, await engine.findImage(name)] as const);
  return new Map(await Promise.all(lookups));
}
