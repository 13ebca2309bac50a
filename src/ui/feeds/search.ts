/** The feeds for searches. They ignore case. */
import { hasCode, messageOf } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { findNodes, type FindQuery } from '../../znodes/index.js';
import { parseNameSearch, toPattern } from '../search-text.js';
import type { FeedContext } from './feed.js';
import { reportWhile } from './large-tree.js';

const MAX_RESULTS = 200;

interface SearchResult {
  readonly paths: readonly string[];
  /** How the search differs from the command that is shown with it. */
  readonly difference: string | null;
  /** The number of znodes that were read so far, or null if the search has ended. */
  readonly nodesSoFar: number | null;
}

interface Search extends Pick<SearchResult, 'difference'> {
  readonly query: FindQuery;
  readonly isMatch: (path: string) => boolean;
}

/** Yields the matches so far while the search runs, and all of them at its end. */
async function* findPaths(
  { query, isMatch, difference }: Search,
  { openLookup, signal }: FeedContext,
): AsyncGenerator<SearchResult, void, undefined> {
  const { session, warn } = await openLookup();
  const paths: string[] = [];
  let nodesSoFar = 0;
  const onVisit = (): void => {
    nodesSoFar += 1;
  };
  /** Collects the matches, and returns a warning if there may be more. */
  const collect = async (): Promise<string | undefined> => {
    try {
      for await (const { path } of findNodes(session, '/', query, { signal, onVisit })) {
        if (!isMatch(path)) continue;
        if (paths.length === MAX_RESULTS) return `Only the first ${MAX_RESULTS} matches are shown`;
        paths.push(path);
      }
      return undefined;
    } catch (error) {
      if (!hasCode(error, 'partial')) throw error;
      return messageOf(error);
    }
  };
  const warning = yield* reportWhile(collect(), () => ({ paths, difference, nodesSoFar }));
  if (warning !== undefined) warn(warning);
  yield { paths, difference, nodesSoFar: null };
}

const isProgress = ({ nodesSoFar }: SearchResult): boolean => nodesSoFar !== null;

/** Returns the text to search for. The browser puts a number and a space before it, which differ for each search. */
const textOf = (argument: string): string => argument.replace(/^\d+ /, '');

export const findNameFeed = {
  isProgress,
  command(argument: string) {
    const { lastName, decodesNames } = parseNameSearch(textOf(argument));
    return cmd`zkd znode find / --name ${toPattern(lastName)} ${decodesNames ? ['--decode'] : []}`;
  },
  follow(argument: string, context: FeedContext) {
    const { lastName, decodesNames, isPath, matchesPath } = parseNameSearch(textOf(argument));
    const query = { name: new RegExp(toPattern(lastName), 'u'), decodesNames };
    const difference = isPath
      ? `The command cannot match paths, so it lists each name that contains “${lastName}”.`
      : null;
    return findPaths({ query, isMatch: matchesPath, difference }, context);
  },
};

export const findDataFeed = {
  isProgress,
  command: (argument: string) => cmd`zkd znode find / --data ${toPattern(textOf(argument))}`,
  follow(argument: string, context: FeedContext) {
    const query = { data: new RegExp(toPattern(textOf(argument)), 'u') };
    const difference = context.showsSecrets ? null : 'Hidden data is not searched here, but the command searches it.';
    return findPaths({ query, isMatch: () => true, difference }, context);
  },
};
