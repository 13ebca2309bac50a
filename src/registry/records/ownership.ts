/** Defines the labels that record for which ensemble and root `containers run` has created a container. Pure. */
import { parseContainerName } from '../../cluster/index.js';
import type { ContainerDetails, Labels } from '../../engine/index.js';

/**
 * Label of containers created by `containers run`. Its value is a JSON object with a digest of each setting, which
 * shows which settings differ without revealing their values. The first format has no `version` key, because zkd treats
 * every key as a setting. Only formats from version 2 on have that key.
 */
export const RUN_LABEL = 'zkd.run';

/** The variable that contains the connection string in every app container. */
export const CONNECT_VARIABLE = 'ZOOKEEPER_CONNECT';

export const OWNER_LABEL = {
  /**
   * The ensemble's name. Ensembles are compared by name, because a recreated one has a new id but the same addresses.
   */
  cluster: 'zkd.run.cluster',
  /** The ensemble's id. */
  ensemble: 'zkd.run.ensemble',
  root: 'zkd.run.root',
} as const;

export interface Owner {
  /** The ensemble's name. The name and the id are undefined if it was selected by a connection string. */
  readonly cluster?: string;
  readonly ensembleId?: string;
  readonly root?: string;
}

export function ownerLabels({ cluster, ensembleId, root }: Owner): Labels {
  return {
    ...(cluster !== undefined && { [OWNER_LABEL.cluster]: cluster }),
    ...(ensembleId !== undefined && { [OWNER_LABEL.ensemble]: ensembleId }),
    ...(root !== undefined && { [OWNER_LABEL.root]: root }),
  };
}

/**
 * Returns the name of the ensemble for which a container was created. Earlier releases set no label for it, so the name
 * is then taken from the first host in the connection string.
 */
export function ensembleOf({ labels, env }: Pick<ContainerDetails, 'labels' | 'env'>): string | undefined {
  if (!(RUN_LABEL in labels)) return undefined;
  const [host = ''] = (env[CONNECT_VARIABLE] ?? '').split(':');
  return labels[OWNER_LABEL.cluster] ?? parseContainerName(host)?.cluster;
}

/** Returns whether the labels name an ensemble that is known to differ from `cluster`. */
export function isOfOtherEnsemble(labels: Labels, cluster: string | undefined): boolean {
  const owner = labels[OWNER_LABEL.cluster];
  return cluster !== undefined && owner !== undefined && owner !== cluster;
}
