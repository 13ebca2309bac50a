/** Protects what users have entered into a form: nothing discards it without a question. */
import { useLayoutEffect, useRef } from 'preact/hooks';

const QUESTION = 'Discard your unsaved changes?';

const changedForms = new Set<object>();

addEventListener('beforeunload', (event) => {
  if (changedForms.size > 0) event.preventDefault();
});

/** Returns whether all forms may be closed. It prompts the user if one of them has unsaved changes. */
export const confirmLeaving = (): boolean => changedForms.size === 0 || confirm(QUESTION);

interface UnsavedChanges {
  /** Returns whether this form may be closed, as for Cancel or Escape. It prompts the user if necessary. */
  readonly confirmDiscard: () => boolean;
  /** Ends the protection at once. Call it after a successful write, before `goTo`. */
  readonly markSaved: () => void;
}

/** While `hasChanges` is true, the user is prompted before any navigation, a reload, or closing the tab. */
export function useUnsavedChanges(hasChanges: boolean): UnsavedChanges {
  const form = useRef(null);
  const markSaved = (): void => void changedForms.delete(form);
  useLayoutEffect(() => {
    if (hasChanges) changedForms.add(form);
    return markSaved;
  }, [hasChanges]);
  return { confirmDiscard: () => !changedForms.has(form) || confirm(QUESTION), markSaved };
}
