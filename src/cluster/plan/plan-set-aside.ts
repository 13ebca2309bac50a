/** Plans where the files of a member go when its data is set aside. Pure. */
import { createHash } from 'node:crypto';
import { containerName, DATA_KINDS, volumeTarget } from '../model/names.js';
import { volumeKey, type ObservedEnsemble } from '../observe/observe.js';

export interface SetAsidePlan {
  readonly id: number;
  readonly mounts: readonly { readonly volume: string; readonly target: string }[];
  /** The volume for the files. */
  readonly to: string;
  /** The member's swarm host. On a swarm the files stay in their volumes, which zkd then tracks under new names. */
  readonly host: string | undefined;
}

/**
 * Plans where the member's files go, or returns undefined if it has neither a data nor a log volume. The name of the
 * target volume stays the same for as long as the member's volume exists. If the member keeps that volume, `version`
 * must identify its current files, so that a later copy does not overwrite this one. Pure.
 */
export function planSetAside(
  { name, record, members, volumes }: ObservedEnsemble,
  id: number,
  version = '',
): SetAsidePlan | undefined {
  const mounts = DATA_KINDS.flatMap((kind) => {
    const target = volumeTarget(kind);
    const volume = members.get(id)?.container.volumes[target] ?? volumes.get(volumeKey(id, kind))?.name;
    return volume === undefined ? [] : [{ volume, target }];
  });
  const [first] = mounts;
  if (!first) return undefined;
  const createdAt = [...volumes.values()].find((volume) => volume.name === first.volume)?.createdAt;
  const hash = createHash('sha256').update(`${first.volume} ${createdAt}${version}`);
  return {
    id,
    mounts,
    host: record?.hosts?.[id]?.name,
    to: `${containerName(name, id)}-old-${hash.digest('hex').slice(0, 8)}`,
  };
}

export const formatSetAside = ({ id, to, host }: SetAsidePlan): string =>
  host === undefined
    ? `move the files of member ${id} to volume ${to}`
    : `give member ${id} new volumes; its old ones stay on ${host}`;

export const formatCopy = ({ id, to }: SetAsidePlan): string => `copy the files of member ${id} to volume ${to}`;
