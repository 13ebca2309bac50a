/** Routes by URL fragment, which names the view and its query, such as `#/znodes?path=/app`. */
import { useLayoutEffect, useState } from 'preact/hooks';

export type Query = Readonly<Record<string, string | undefined>>;

export function linkTo(view: string, query: Readonly<Record<string, string>> = {}): string {
  const search = new URLSearchParams(query).toString().replaceAll('%2F', '/');
  return `#/${view}${search && `?${search}`}`;
}

export const goTo: (...target: Parameters<typeof linkTo>) => void = (...target) => location.assign(linkTo(...target));

/** Returns the access token. It moves the token from the URL to local storage, because people copy and share URLs. */
export function readToken(): string {
  const [, token] = /^#token=([\w-]+)/.exec(location.hash) ?? [];
  if (token) {
    localStorage.setItem('token', token);
    location.replace(linkTo('overview'));
  }
  return localStorage.getItem('token') ?? '';
}

export function useAddress(): { readonly view: string; readonly query: Query } {
  const [hash, setHash] = useState(location.hash);
  useLayoutEffect(() => addEventListener('hashchange', () => setHash(location.hash)), []);
  const [, view = '', search] = /^#\/(\w+)\??(.*)/.exec(hash) ?? [];
  return { view, query: Object.fromEntries(new URLSearchParams(search)) };
}
