/** Keeps the searches that the user has requested, so that a return to their view does not read a large tree again. */
import { useMemo } from 'preact/hooks';
import type { DataOf, FeedName } from '../../protocol.js';
import { currentDataOf, useFeeds, type FeedState } from '../live.js';
import { useRedraw } from '../use-redraw.js';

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

const requestCounts = new Map<string, number>();
const results = new Map<string, unknown>();

/** Subscribes to a search, unless an earlier visit has left its result. */
export function useSearch<Name extends FeedName>(
  name: Name,
  { argumentOf, hasEnded }: SearchRules<Name>,
): SearchState<Name> {
  const redraw = useRedraw();
  const key = `${name} ${argumentOf(0)}`;
  const requestCount = requestCounts.get(key) ?? 0;
  const argument = argumentOf(requestCount);
  const kept = useMemo(() => results.get(key) as FeedState<Name> | undefined, [key, requestCount]);
  const current = useFeeds(name, kept ? [] : [argument]).get(argument);
  const data = currentDataOf(current);
  if (data !== undefined && hasEnded(data)) results.set(key, current);
  const request = (): void => {
    requestCounts.set(key, requestCount + 1);
    results.delete(key);
    redraw();
  };
  return { feed: kept ?? current, request };
}
