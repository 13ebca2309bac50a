/** Recognises credentials in a line, to keep them out of the history. Pure. */
import { distance } from 'fastest-levenshtein';
import { hasCredentials } from '../../runtime/text/credentials.js';

const LOGIN_WORDS = ['auth', 'authenticate', 'login'];
const MAX_TYPOS = 2;

/** Whether a line must stay out of the history. */
export function isPrivateLine(line: string): boolean {
  if (/^\s/.test(line) || /ZKD_(AUTH|TLS_PASSPHRASE)=/i.test(line)) return true;
  return mentionsAddauth(line) || hasCredentials(line);
}

/** Looks at the first words, because the line may start with "#" or `zkd znode`, or have a space in `add auth`. */
function mentionsAddauth(line: string): boolean {
  const words = line
    .toLowerCase()
    .split(/\s+/, 3)
    .map((word) => word.replace(/[^a-z/]/g, ''));
  const [first = '', second = ''] = words;
  if (LOGIN_WORDS.includes(first) || `${first}${second}`.startsWith('addauth')) return true;
  return words.some((word) => !word.includes('/') && distance(word, 'addauth') <= MAX_TYPOS);
}
