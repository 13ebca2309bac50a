/**
 * Routes by URL fragment, which names the view and its query, such as `#/znodes?path=/app`. The views follow only the
 * accepted address, so a navigation that the user cancels because of unsaved changes closes no form.
 */
import { useLayoutEffect, useState } from 'preact/hooks';
import { confirmLeaving } from './unsaved.js';
import { readStored, writeStored } from './storage.js';

export type Query = Readonly<Record<string, string | undefined>>;
type LinkTarget = Parameters<typeof linkTo>;

/** Returns the position of the current entry in the browser's history, unless the entry is new. */
const readPosition = (): number | undefined => (history.state as { position?: number } | null)?.position;

const listeners = new Set<(hash: string) => void>();
const newEntryListeners = new Set<(position: number) => void>();
let accepted = { hash: '', position: readPosition() ?? 0 };

/** Returns the entry of the history that is shown. */
export const readEntry = (): Readonly<typeof accepted> => accepted;

/** Calls `listener` whenever a new entry replaces those at and after its position. */
export function onNewEntry(listener: (position: number) => void): void {
  newEntryListeners.add(listener);
}

function announceNewEntry(position: number): void {
  for (const listener of newEntryListeners) listener(position);
}

export function linkTo(view: string, query: Readonly<Record<string, string>> = {}): string {
  const search = new URLSearchParams(query).toString().replaceAll('%2F', '/');
  return `#/${view}${search && `?${search}`}`;
}

/** Makes the current entry of the history the one that is shown. */
function accept(hash: string, position: number): void {
  accepted = { hash, position };
  if (hash !== location.hash || position !== readPosition()) history.replaceState({ position }, '', hash || undefined);
  for (const listener of listeners) listener(hash);
}

/** Shows a view. Returns false if the user has chosen to keep unsaved changes instead. */
export function goTo(...target: LinkTarget): boolean {
  const hash = linkTo(...target);
  if (hash === accepted.hash) return true;
  if (!confirmLeaving()) return false;
  const position = accepted.position + 1;
  history.pushState({ position }, '', hash);
  announceNewEntry(position);
  accept(hash, position);
  return true;
}

/** Shows a view as `goTo` does, but adds no entry to the browser's history. */
export function replaceAddress(...target: LinkTarget): boolean {
  const hash = linkTo(...target);
  if (hash !== accepted.hash && !confirmLeaving()) return false;
  accept(hash, accepted.position);
  return true;
}

/**
 * Moves the token from the URL to local storage, because people copy and share URLs. Returns the address to show, which
 * may follow the token, as in `#token=TOKEN#/locks`.
 */
function takeToken(defaultHash: string): string {
  const [, token, hash] = /^#token=([\w-]+)(#\/.*)?/.exec(location.hash) ?? [];
  if (token === undefined) return location.hash;
  writeStored('token', token);
  return hash ?? defaultHash;
}

export const readToken = (): string => readStored('token') ?? '';

/** Handles a link, Back, Forward or an entered URL. The browser has already moved, so cancelling means moving back. */
function onHistoryMove(): void {
  // A link to the current address replaces its entry. Every other new entry follows the accepted one.
  const newPosition = location.hash === accepted.hash ? accepted.position : accepted.position + 1;
  const position = readPosition() ?? newPosition;
  if (readPosition() === undefined && position !== accepted.position) announceNewEntry(position);
  // The URL of a restarted zkd only renews the token, so that an open form can still be saved.
  const hash = takeToken(accepted.hash);
  if (hash === accepted.hash || confirmLeaving()) {
    accept(hash, position);
    return;
  }
  history.replaceState({ position }, '');
  if (position !== accepted.position) history.go(accepted.position - position);
}

accept(takeToken(linkTo('overview')), accepted.position);
addEventListener('popstate', onHistoryMove);

export function useAddress(): { readonly view: string; readonly query: Query } {
  const [hash, setHash] = useState(accepted.hash);
  useLayoutEffect(() => {
    listeners.add(setHash);
    return () => void listeners.delete(setHash);
  }, []);
  const [, view = '', search] = /^#\/(\w+)\??(.*)/.exec(hash) ?? [];
  return { view, query: Object.fromEntries(new URLSearchParams(search)) };
}
