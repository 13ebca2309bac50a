/** The feeds for searches. They ignore case. */
import { hasCode, messageOf } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { findNodes, type FindQuery } from '../../znodes/index.js';
import { parseNameSearch, toPattern } from '../search-text.js';
import type { FeedContext } from './feed.js';

const MAX_RESULTS = 200;

async function findPaths(
  query: FindQuery,
  isMatch: (path: string) => boolean,
  context: FeedContext,
): Promise<string[]> {
  const { session, warn } = await context.openLookup();
  const paths: string[] = [];
  try {
    for await (const { path } of findNodes(session, '/', query, { signal: context.signal })) {
      if (!isMatch(path)) continue;
      if (paths.length === MAX_RESULTS) {
        warn(`Only the first ${MAX_RESULTS} matches are shown`);
        break;
      }
      paths.push(path);
    }
  } catch (error) {
    if (!hasCode(error, 'partial')) throw error;
    warn(messageOf(error));
  }
  return paths;
}

export const findName = {
  command(text: string) {
    const { lastName, decodesNames } = parseNameSearch(text);
    return cmd`zkd znode find / --name ${toPattern(lastName)} ${decodesNames ? ['--decode'] : []}`;
  },
  async *follow(text: string, context: FeedContext) {
    const { lastName, decodesNames, isPath, matchesPath } = parseNameSearch(text);
    const paths = await findPaths({ name: new RegExp(toPattern(lastName), 'u'), decodesNames }, matchesPath, context);
    const difference = isPath
      ? `The command cannot match paths, so it lists each name that contains “${lastName}”.`
      : null;
    yield { paths, difference };
  },
};

export const findData = {
  command: (text: string) => cmd`zkd znode find / --data ${toPattern(text)}`,
  async *follow(text: string, context: FeedContext) {
    const paths = await findPaths({ data: new RegExp(toPattern(text), 'u') }, () => true, context);
    const difference = context.showsSecrets ? null : 'Hidden data is not searched here, but the command searches it.';
    yield { paths, difference };
  },
};
