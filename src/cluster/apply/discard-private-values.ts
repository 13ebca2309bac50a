/** Discards the secret values that a change of settings has replaced or removed. */
import { ignoreError } from '../../runtime/ignore-error.js';
import { listReferences } from '../model/private-values.js';
import { readRecord, type EnsembleRecord } from '../model/record.js';
import type { ApplyContext, SharedState } from './apply-context.js';

const listIds = (records: readonly (EnsembleRecord | undefined)[]): string[] =>
  records.flatMap((record) => listReferences(record?.settings ?? {}).map(({ id }) => id));

/** Discards the values that neither the record nor a container refers to after a plan has been applied. */
export async function discardPrivateValues(
  { plan, observed, placement }: ApplyContext,
  { containers }: SharedState,
): Promise<void> {
  const replaced = plan.operations.flatMap((operation) =>
    operation.kind === 'roll-member' || operation.kind === 'replace-member' ? [operation.member.id] : [],
  );
  const members = [...observed.members.values()].map(({ id, container }) => ({
    id,
    own: readRecord(container.labels),
  }));
  const kept = members.filter(({ id }) => !replaced.includes(id));
  const inUse = listIds([plan.record, ...kept.map(({ own }) => own)]);
  const earlier = new Set(listIds([observed.record, ...members.map(({ own }) => own)]));
  const obsolete = [...earlier].filter((id) => !inUse.includes(id));
  if (obsolete.length === 0) return;
  await placement
    .discardPrivateValues(plan.record, obsolete, [...containers.values()])
    .catch(ignoreError('An unused value stays as private as it was'));
}
