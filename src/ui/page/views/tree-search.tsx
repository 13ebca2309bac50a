/** Shows a search of the tree, which in a large tree starts only if the user asks. */
import type { ComponentChildren } from 'preact';
import type { TreeSearch } from '../../feeds/large-tree.js';
import { Badge, formatTime } from '../components.js';
import { useSearch, type SearchState } from './use-search.js';

export const hasEnded = (search: TreeSearch<unknown> | undefined): boolean =>
  search?.state === 'found' && search.endedAt !== null;

/** Subscribes to a search below a path. */
export const useTreeSearch = <Name extends 'locks' | 'leaders'>(name: Name, path: string): SearchState<Name> =>
  useSearch(name, {
    argumentOf: (requestCount) => (requestCount === 0 ? path : `${requestCount} ${path}`),
    hasEnded: (search) => hasEnded(search as TreeSearch<unknown>),
  });

export const foundIn = <Found,>(search: TreeSearch<Found> | undefined): Found | undefined =>
  search?.state === 'found' ? search.found : undefined;

interface RequestProps {
  readonly onRequest: () => void;
}

export const NotSearched = ({ nodeCount, onRequest }: RequestProps & { readonly nodeCount: number | null }) => (
  <p class="summary">
    <Badge>not searched</Badge> A search reads{' '}
    {nodeCount === null ? 'the whole tree' : `all ${nodeCount.toLocaleString('en')} znodes`}.{' '}
    <button onClick={onRequest}>Search now</button>
  </p>
);

export const NotLive = ({ time, onRequest }: RequestProps & { readonly time: string }) => (
  <p class="summary">
    <Badge tone="warn">not live</Badge> The tree is large, so this is the result from {formatTime(time)}.{' '}
    <button onClick={onRequest}>Search again</button>
  </p>
);

export const Searching = ({ nodes }: { readonly nodes: number }) => (
  <p class="summary">
    <Badge>searching</Badge> zkd has read {nodes.toLocaleString('en')} znodes so far.
  </p>
);

interface SearchOutcomeProps<Found> extends RequestProps {
  readonly search: TreeSearch<Found>;
  readonly children: (found: Found) => ComponentChildren;
}

export function SearchOutcome<Found>({ search, onRequest, children }: SearchOutcomeProps<Found>) {
  if (search.state === 'skipped') return <NotSearched nodeCount={search.nodeCount} onRequest={onRequest} />;
  if (search.state === 'running') return <Searching nodes={search.nodes} />;
  return (
    <>
      {search.endedAt !== null && <NotLive time={search.endedAt} onRequest={onRequest} />}
      {children(search.found)}
    </>
  );
}
