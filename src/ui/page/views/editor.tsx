/** Creates, edits or removes a znode, against the version that was read. */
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

/** A text field makes all line ends the same, so mixed ones would be lost. */
export const isEditable = ({ content }: ZnodeData): boolean =>
  typeof content?.text === 'string' &&
  !/\0|\r(?!\n)/.test(content.text) &&
  new Set(content.text.match(/\r?\n/g)).size < 2;

const SUBMIT_LABELS = { create: 'Create', set: 'Save', remove: 'Remove for good' };

export function Editor({
  kind,
  read,
  path,
  now,
  onEnd,
}: Change & { readonly path: string; readonly now: ZnodeData | null; readonly onEnd: () => void }) {
  const originalText = kind === 'create' ? '' : (read.content?.text ?? '');
  const [text, setText] = useState(originalText);
  const [name, setName] = useState('');
  const [problem, setProblem] = useState<Problem>();
  const [isBusy, setBusy] = useState(false);
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => form.current?.querySelector<HTMLElement>('input, textarea, [type=button]')?.focus(), []);
  const conflicting =
    kind === 'set' && problem?.code === 'conflict' && now?.stat.mzxid !== read.stat.mzxid ? now : null;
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
    onEnd();
    goTo('znodes', { path: kind === 'remove' ? (parentPath(path) ?? '/') : write.path });
  };
  return (
    <form
      ref={form}
      class="editor"
      onSubmit={(event) => {
        event.preventDefault();
        void submit();
      }}
    >
      {problem && (
        <Alert
          message={
            conflicting
              ? 'Nothing was written: another client has changed this znode since you began.'
              : problem.message
          }
          suggestions={[]}
        />
      )}
      {kind === 'create' && (
        <label>
          Name
          <input required value={name} onInput={({ currentTarget }) => setName(currentTarget.value)} />
        </label>
      )}
      {kind === 'remove' ? (
        <p>Remove this znode, as it was in version {read.stat.version}?</p>
      ) : (
        <div class="texts">
          <label>
            Your text
            <textarea spellcheck={false} value={text} onInput={({ currentTarget }) => setText(currentTarget.value)} />
          </label>
          {conflicting && (
            <label>
              Stored now, version {conflicting.stat.version}
              <textarea readOnly value={conflicting.content?.text ?? '(not shown)'} />
            </label>
          )}
        </div>
      )}
      <p>
        <button class={kind === 'remove' || conflicting ? 'danger' : 'primary'} disabled={isBusy}>
          {conflicting ? `Replace version ${conflicting.stat.version}` : SUBMIT_LABELS[kind]}
        </button>{' '}
        <button type="button" onClick={onEnd}>
          Cancel
        </button>
      </p>
    </form>
  );
}
