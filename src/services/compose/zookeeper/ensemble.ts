/** Describes and finds the managed ensemble of `x-zkd.cluster`. */
import {
  findEnsembleOwner,
  projectEnsembleName,
  UP_WITH_STORED_SETTINGS,
  type EnsembleOwner,
  type SpecFile,
  type UpRequest,
} from '../../../cluster/index.js';
import type { Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import type { Project } from '../project/index.js';

/** The host name at which the project's containers reach the ensemble. */
export const ALIAS = 'zookeeper';

/** Returns undefined if the ensemble does not exist. Rejects with `conflict` if its labels do not name the project. */
export async function findOwnEnsemble({ name }: Project, engine: Engine): Promise<EnsembleOwner | undefined> {
  const cluster = projectEnsembleName(name);
  const owner = await findEnsembleOwner(engine, cluster);
  if (!owner || owner.project === name) return owner;
  throw new ZkdError('conflict', `Ensemble "${cluster}" exists, and does not belong to compose project "${name}"`, {
    suggestions: [
      'Give the project another name, with -p or with "name" in its file',
      advice`To see the ensemble: ${cmd`zkd cluster status ${cluster}`}`,
    ],
    details: { cluster },
  });
}

/** Throws `usage` for a setting that the project decides. */
export function buildEnsembleRequest(
  project: Project,
  options: Pick<UpRequest, 'timeoutMs' | 'dryRun' | 'yes' | 'pull'>,
): UpRequest {
  const name = projectEnsembleName(project.name);
  const spec = project.cluster ?? { settings: {} };
  const key = findReservedKey(spec, name, project.defaultNetwork);
  if (key !== undefined) {
    const reason = `the ensemble is named "${name}" after the project, and runs on its default network`;
    throw new ZkdError('usage', `x-zkd.cluster cannot set "${key}", because ${reason}`);
  }
  const alias = [...new Set([ALIAS, ...(spec.settings.alias ?? [])])].sort();
  return {
    ...UP_WITH_STORED_SETTINGS,
    ...options,
    name,
    explicitSettings: { ...spec.settings, network: project.defaultNetwork, alias },
    project: { name: project.name, folder: project.folder },
  };
}

function findReservedKey({ name, settings }: SpecFile, cluster: string, network: string): string | undefined {
  if ((name ?? cluster) !== cluster) return 'name';
  if ((settings.network ?? network) !== network) return 'network';
  return (['subnet', 'swarm'] as const).find((key) => settings[key]);
}
