/** Shows a dialog outside the views, so that it stays open if its view disappears. */
import { render, type ComponentChild } from 'preact';

/** `createDialog` gets the function that removes the dialog. */
export function openDialog(createDialog: (remove: () => void) => ComponentChild): void {
  const container = document.body.appendChild(document.createElement('div'));
  const remove = (): void => {
    render(null, container);
    container.remove();
  };
  render(createDialog(remove), container);
}
