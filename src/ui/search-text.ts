/** Turns the text of a search into the patterns of `znode find`. Pure. */
import { escapeRegExp } from '../runtime/text/escape-regexp.js';
import { urlDecodeName } from '../runtime/text/url-decode.js';

export interface NameSearch {
  /** The part of the text that the name of each match contains. */
  readonly lastName: string;
  readonly decodesNames: boolean;
  /** Whether the text has several names, such as `brokers/ids`. */
  readonly isPath: boolean;
  readonly matchesPath: (path: string) => boolean;
}

function toCharacterPattern(character: string): string {
  const variants = [character.toLowerCase(), character.toUpperCase(), character];
  // The capital of ß has two letters, which a character class cannot hold.
  const letters = new Set(variants.filter((variant) => Array.from(variant).length === 1));
  if (letters.size > 1) return `[${[...letters].join('')}]`;
  // A pattern that starts with a hyphen would look like a flag.
  return character === '-' ? '[-]' : escapeRegExp(character);
}

/** Returns a regular expression that matches a text in any case. It needs no flag, because `znode find` takes none. */
export const toPattern = (text: string): string => Array.from(text, toCharacterPattern).join('');

export function parseNameSearch(input: string): NameSearch {
  const text = input.replace(/([^/])\/+$/, '$1');
  // A text with a percent sign is taken for a real name, such as one that was copied from a log.
  const decodesNames = !/%[\da-f]{2}/i.test(text);
  const pattern = new RegExp(toPattern(text), 'u');
  const matchesPath = (path: string): boolean => {
    const names = path.split('/').map((name) => (decodesNames ? urlDecodeName(name) : name));
    // The match has to end in the last name. Otherwise everything below a match would match, too.
    const lastNameLength = names.at(-1)?.length ?? 0;
    return pattern.test(names.join('/').slice(-(lastNameLength + text.length - 1)));
  };
  return {
    lastName: text.slice(text.lastIndexOf('/') + 1) || text,
    decodesNames,
    isPath: text.includes('/'),
    matchesPath,
  };
}
