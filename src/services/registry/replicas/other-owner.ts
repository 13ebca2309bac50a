/** Every ensemble uses the same default names, so only an id selects another ensemble's container for a change. */
import type { ContainerSummary } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { MIN_ID_LENGTH } from './find-replicas.js';

export const adviseOnId = ({ id }: ContainerSummary): string =>
  `To select that container, use its id: ${id.slice(0, MIN_ID_LENGTH)}`;

export const otherOwnerError = (container: ContainerSummary, owner: string): ZkdError =>
  new ZkdError('not-found', `${container.name} belongs to ${owner}`, {
    suggestions: [adviseOnId(container)],
    details: { container: container.name },
  });
