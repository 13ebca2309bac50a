/** Finds the containers and images of a project on the engine. */
import { COMPOSE_LABEL, isOneOff, type ContainerDetails, type Engine } from '../../../engine/index.js';
import type { ObservedProject, Project } from './project.js';

export async function observeProject(project: Project, engine: Engine): Promise<ObservedProject> {
  const [containers, imageIds] = await Promise.all([inspectContainers(project, engine), findImageIds(project, engine)]);
  const numberOf = ({ labels }: ContainerDetails): number => Number(labels[COMPOSE_LABEL.number] ?? 0);
  containers.sort((a, b) => numberOf(a) - numberOf(b));
  return { containers: Map.groupBy(containers, ({ labels }) => labels[COMPOSE_LABEL.service] ?? ''), imageIds };
}

/** An image that compose has built passes the project's label on to any container, but not that of the hash. */
async function inspectContainers({ name }: Project, engine: Engine): Promise<ContainerDetails[]> {
  const listed = await engine.listContainers({ [COMPOSE_LABEL.project]: name, [COMPOSE_LABEL.hash]: true });
  const replicas = listed.filter(({ labels }) => !isOneOff(labels));
  const inspected = await Promise.all(replicas.map(({ id }) => engine.findContainer(id)));
  return inspected.filter((container) => container !== undefined);
}

async function findImageIds({ services }: Project, engine: Engine): Promise<Map<string, string>> {
  const imageIds = new Map<string, string>();
  const lookups = Array.from(
    Map.groupBy(services, ({ image }) => image),
    async ([reference, users]) => {
      const image = await engine.findImage(reference);
      if (image) for (const { name } of users) imageIds.set(name, image.id);
    },
  );
  await Promise.all(lookups);
  return imageIds;
}
