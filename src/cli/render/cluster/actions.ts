/** Formats the actions on ensemble members for people. */
import { parseVolumeName, type ActionResult, type DownResult, type RemovalResult } from '../../../cluster/index.js';
import { formatCount, pluralize } from '../../../runtime/text/plural.js';
import type { Style } from '../../terminal/style.js';

/**
 * Formats one line, such as `zk: stopped zkd-zk-1, zkd-zk-2`. If nothing changed, the line uses `verb`, as in `zk:
 * nothing to stop`.
 */
export function renderActions({ cluster, members }: ActionResult, verb: string, style: Style): string {
  const changed = members.filter(({ action }) => action !== 'unchanged');
  const containers = changed.map(({ container }) => container).join(', ');
  const outcome = changed[0] ? `${changed[0].action} ${containers}` : `nothing to ${verb}`;
  return `${style.strong(cluster)}: ${outcome}`;
}

/** Returns the end of the last line if the removal of a whole ensemble has destroyed its data. */
export function mentionDeletedData(result: RemovalResult, removesVolumes: boolean): string {
  return hasDeletedData(result, removesVolumes) ? '; the data was deleted' : '';
}

/** Like {@link mentionDeletedData}, for the removal of some members. The others still have their copies. */
export function mentionDeletedCopies(result: RemovalResult, removesVolumes: boolean): string {
  if (!hasDeletedData(result, removesVolumes)) return '';
  const containerIds = result.members.map(({ id }) => id);
  const volumeIds = result.volumes.flatMap((volume) => parseVolumeName(result.cluster, volume)?.id ?? []);
  const ids = [...new Set([...containerIds, ...volumeIds])].toSorted((a, b) => a - b);
  return `; the data of ${pluralize(ids.length, 'member')} ${ids.join(', ')} was deleted`;
}

function hasDeletedData({ members, volumes, kept, dryRun }: RemovalResult, removesVolumes: boolean): boolean {
  if (dryRun) return false;
  // An ephemeral ensemble keeps no volumes.
  return (removesVolumes && volumes.length > 0) || (members.length > 0 && kept.length === 0);
}

/** Formats what `down --services` has done to the services. A dry run also names their anonymous volumes. */
export function renderRemovedServices({ services, dryRun }: DownResult): string[] {
  if (!services) return [];
  const { containers, keptVolumes, removedVolumes = [] } = services;
  const outcome = dryRun ? 'would be removed' : 'removed';
  const lines = [
    ...containers.map((name) => `${name}: ${outcome}`),
    ...keptVolumes.map((volume) => `volume ${volume}: kept`),
  ];
  if (dryRun) return [...lines, ...removedVolumes.map((volume) => `volume ${volume}: ${outcome}`)];
  if (removedVolumes.length === 0) return lines;
  return [...lines, `services: deleted the data in ${formatCount(removedVolumes.length, 'anonymous volume')}`];
}

export function renderRemoval({ cluster, changed, members, volumes, dryRun }: RemovalResult): string {
  if (!changed) return `${cluster}: nothing to remove`;
  const names = [...members.map(({ container }) => container), ...volumes];
  return `${cluster}: ${dryRun ? 'would remove' : 'removed'} ${names.join(', ') || 'its network'}`;
}
