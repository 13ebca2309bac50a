/** Shortens the operations of a plan for the progress summary. Pure. */
import type { StepSummary } from '../../runtime/step-observer.js';
import { formatMemberIds } from '../model/members.js';
import type { Operation } from '../plan/operations.js';
import type { ApplyRequest } from './apply-context.js';

/** Summarizes an operation. The members of a new or restored ensemble form one group; otherwise each gets a line. */
export function summarizeOperation(
  operation: Operation,
  { plan, observed }: Pick<ApplyRequest, 'plan' | 'observed'>,
): StepSummary {
  const isNew = observed.record === undefined || Boolean(observed.restore);
  const members = formatMemberIds(plan.members.map(({ id }) => id));
  switch (operation.kind) {
    case 'create-member': {
      const title = `create member ${operation.member.id}`;
      if (isNew) return { title, group: `create ${members}` };
      // The full text is kept if volumes are removed, because it names them.
      return operation.discards ? {} : { title: `${title} (${operation.cause})` };
    }
    case 'configure-member':
      return isNew ? { group: `create ${members}` } : {};
    case 'start-member': {
      const title = `start member ${operation.member.id}`;
      return isNew ? { title, group: `start ${members}` } : { title: `${title} (${operation.cause})` };
    }
    case 'replace-member':
      return { title: `replace member ${operation.member.id} (${operation.cause})` };
    case 'join-member':
      return { title: `sync member ${operation.member.id} with the leader` };
    default:
      return {};
  }
}
