/** `restart: true` in `depends_on`, which compose ignores when it gets only one service. */
import type { ContainerDetails } from '../../../engine/index.js';
import { withCleanUp } from '../../../runtime/async/clean-up.js';
import { step } from '../../../runtime/step-observer.js';
import { planRestart } from '../../deployment/index.js';
import type { Compose, ObservedProject, ProjectService } from '../project/index.js';
import type { ProjectUpContext } from './context.js';
import { releaseServiceLeases } from './leases.js';

/** Lists the containers that have run since before a dependency was recreated. That survives a kill of zkd. */
export function listDueRestarts({ name, dependencies }: ProjectService, observed: ObservedProject): ContainerDetails[] {
  const containersOf = (service: string): readonly ContainerDetails[] => observed.containers.get(service) ?? [];
  const watched = dependencies.filter(({ restarts }) => restarts).map(({ service }) => containersOf(service));
  const creationTimes = watched
    .filter((containers) => containers.length > 0)
    .map((containers) => Math.min(...containers.map(({ createdAt }) => Date.parse(createdAt))));
  const isDue = ({ state, startedAt }: ContainerDetails): boolean =>
    state === 'running' && creationTimes.some((createdAt) => Date.parse(startedAt ?? '') < createdAt);
  return containersOf(name).filter(isDue);
}

/** Restarts the replicas of a registered service one at a time, and any other service through compose. */
export async function restartService(
  service: ProjectService,
  due: readonly ContainerDetails[],
  compose: Compose,
  context: ProjectUpContext,
): Promise<void> {
  if (service.registeredNames.length === 0)
    return step(context, `restart ${service.name}`, () => compose.run(['restart', '--no-deps', service.name]));
  for (const { name } of due) {
    await withCleanUp(async (defer) => {
      defer(() => releaseServiceLeases(service, context));
      const restart = await planRestart(name, context, () => Promise.resolve());
      await restart.apply();
    });
  }
}
