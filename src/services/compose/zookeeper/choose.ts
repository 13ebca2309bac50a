/** Decides which ZooKeeper a project uses. */
import { projectEnsembleName } from '../../../cluster/index.js';
import type { Engine } from '../../../engine/index.js';
import type { Compose, Project } from '../project/index.js';
import { findServerServices } from './recognize-services.js';

export type ProjectZooKeeper =
  | { readonly kind: 'managed'; readonly cluster: string }
  | { readonly kind: 'service'; readonly services: string[] }
  | { readonly kind: 'external' };

export async function findProjectZooKeeper(
  project: Project,
  compose: Compose,
  engine: Engine,
): Promise<ProjectZooKeeper> {
  if (project.cluster) return { kind: 'managed', cluster: projectEnsembleName(project.name) };
  const services = await findServerServices(project, compose, engine);
  return services.length > 0 ? { kind: 'service', services } : { kind: 'external' };
}
