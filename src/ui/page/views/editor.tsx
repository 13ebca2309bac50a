/** The form that creates or edits a znode. It stays open whatever happens to the znode or to the connection. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Alert, Badge, Button } from '../components.js';
import { CodeField } from '../editor/code-field.js';
import { describeConflict, isSameVersion, labelWrite, ReviewStep, type Review } from '../editor/review.js';
import { useDraft, useWrite, type Draft, type EditorProps } from '../editor/use-draft.js';
import { useConnection } from '../live.js';
import { ConfirmName, useMissingConfirmation } from './confirm-name.js';

/** Returns why the server cannot take a write. It may have been restarted with other flags since the form opened. */
function useServerObstacle(): string | undefined {
  const { greeting } = useConnection();
  const [initial] = useState(greeting);
  if (greeting?.target !== initial?.target || greeting?.name !== initial?.name)
    return `zkd now serves another ZooKeeper. Start it again for "${initial?.name}".`;
  return greeting?.mayWrite ? undefined : 'The web UI is now read-only. Start "zkd ui" again with --write.';
}

function findDraftObstacle({ editor, hasChanges }: Draft, { read, current }: EditorProps): string | undefined {
  if (!editor) return 'The editor has not been loaded';
  if (!read) return undefined;
  if (current?.content === null && !isSameVersion(read, current))
    return 'The new data is hidden, so it cannot be compared with yours. Start "zkd ui" with --show-secrets.';
  return hasChanges || !current ? undefined : 'You have not changed the text';
}

function labelSubmit(review: Review | undefined, { read }: EditorProps): string {
  if (review) return labelWrite(review, read);
  return read ? 'Review changes' : 'Create';
}

interface FieldsProps extends EditorProps {
  readonly draft: Draft;
  readonly isShown: boolean;
  /** Whether a write is in flight. Text that is entered meanwhile would be lost when the form closes. */
  readonly isBusy: boolean;
}

function Fields({ draft, read, current, isShown, isBusy }: FieldsProps) {
  const nameInput = useRef<HTMLInputElement>(null);
  const conflict = isShown ? describeConflict(read, current) : undefined;
  useLayoutEffect(() => nameInput.current?.focus(), [isShown]);
  useLayoutEffect(() => {
    if (read && isShown) draft.editor?.focus();
  }, [draft.editor, isShown]);
  // The fields are only hidden during the review, so that the cursor and the undo history survive it.
  return (
    <div class="editor-fields" hidden={!isShown} inert={isBusy}>
      {conflict !== undefined && (
        <p class="notice warn" role="alert">
          {conflict} Your text is kept.
        </p>
      )}
      {!read && (
        <label class="editor-name">
          Name
          <input
            ref={nameInput}
            required
            value={draft.name}
            onInput={({ currentTarget }) => draft.setName(currentTarget.value)}
          />
        </label>
      )}
      <CodeField
        text={draft.text}
        language={draft.language}
        editor={draft.editor}
        onChange={draft.setText}
        onLanguage={draft.setLanguage}
        onLoad={draft.setEditor}
      />
    </div>
  );
}

export function Editor(props: EditorProps) {
  const { read, encoding, onClose } = props;
  const draft = useDraft(props);
  const { review, closeReview, problem, confirmation, setConfirmation, isBusy, submit } = useWrite(draft, props);
  const serverObstacle = useServerObstacle();
  const missingConfirmation = useMissingConfirmation(confirmation);
  const isLastStep = review !== undefined || !read;
  const writeObstacle = isLastStep ? (serverObstacle ?? missingConfirmation) : undefined;
  const obstacle = isBusy ? 'The write is in progress' : (findDraftObstacle(draft, props) ?? writeObstacle);
  const isRisky = review && (review.syntaxError !== undefined || !isSameVersion(read, review.replaced));
  const cancel = (): void => {
    if (draft.confirmDiscard()) onClose();
  };
  const onKeyDown = ({ key, defaultPrevented, isComposing }: KeyboardEvent): void => {
    if (key !== 'Escape' || defaultPrevented || isComposing) return;
    if (review) closeReview();
    else cancel();
  };
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    if (obstacle === undefined) submit();
  };
  return (
    <form class="editor" onSubmit={onSubmit} onKeyDown={onKeyDown}>
      {problem && <Alert message={problem.message} suggestions={problem.suggestions} />}
      <Fields {...props} draft={draft} isShown={!review} isBusy={isBusy} />
      {review && <ReviewStep review={review} read={read} encoding={encoding} />}
      {isLastStep && <ConfirmName value={confirmation} onInput={setConfirmation} />}
      <div class="editor-tools">
        <Button type="submit" class={isRisky ? 'danger' : 'primary'} disabledReason={obstacle}>
          {labelSubmit(review, props)}
        </Button>
        {review && <Button onClick={closeReview}>Keep editing</Button>}
        <Button onClick={cancel}>Cancel</Button>
        {encoding !== 'UTF-8' && <Badge>{encoding}</Badge>}
        {read?.content?.isCompressed && <Badge>compressed</Badge>}
      </div>
    </form>
  );
}
