/** Keeps the searches of each entry in the history, so that Back and Forward do not read a large tree again. */
import { useMemo } from 'preact/hooks';
import type { DataOf, FeedName } from '../../protocol.js';
import { useEntryState } from '../entry-state.js';
import { currentDataOf, useConnection, useFeeds, type FeedState } from '../live.js';

export interface SearchState<Name extends FeedName> {
  readonly feed: FeedState<Name>;
  /** Starts a new search. */
  readonly request: () => void;
}

interface SearchRules<Name extends FeedName> {
  /** Returns the argument of the feed after this number of requests. */
  readonly argumentOf: (requestCount: number) => string;
  /** Whether this is a result that the view marks as not live. */
  readonly hasEnded: (data: DataOf<Name>) => boolean;
}

interface KeptSearch<Name extends FeedName> {
  readonly requestCount: number;
  result?: FeedState<Name> | undefined;
}

/** Subscribes to a search, unless an earlier visit of this entry has left its result. */
export function useSearch<Name extends FeedName>(
  name: Name,
  { argumentOf, hasEnded }: SearchRules<Name>,
): SearchState<Name> {
  const { greeting } = useConnection();
  const key = `search ${greeting?.run} ${name} ${argumentOf(0)}`;
  const [search, setSearch] = useEntryState<KeptSearch<Name>>(key, { requestCount: 0 });
  const argument = argumentOf(search.requestCount);
  // A result that arrives during this visit does not end the subscription, because the feed may still withdraw it.
  const restored = useMemo(() => search.result, [search]);
  const current = useFeeds(name, restored ? [] : [argument]).get(argument);
  const data = currentDataOf(current);
  if (!restored && data !== undefined) search.result = hasEnded(data) ? current : undefined;
  return { feed: restored ?? current, request: () => setSearch({ requestCount: search.requestCount + 1 }) };
}
