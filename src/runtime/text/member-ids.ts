import { pluralize } from './plural.js';

/** Formats ids as `member 1` or `members 1, 2`. */
export const formatMemberIds = (ids: readonly number[]): string =>
  `${pluralize(ids.length, 'member')} ${ids.join(', ')}`;
