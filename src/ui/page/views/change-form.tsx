/** The fields of the changes that need input before their preview. */
import { MIB } from '../../../runtime/bytes.js';
import type { ChangeRequest } from '../../changes/plan.js';
import { MAX_FILE_BYTES } from '../../files.js';
import { FileField } from './file-field.js';

interface ChangeFormProps {
  readonly request: ChangeRequest;
  readonly onInput: (request: ChangeRequest) => void;
}

interface PathFieldProps {
  readonly label: string;
  readonly value: string;
  readonly onInput: (path: string) => void;
}

export const hasForm = (request: ChangeRequest): boolean => 'to' in request || 'acl' in request || 'file' in request;

const PathField = ({ label, value, onInput }: PathFieldProps) => (
  <label>
    {label}
    <input
      class="mono"
      required
      spellcheck={false}
      value={value}
      onInput={({ currentTarget }) => onInput(currentTarget.value)}
    />
  </label>
);

export function ChangeForm({ request, onInput }: ChangeFormProps) {
  if ('to' in request)
    return <PathField label="New path" value={request.to} onInput={(to) => onInput({ ...request, to })} />;
  if ('file' in request)
    return (
      <>
        <FileField file={request.file} onInput={(file) => onInput({ ...request, file })} />
        {request.kind === 'import' && (
          <>
            <PathField label="Path" value={request.path} onInput={(path) => onInput({ ...request, path })} />
            <p class="faint">
              The root of the exported tree gets this path. Only missing znodes are created. The file is an export,
              plain or gzipped, with at most {MAX_FILE_BYTES / MIB} MB after unpacking.
            </p>
          </>
        )}
      </>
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
