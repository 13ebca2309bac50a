/** Describes the plan of a move. */
import type { MovePreview, StepwiseReason } from '../../../znodes/index.js';
import { formatNodeCount } from '../../terminal/node-progress.js';

const REASONS: Readonly<Record<StepwiseReason, string>> = {
  'too-large': 'the tree is too large for one transaction',
  acl: 'an ACL in the tree forbids creating children',
  counters: 'sequence counters have to be raised',
  copy: 'the target already exists as an identical copy',
  unfinished: 'it continues an unfinished move',
};

export const MOVE_LIMITS =
  'The znodes get new times and versions, container and TTL znodes become persistent, and watches stay at the old paths.';

export function describeMoveSteps({ from, to, nodes, reason, parents, quotas }: MovePreview): string[] {
  const parentSteps = parents.map((path) => `create the parent ${path}`);
  const quotaSteps = (quotas ?? []).map((path) => `move the quota of ${path}`);
  const count = formatNodeCount(nodes);
  if (reason === null) return [...parentSteps, `move ${from} to ${to} in one transaction (${count})`, ...quotaSteps];
  return [...parentSteps, `copy ${from} to ${to} (${count})`, 'verify the copy', `remove ${from}`, ...quotaSteps];
}

export function describeAtomicity({ reason }: MovePreview): string {
  return reason === null ? 'atomic' : `not atomic, because ${REASONS[reason]}`;
}

export function describeUnfinishedMove(from: string, to: string): string {
  const state = `"${from}" and "${to}" may each have only a part of the tree`;
  return `The move is unfinished: ${state}. Run the same command again to finish it`;
}
