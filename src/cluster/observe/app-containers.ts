/**
 * Recognizes the containers of `containers run`. A label alone is no proof: `docker commit` copies it into an image,
 * and every container of that image inherits it.
 */
import { COMPOSE_LABEL, type ContainerSummary, type Engine, type Labels } from '../../engine/index.js';
import { digest } from '../../runtime/digest.js';
import { parseStoredObject } from '../../runtime/stored-format.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { OWNER_LABEL } from '../model/owner-labels.js';
import { mayBeInProjectOf } from '../model/project.js';

/** The default of `--root`, which suggestions leave out. */
const DEFAULT_ROOT = '/docker';

export const APP_LABEL = {
  run: 'zkd.run',
  /** The container's name without its replica number. Earlier releases did not set it. */
  name: 'zkd.run.name',
  replaces: 'zkd.replaces',
} as const;

/** The label with the settings of a load balancer. */
export const BALANCER_LABEL = 'zkd.balancer';

/** Returns whether zkd has given the container this label, which is one that marks its creator or its ensemble. */
export async function hasOwnLabel(engine: Engine, container: ContainerSummary, key: string): Promise<boolean> {
  const { labels, imageId } = container;
  if (!(key in labels)) return false;
  const imageLabels = (await engine.findImage(imageId))?.labels ?? {};
  const differs = (name: string): boolean => labels[name] !== imageLabels[name];
  if (differs(key)) return true;
  // The image has the same value, but zkd may have set it again, if the container is for the same ensemble.
  const hasOtherEnsemble =
    differs(OWNER_LABEL.ensemble) || digestOf(labels, 'connection') !== digestOf(imageLabels, 'connection');
  if (key !== APP_LABEL.run && hasOtherEnsemble) return false;
  if (Object.values({ ...APP_LABEL, ...OWNER_LABEL }).some(differs)) return true;
  if (differs(COMPOSE_LABEL.project)) return false;
  // Only an inspection shows the original reference after a tag has moved.
  const details = await engine.findContainer(container.id);
  return details !== undefined && matchesLabels(details);
}

/** Returns a setting in a form that every version of the label has. Before version 3, it has only digests. */
function digestOf(labels: Labels, setting: string): unknown {
  const { version = 1, [setting]: stored } = parseStoredObject(labels[APP_LABEL.run] ?? '') ?? {};
  return Number(version) < 3 ? stored : digest(stored ?? null);
}

/** Returns whether a container has the name, image and network that its labels describe. */
export function matchesLabels({ name, image, imageId, networkMode, labels }: ContainerSummary): boolean {
  const isReplacement = name.replace(/\.next$/, '') === labels[APP_LABEL.replaces];
  const hasName = isReplacement || [name, name.replace(/-\d+$/, '')].includes(labels[APP_LABEL.name] ?? name);
  // A rollout uses the image's id if its tag has moved.
  const hasImage = digest(image) === digestOf(labels, 'IMAGE') || (isReplacement && image === imageId);
  return hasName && hasImage && digest(networkMode) === digestOf(labels, '--network');
}

/** Returns the containers for which {@link hasOwnLabel} is true. */
export async function selectWithOwnLabel<Container extends ContainerSummary>(
  engine: Engine,
  containers: readonly Container[],
  key: string,
): Promise<Container[]> {
  const isOwn = await Promise.all(containers.map((container) => hasOwnLabel(engine, container, key)));
  return containers.filter((_, index) => isOwn[index]);
}

/** Returns false if the labels rule out that a container is a replica or a balancer of this ensemble. */
export const mayBeServiceOf = ({ labels }: ContainerSummary, cluster: string): boolean =>
  BALANCER_LABEL in labels ||
  mayBeInProjectOf(labels, cluster) ||
  (APP_LABEL.run in labels && (labels[OWNER_LABEL.cluster] ?? cluster) === cluster);

/** Suggests `containers rm` for each service that `containers run` has created for a managed ensemble. */
export async function suggestServiceRemovals(
  engine: Engine,
  containers: readonly ContainerSummary[],
  { selectedRoot = DEFAULT_ROOT }: { readonly selectedRoot?: string },
): Promise<Suggestion[]> {
  const created = await selectWithOwnLabel(engine, containers, APP_LABEL.run);
  const suggestions = new Map<string, Suggestion>();
  for (const { labels } of created) {
    const { 'zkd.service': service, [OWNER_LABEL.cluster]: cluster, [OWNER_LABEL.root]: root = DEFAULT_ROOT } = labels;
    if (service === undefined || cluster === undefined) continue;
    const rootFlag = root === DEFAULT_ROOT && root === selectedRoot ? [] : ['--root', root];
    const command = cmd`zkd containers rm ${service} --cluster ${cluster} ${rootFlag}`;
    suggestions.set(String(command), advice`To remove the service: ${command}`);
  }
  return [...suggestions.values()];
}
