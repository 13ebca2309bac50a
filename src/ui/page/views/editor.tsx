/** The form that creates, edits or removes a znode. An edit or a removal requires the version that was read. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { joinPath, parentPath } from '../../../zookeeper/paths.js';
import type { DataOf, Problem, WriteRequest } from '../../protocol.js';
import { goTo } from '../address.js';
import { post } from '../live.js';
import { Alert } from '../components.js';

export type ZnodeData = NonNullable<DataOf<'node'>>;

export interface Change {
  readonly kind: 'create' | 'set' | 'remove';
  readonly read: ZnodeData;
}

/** Whether the data can be edited as text. A text area normalizes line endings, so mixed ones would be lost. */
export function isEditable({ content }: ZnodeData): boolean {
  const text = content?.text;
  if (typeof text !== 'string' || /\0|\r(?!\n)/.test(text)) return false;
  const lineEndings = new Set(text.match(/\r?\n/g));
  return lineEndings.size < 2;
}

const SUBMIT_LABELS = { create: 'Create', set: 'Save', remove: 'Remove permanently' };
const CONFLICT_MESSAGE = 'Nothing was written: another client has changed this znode since you started editing.';

interface TextAreasProps {
  readonly text: string;
  readonly onInput: (text: string) => void;
  /** The version that another client wrote meanwhile, which is shown next to the user's text. */
  readonly conflicting: ZnodeData | null;
}

const TextAreas = ({ text, onInput, conflicting }: TextAreasProps) => (
  <div class="texts">
    <label>
      Your text
      <textarea spellcheck={false} value={text} onInput={({ currentTarget }) => onInput(currentTarget.value)} />
    </label>
    {conflicting && (
      <label>
        Current data (version {conflicting.stat.version})
        <textarea readOnly value={conflicting.content?.text ?? '(not shown)'} />
      </label>
    )}
  </div>
);

interface EditorProps extends Change {
  readonly path: string;
  /** The znode as it is now, or null if it was deleted. */
  readonly current: ZnodeData | null;
  readonly onClose: () => void;
}

/** Holds the state of the form, and sends its write request. */
function useWriteForm({ kind, read, path, current, onClose }: EditorProps) {
  const originalText = kind === 'create' ? '' : (read.content?.text ?? '');
  const [text, setText] = useState(originalText);
  const [name, setName] = useState('');
  const [problem, setProblem] = useState<Problem>();
  const [isBusy, setBusy] = useState(false);
  const hasConflict = kind === 'set' && problem?.code === 'conflict' && current?.stat.mzxid !== read.stat.mzxid;
  const conflicting = hasConflict ? current : null;
  const submit = async (): Promise<void> => {
    const { version, czxid } = (conflicting ?? read).stat;
    const write: WriteRequest = {
      path: kind === 'create' ? joinPath(path, name) : path,
      text: originalText.includes('\r\n') ? text.replace(/\r?\n/g, '\r\n') : text,
      version,
      czxid,
    };
    setBusy(true);
    const response = await post(kind, write);
    setBusy(false);
    if (!(response instanceof Response)) {
      setProblem(response);
      return;
    }
    onClose();
    goTo('znodes', { path: kind === 'remove' ? (parentPath(path) ?? '/') : write.path });
  };
  return { text, setText, name, setName, problem, isBusy, conflicting, submit };
}

export function Editor(props: EditorProps) {
  const { kind, read, onClose } = props;
  const { text, setText, name, setName, problem, isBusy, conflicting, submit } = useWriteForm(props);
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => form.current?.querySelector<HTMLElement>('input, textarea, [type=button]')?.focus(), []);
  return (
    <form
      ref={form}
      class="editor"
      onSubmit={(event) => {
        event.preventDefault();
        void submit();
      }}
    >
      {problem && <Alert message={conflicting ? CONFLICT_MESSAGE : problem.message} suggestions={[]} />}
      {kind === 'create' && (
        <label>
          Name
          <input required value={name} onInput={({ currentTarget }) => setName(currentTarget.value)} />
        </label>
      )}
      {kind === 'remove' ? (
        <p>Remove this znode (version {read.stat.version})?</p>
      ) : (
        <TextAreas text={text} onInput={setText} conflicting={conflicting} />
      )}
      <p>
        <button class={kind === 'remove' || conflicting ? 'danger' : 'primary'} disabled={isBusy}>
          {conflicting ? `Replace version ${conflicting.stat.version}` : SUBMIT_LABELS[kind]}
        </button>{' '}
        <button type="button" onClick={onClose}>
          Cancel
        </button>
      </p>
    </form>
  );
}
