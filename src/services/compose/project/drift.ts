/** Finds the networks and volumes that differ from the file. Compose would stop every replica to recreate them. */
import { COMPOSE_LABEL, type Engine, type Labels, type NetworkSummary } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { formatList } from '../../../runtime/text/plural.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import type { Compose } from './client.js';
import type { Project, ProjectResource } from './project.js';

export type ResourceDrift = Pick<ProjectResource, 'kind' | 'name'>;

export async function findResourceDrift(project: Project, engine: Engine): Promise<ResourceDrift[]> {
  const labels = { [COMPOSE_LABEL.project]: project.name };
  const [networks, volumes] = await Promise.all([engine.listNetworks({ labels }), engine.listVolumes({ labels })]);
  const checks = (project.resources ?? []).map(async (resource): Promise<ResourceDrift[]> => {
    const { kind, name } = resource;
    const existing = (kind === 'network' ? networks : volumes).find((other) => other.name === name);
    if (existing) return differs(resource, existing.labels) ? [{ kind, name }] : [];
    return kind === 'network' ? findRenamedNetwork(resource, networks, engine) : [];
  });
  return (await Promise.all(checks)).flat();
}

/** Rejects with `refused` if a network or a volume differs from the file. */
export async function rejectResourceDrift(project: Project, engine: Engine, compose: Compose): Promise<void> {
  const drift = await findResourceDrift(project, engine);
  if (drift.length === 0) return;
  const names = formatList(
    drift.map(({ kind, name }) => `the ${kind} "${name}"`),
    'and',
  );
  const volumes = drift.filter(({ kind }) => kind === 'volume').map(({ name }) => name);
  const removal = advice`Then delete the changed volumes with their data: ${cmd`docker volume rm ${volumes}`}`;
  throw new ZkdError('refused', `The file has another definition of ${names}, which cannot be changed while in use`, {
    suggestions: [
      advice`Undo that change in the file, or remove the project's containers and networks: ${compose.suggestZkd('down')}`,
      ...(volumes.length > 0 ? [removal] : []),
    ],
    details: { reason: 'resource-differs', resources: drift },
  });
}

/** Compose accepts a resource without a hash, which an older release has created. */
const differs = ({ hash }: ProjectResource, labels: Labels): boolean => (labels[COMPOSE_LABEL.hash] || hash) !== hash;

/** A network's former name matters only while containers use it, because `down` leaves that network. */
async function findRenamedNetwork(
  { key }: ProjectResource,
  networks: readonly NetworkSummary[],
  engine: Engine,
): Promise<ResourceDrift[]> {
  const former = networks.find(({ labels }) => labels[COMPOSE_LABEL.network] === key);
  if (!former) return [];
  const attachments = await engine.listAttachments(former.id);
  return attachments.length > 0 ? [{ kind: 'network', name: former.name }] : [];
}
