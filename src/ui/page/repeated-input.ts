/**
 * Keeps a double click or a held Enter key from taking two steps of a form. The button of the next step may appear
 * under the pointer or have the focus, and would confirm what the user has not seen.
 */

let keyDownTarget: EventTarget | null = null;

function ignore(event: Event): void {
  event.preventDefault();
  event.stopPropagation();
}

const isMultiline = (target: EventTarget | null): boolean =>
  target instanceof HTMLTextAreaElement || (target instanceof HTMLElement && target.isContentEditable);

function ignoreRepeatedClick(event: MouseEvent): void {
  const isOnFormButton = event.target instanceof Element && event.target.closest('form button') !== null;
  if (isOnFormButton && event.detail > 1) ignore(event);
}

function ignoreRepeatedEnter(event: KeyboardEvent): void {
  const { key, repeat, target } = event;
  if (key !== 'Enter') return;
  if (!repeat) keyDownTarget = target;
  const addsLine = target === keyDownTarget && isMultiline(target);
  if (repeat && !addsLine) ignore(event);
}

/** Applies to all forms, including those of dialogs. It has no delay, so a quick single click counts. */
export function ignoreRepeatedInput(): void {
  addEventListener('click', ignoreRepeatedClick, { capture: true });
  addEventListener('keydown', ignoreRepeatedEnter, { capture: true });
}
