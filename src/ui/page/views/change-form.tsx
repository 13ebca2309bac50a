/** The fields of the changes that need input before their preview. */
import type { ChangeRequest } from '../../changes/plan.js';

interface ChangeFormProps {
  readonly request: ChangeRequest;
  readonly onInput: (request: ChangeRequest) => void;
}

export const hasForm = (request: ChangeRequest): boolean => 'to' in request || 'acl' in request;

export function ChangeForm({ request, onInput }: ChangeFormProps) {
  if ('to' in request)
    return (
      <label>
        New path
        <input
          class="mono"
          required
          spellcheck={false}
          value={request.to}
          onInput={({ currentTarget }) => onInput({ ...request, to: currentTarget.value })}
        />
      </label>
    );
  if (request.kind !== 'acl') return null;
  return (
    <>
      <label>
        Entries, one per line
        <textarea
          required
          rows={5}
          spellcheck={false}
          value={request.acl}
          onInput={({ currentTarget }) => onInput({ ...request, acl: currentTarget.value })}
        />
      </label>
      <p class="faint">
        An entry is <code>scheme:id:permissions</code>, such as <code>world:anyone:r</code>. The permissions are{' '}
        <b>c</b>reate, <b>d</b>elete, <b>r</b>ead, <b>w</b>rite and <b>a</b>dmin. <code>auth::cdrwa</code> stands for
        you. An entry with <code>…</code> keeps its hidden hash.
      </p>
      <label class="option">
        <input
          type="checkbox"
          checked={request.recursive}
          onInput={({ currentTarget }) => onInput({ ...request, recursive: currentTarget.checked })}
        />
        Also replace the ACLs of all znodes below it
      </label>
    </>
  );
}
