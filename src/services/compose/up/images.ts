/** Has compose build and pull the images before any container changes, so that the plan can compare them. */
import type { ActionContext } from '../../../action-context.js';
import { settleAll } from '../../../runtime/async/settle-all.js';
import { step } from '../../../runtime/step-observer.js';
import type { ProjectService } from '../project/index.js';
import type { ProjectUpRequest } from './context.js';

interface ImageContext extends Pick<ActionContext, 'engine' | 'observer' | 'signal'> {
  readonly isDryRun: boolean;
}

/** Without a policy, compose pulls only a missing image. */
const REFRESHING_POLICY = /^(always|daily|weekly|every_.*)$/;

/** Returns the steps, which a dry run does not take. Rejects with compose's error. */
export async function provideImages(request: ProjectUpRequest, context: ImageContext): Promise<string[]> {
  const services = request.project.services.filter(({ replicas }) => replicas > 0);
  const images = await Promise.all(services.map(({ image }) => context.engine.findImage(image)));
  const built = services.filter((service, index) => needsBuild(service, !images[index], request));
  const builtImages = new Set(built.map(({ image }) => image));
  const others = services.filter(({ image }) => !builtImages.has(image));
  const pulled = others.filter((service) => needsPull(service, !images[services.indexOf(service)]));
  const run = async (command: 'build' | 'pull', selected: readonly ProjectService[]): Promise<string[]> => {
    if (selected.length === 0) return [];
    const names = selected.map(({ name }) => name);
    const text = `${command} the images of ${names.join(', ')}`;
    if (!context.isDryRun) await step(context, text, () => request.compose.run([command, ...names]));
    return [text];
  };
  const steps = await settleAll([run('build', built), run('pull', pulled)]);
  return steps.flat();
}

function needsBuild({ isBuilt, pullPolicy }: ProjectService, isMissing: boolean, request: ProjectUpRequest): boolean {
  if (!isBuilt) return false;
  if (request.builds || pullPolicy === 'build') return true;
  return isMissing && (pullPolicy === undefined || pullPolicy === 'never');
}

function needsPull({ pullPolicy }: ProjectService, isMissing: boolean): boolean {
  if (pullPolicy === 'never') return false;
  return isMissing || REFRESHING_POLICY.test(pullPolicy ?? '');
}
