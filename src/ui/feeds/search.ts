/** The feeds for searches. */
import { hasCode, messageOf } from '../../errors.js';
import { escapeRegExp } from '../../runtime/text/escape-regexp.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { findNodes } from '../../znodes/index.js';
import type { FeedContext } from './feed.js';
import { isHidden } from '../secret-filter.js';

const MAX_RESULTS = 200;

const createSearchFeed = (field: 'name' | 'data') => ({
  command: (text: string) => cmd`zkd znode find / --${field} ${escapeRegExp(text)}`,
  async *follow(text: string, context: FeedContext) {
    const { session, warn } = await context.openLookup();
    const paths: string[] = [];
    try {
      for await (const { path } of findNodes(session, '/', { [field]: new RegExp(escapeRegExp(text)) }, context)) {
        if (field === 'data' && (await isHidden(session, path, context))) continue;
        paths.push(path);
        if (paths.length < MAX_RESULTS) continue;
        warn(`Only the first ${MAX_RESULTS} matches are shown`);
        break;
      }
    } catch (error) {
      if (!hasCode(error, 'partial')) throw error;
      warn(messageOf(error));
    }
    yield paths;
  },
});

export const findName = createSearchFeed('name');
export const findData = createSearchFeed('data');
