/** Formats the changes of lost transaction logs that a restore does not repeat. */
import { formatList } from '../../../runtime/text/plural.js';
import type { KeptNode, Omissions } from '../../../znodes/index.js';
import type { UndoWarning } from './undo-plan.js';

const FIELD_NAMES = { data: 'data', acl: 'ACL', kind: 'kind' } as const;

function describeKept({ path, reason, fields }: KeptNode): string {
  const reasons = {
    changed: `keeps its current ${formatList(fields.map((field) => FIELD_NAMES[field]))}`,
    deleted: 'stays deleted',
    'no-parent': 'is not created, because its parent was deleted or is ephemeral',
    unreadable: 'cannot be read with your credentials',
  };
  return `  ${path} ${reasons[reason]}`;
}

export function warnAboutOmissions({ kept, lostDeletes }: Omissions): UndoWarning[] {
  const warnings = [
    { text: 'The lost writes to these znodes are not restored:', details: kept.map(describeKept) },
    {
      text: 'The logs have deleted these znodes, but the restore deletes nothing:',
      details: lostDeletes.map((path) => `  ${path}`),
    },
  ];
  return warnings.filter(({ details }) => details.length > 0);
}
