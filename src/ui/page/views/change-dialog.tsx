/** The dialog that previews and applies a change. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { escapeLine } from '../../../runtime/text/encode-text.js';
import type { ChangeRequest } from '../../changes/plan.js';
import { goTo } from '../address.js';
import { Alert, Button } from '../components.js';
import { openDialog } from '../open-dialog.js';
import { useUnsavedChanges } from '../unsaved.js';
import { ChangeForm, hasForm } from './change-form.js';
import { ChangeOutcome, ChangePreview } from './change-preview.js';
import { ConfirmName, useMissingConfirmation } from './confirm-name.js';
import { useChange, type ChangeState } from './use-change.js';

const LABELS: Readonly<Record<ChangeRequest['kind'], { readonly title: string; readonly submit: string }>> = {
  delete: { title: 'Delete', submit: 'Delete' },
  copy: { title: 'Copy', submit: 'Copy' },
  move: { title: 'Move', submit: 'Move' },
  acl: { title: 'Edit the ACL of', submit: 'Replace' },
  revert: { title: 'Restore an earlier version of', submit: 'Restore' },
  restore: { title: 'Restore the deleted', submit: 'Restore' },
  upload: { title: 'Upload a file to', submit: 'Replace' },
  import: { title: 'Import a tree to', submit: 'Import' },
};

function StepContent({ state }: { readonly state: ChangeState }) {
  switch (state.step) {
    case 'form':
      return null;
    case 'planning':
      return (
        <label>
          Preparing the preview…
          <progress />
        </label>
      );
    case 'preview':
      return <ChangePreview preview={state.preview} />;
    case 'applying':
      return (
        <label>
          {state.nodes.toLocaleString('en')} of {state.preview.count.toLocaleString('en')} done. The change continues if
          you close this tab.
          <progress max={state.preview.count} value={state.nodes} />
        </label>
      );
    case 'done':
      return <ChangeOutcome outcome={state.outcome} command={state.preview.command} />;
  }
}

/** Returns the label of the button that continues from this step, if there is one. */
function labelOfNextStep(state: ChangeState, request: ChangeRequest): string | undefined {
  if (state.step === 'form') return hasForm(request) ? 'Preview' : 'Preview again';
  if (state.step === 'preview') return state.preview.count > 0 ? LABELS[request.kind].submit : undefined;
  return state.step === 'done' && state.outcome.problem ? 'Preview again' : undefined;
}

function ChangeDialog({ initial, onClosed }: { readonly initial: ChangeRequest; readonly onClosed: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [request, setRequest] = useState(initial);
  const [confirmation, setConfirmation] = useState('');
  const missingConfirmation = useMissingConfirmation(confirmation);
  const { state, showPreview, apply, showForm } = useChange();
  const { step } = state;
  const hasSucceeded = step === 'done' && !state.outcome.problem;
  const hasEditedAcl = 'acl' in request && 'acl' in initial && request.acl !== initial.acl;
  const { confirmDiscard } = useUnsavedChanges(hasEditedAcl && step !== 'applying' && !hasSucceeded);

  useLayoutEffect(() => {
    dialog.current?.showModal();
    if (!hasForm(initial)) void showPreview(initial);
  }, []);
  // The focus never moves to the button that applies, so that a repeated Enter cannot skip the preview.
  useLayoutEffect(() => dialog.current?.querySelector<HTMLElement>('input, textarea, .close')?.focus(), [step]);

  const close = (): void => {
    if (step === 'applying' || !confirmDiscard()) return;
    dialog.current?.close();
    if (hasSucceeded && 'to' in request) goTo('znodes', { path: request.to });
    if (hasSucceeded && request.kind === 'import') goTo('znodes', { path: request.path });
  };
  const cancel = (event: Event): void => {
    // A file field has an event with the same name, which bubbles.
    if (event.target !== dialog.current) return;
    event.preventDefault();
    close();
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    setConfirmation('');
    void (step === 'preview' ? apply(state.preview, confirmation) : showPreview(request));
  };
  const nextLabel = labelOfNextStep(state, request);
  const isConfirming = step === 'preview' && nextLabel !== undefined;
  return (
    <dialog ref={dialog} class="change card" aria-labelledby="change-title" onCancel={cancel} onClose={onClosed}>
      <header>
        <h2 id="change-title">
          {LABELS[request.kind].title} <code>{escapeLine(request.path)}</code>
        </h2>
      </header>
      <form onSubmit={submit}>
        {'problem' in state && state.problem && <Alert {...state.problem} />}
        {step === 'form' && <ChangeForm request={request} onInput={setRequest} />}
        <StepContent state={state} />
        <div class="buttons">
          {isConfirming && <ConfirmName value={confirmation} onInput={setConfirmation} />}
          {step === 'preview' && hasForm(request) && <Button onClick={showForm}>Back</Button>}
          <Button class="close" disabledReason={step === 'applying' && 'The change is running'} onClick={close}>
            {step === 'done' ? 'Close' : 'Cancel'}
          </Button>
          {nextLabel !== undefined && (
            <Button
              type="submit"
              class={isConfirming && request.kind === 'delete' ? 'danger' : 'primary'}
              disabledReason={isConfirming && missingConfirmation}
            >
              {nextLabel}
            </Button>
          )}
        </div>
      </form>
    </dialog>
  );
}

export function openChangeDialog(request: ChangeRequest): void {
  openDialog((remove) => <ChangeDialog initial={request} onClosed={remove} />);
}
