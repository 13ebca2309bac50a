/** Runs the hooks of `pre_stop` in a replica that zkd stops, because compose cannot stop a single one. */
import type { ContainerSummary } from '../../../engine/index.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { unlessAborted } from '../../../runtime/process/interruption.js';
import type { DeploymentContext } from '../../deployment/index.js';
import { isGone } from '../../serving/index.js';
import type { ProjectService } from '../project/index.js';

/** A hook that fails causes only a warning, because the container no longer gets requests. */
export async function runStopHooks(
  { id, name }: ContainerSummary,
  hooks: ProjectService['stopHooks'],
  { engine, observer, signal }: DeploymentContext,
): Promise<void> {
  const ignoreGone = ignoreError('A container that has stopped needs no hook', { only: isGone });
  for (const hook of hooks) {
    const result = await unlessAborted(engine.exec(id, hook).catch(ignoreGone), signal);
    if (!result) return;
    if (result.exitCode !== 0) observer.warn(`A pre_stop hook of ${name} has exited with ${result.exitCode}`);
  }
}
