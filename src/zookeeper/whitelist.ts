/** Suggests how to allow more four-letter words. Words that are already allowed are kept, as probes need them. Pure. */

export const WHITELIST_KEY = '4lw.commands.whitelist';
export const KEEPER_WHITELIST_KEY = 'four_letter_word_allow_list';

/** Returns the current whitelist with `words` added. */
export function extendWhitelist(current: string, words: readonly string[]): string {
  const allowed = current
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '');
  return allowed.includes('*') ? '*' : [...new Set([...allowed, ...words])].join(',');
}

interface WhitelistOwner {
  readonly isKeeper?: boolean;
  /** Names the variable or the file that has the whitelist, if that is known. */
  readonly whitelistSource?: string;
}

const nameWhitelist = ({ isKeeper, whitelistSource = WHITELIST_KEY }: WhitelistOwner): string =>
  isKeeper ? KEEPER_WHITELIST_KEY : whitelistSource;

/** Returns advice for a server whose current whitelist is unknown. */
export const adviseWhitelist = (words: readonly string[], owner: WhitelistOwner = {}): string =>
  `Add ${words.join(',')} to ${nameWhitelist(owner)}`;
