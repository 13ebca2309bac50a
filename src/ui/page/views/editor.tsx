/** Creates, edits or removes a znode, against the version that was read. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { joinPath, parentPath } from '../../../zookeeper/paths.js';
import type { DataOf, Problem, Write } from '../../protocol.js';
import { goTo } from '../address.js';
import { post } from '../live.js';
import { Alert } from '../parts.js';

export type Read = NonNullable<DataOf<'node'>>;

export interface Change {
  readonly kind: 'create' | 'set' | 'remove';
  readonly read: Read;
}

/** A text field makes all line ends the same, so mixed ones would be lost. */
export const isEditable = ({ content }: Read): boolean =>
  typeof content?.text === 'string' &&
  !/\0|\r(?!\n)/.test(content.text) &&
  new Set(content.text.match(/\r?\n/g)).size < 2;

const VERBS = { create: 'Create', set: 'Save', remove: 'Remove for good' };

export function Editor({
  kind,
  read,
  path,
  now,
  onEnd,
}: Change & { readonly path: string; readonly now: Read | null; readonly onEnd: () => void }) {
  const before = kind === 'create' ? '' : (read.content?.text ?? '');
  const [text, setText] = useState(before);
  const [name, setName] = useState('');
  const [problem, setProblem] = useState<Problem>();
  const [isBusy, setBusy] = useState(false);
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => form.current?.querySelector<HTMLElement>('input, textarea, [type=button]')?.focus(), []);
  const other = kind === 'set' && problem?.code === 'conflict' && now?.stat.mzxid !== read.stat.mzxid ? now : null;
  const submit = async (): Promise<void> => {
    const { version, czxid } = (other ?? read).stat;
    const write: Write = {
      path: kind === 'create' ? joinPath(path, name) : path,
      text: before.includes('\r\n') ? text.replace(/\r?\n/g, '\r\n') : text,
      version,
      czxid,
    };
    setBusy(true);
    const answer = await post(kind, write);
    setBusy(false);
    if (!(answer instanceof Response)) {
      setProblem(answer);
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
            other ? 'Nothing was written: another client has changed this znode since you began.' : problem.message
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
          {other && (
            <label>
              Stored now, version {other.stat.version}
              <textarea readOnly value={other.content?.text ?? '(not shown)'} />
            </label>
          )}
        </div>
      )}
      <p>
        <button class={kind === 'remove' || other ? 'danger' : 'primary'} disabled={isBusy}>
          {other ? `Replace version ${other.stat.version}` : VERBS[kind]}
        </button>{' '}
        <button type="button" onClick={onEnd}>
          Cancel
        </button>
      </p>
    </form>
  );
}
