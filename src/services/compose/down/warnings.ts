/** Describes the data that `down` leaves out of reach, and what it does not remove. */
import type { ActionContext } from '../../../action-context.js';
import { findEnsembleOwner, projectEnsembleName } from '../../../cluster/index.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { Compose, Project, ServiceMount } from '../project/index.js';
import { listAnonymousData, type Inventory } from './inventory.js';

/** New volumes would be empty, so the advice is to mount those that have the data. */
export function describeAnonymousData({ servers }: Inventory, mounted: readonly ServiceMount[]): string[] {
  return servers.flatMap((server) => {
    const isInFile = (path: string): boolean => mounted.some(({ source }) => source === server.volumes[path]);
    const paths = listAnonymousData(server).filter((path) => !isInFile(path));
    if (paths.length === 0) return [];
    const mounts = paths.map((path) => `${server.volumes[path]} at ${path}`).join(' and ');
    return `${server.name} has ${paths.join(' and ')} on anonymous volumes, so the next "up" starts without their data. To keep it, declare these volumes in the file with "external: true", and mount them before that: ${mounts}`;
  });
}

/** Returns a warning if the project has an ensemble, although its file no longer describes one. */
export async function describeFormerEnsemble(project: Project, { engine }: ActionContext): Promise<Suggestion[]> {
  if (project.cluster) return [];
  const cluster = projectEnsembleName(project.name);
  const owner = await findEnsembleOwner(engine, cluster);
  if (owner?.project !== project.name) return [];
  const removal = cmd`zkd cluster down ${cluster}`;
  return [advice`Ensemble "${cluster}" stays, because the file has no x-zkd.cluster. To remove it: ${removal}`];
}

export function describeLeftovers({ orphans, networks }: Inventory, compose: Compose): Suggestion[] {
  const names = orphans.map(({ name }) => name).join(', ');
  const removal = compose.suggest(['down', '--remove-orphans']);
  const ofOrphans = advice`These containers stay, because their services have left the file: ${names}. To remove them: ${removal}`;
  const ofNetworks = networks.map(
    (name) => advice`Network ${name} stays. To see what uses it: ${cmd`docker ps --all --filter network=${name}`}`,
  );
  return [...(orphans.length > 0 ? [ofOrphans] : []), ...ofNetworks];
}
