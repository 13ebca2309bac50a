/**
 * Prepares candidates for bash. Its line editor, readline, inserts them without quoting. It also replaces only the end
 * of a word: what follows an open quotation mark, or the last "=" or ":". Pure.
 */
import { unquoteWord, type OpenQuote } from './shell-words.js';

/**
 * Returns what has to replace `replaced`, so that the word at the cursor becomes each of the candidates. `word` and
 * `replaced` are as the user has typed them.
 */
export function toBashReplies(candidates: readonly string[], word: string, replaced: string): string[] {
  if (!word.endsWith(replaced)) return [];
  const { text: kept, quote } = unquoteWord(word.slice(0, word.length - replaced.length));
  const endings = candidates.map((candidate) => candidate.slice(kept.length));
  const replies = endings.map((ending) => escapeText(ending, quote));
  // readline inserts the common prefix, which must not end with the backslash of characters that differ. An empty pair
  // of quotation marks in one reply ends that prefix sooner.
  const common = escapeText(commonPrefixOf(endings), quote);
  const [first] = replies;
  if (first !== undefined && commonPrefixOf(replies) !== common)
    replies[0] = `${common}""${first.slice(common.length)}`;
  return replies.map((reply) => keepQuotesBalanced(reply, quote));
}

function escapeText(text: string, quote: OpenQuote): string {
  if (quote === "'") return text.replaceAll("'", `'\\''`);
  // Only outside double quotes does a backslash stop history expansion without staying in the word.
  if (quote === '"') return text.replace(/[$`"\\]/g, '\\$&').replaceAll('!', '"\\!"');
  return text.replace(/[^\w@%+=:,./\u0080-\uFFFF-]/g, '\\$&');
}

/** readline takes a quotation mark at the start of a reply for the opening one, and at its end for the closing one. */
function keepQuotesBalanced(reply: string, quote: OpenQuote): string {
  const opening = reply.startsWith(quote) ? quote : '';
  const closing = reply.endsWith(quote) ? quote : '';
  return `${opening}${reply}${closing}`;
}

function commonPrefixOf([first = '', ...others]: readonly string[]): string {
  let prefix = first;
  for (const other of others) while (!other.startsWith(prefix)) prefix = prefix.slice(0, -1);
  return prefix;
}
