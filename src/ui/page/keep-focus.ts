/** Keeps the keyboard's place in a view if Enter removes the link or the button that had the focus. */

let observer: MutationObserver | undefined;

const listAncestors = ({ parentElement }: HTMLElement): HTMLElement[] =>
  parentElement ? [parentElement, ...listAncestors(parentElement)] : [];

/** Returns a link that looks like this one and has its target, such as the same lock in the graph of another path. */
function findSameLink(view: HTMLElement, origin: HTMLElement): HTMLElement | undefined {
  if (!(origin instanceof HTMLAnchorElement)) return undefined;
  return [...view.querySelectorAll('a')].find(
    ({ href, className }) => href === origin.href && className === origin.className,
  );
}

function focusContainer(container: HTMLElement): void {
  if (!container.hasAttribute('tabindex')) {
    container.tabIndex = -1;
    container.addEventListener('focusout', () => container.removeAttribute('tabindex'), { once: true });
  }
  container.focus({ preventScroll: true });
}

/**
 * Handles a click in a view. If its element disappears, the focus moves to the nearest ancestor that remains, and from
 * there to the same link, should the new data have one. This ends as soon as anything else gets the focus.
 */
export function keepFocus({ currentTarget, target, detail }: MouseEvent): void {
  observer?.disconnect();
  const isFromKeyboard = detail === 0 && target === document.activeElement;
  if (!isFromKeyboard) return;
  const view = currentTarget as HTMLElement;
  const origin = target as HTMLElement;
  const ancestors = listAncestors(origin);
  let holder = origin;
  observer = new MutationObserver(() => {
    const isLost = !holder.isConnected && document.activeElement === document.body;
    if (!isLost && document.activeElement !== holder) {
      observer?.disconnect();
      return;
    }
    if (origin.isConnected) return;
    const link = findSameLink(view, origin);
    holder = link ?? ancestors.find(({ isConnected }) => isConnected) ?? view;
    if (holder === document.activeElement) return;
    if (link) link.focus();
    else focusContainer(holder);
  });
  observer.observe(view, { childList: true, subtree: true });
}
