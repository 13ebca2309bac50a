/**
 * Encodes text from outside for its destination, with one function for each destination. Anybody with access can write
 * names, addresses and data, so this text must not end a line, control a terminal or run a command. Pure.
 */

/** Unsafe characters beyond ASCII: control characters, line separators, and marks that change the text direction. */
const UNSAFE_BEYOND_ASCII = '\\x80-\\x9F\\u2028\\u2029\\u061C\\u200E\\u200F\\u202A-\\u202E\\u2066-\\u2069';
/** All unsafe characters, except for the tab, which is harmless within a line. */
const UNSAFE = new RegExp(`[\\0-\\x08\\x0A-\\x1F\\x7F${UNSAFE_BEYOND_ASCII}]`, 'g');
const UNSAFE_IN_JSON = new RegExp(`[\\x7F${UNSAFE_BEYOND_ASCII}]`, 'g');

/** Writes a character as `\u001b`, like JSON, YAML and most languages. */
export const escapeCharacter = (character: string): string =>
  `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** For one line on a terminal or in a file: unsafe characters are escaped. */
export const escapeLine = (text: string): string => text.replace(UNSAFE, escapeCharacter);

/** Whether {@link escapeLine} leaves the text as it is. */
export const isOneLine = (text: string): boolean => text.search(UNSAFE) === -1;

/** For a table cell, or a field of tab-separated output. */
export const escapeField = (text: string): string => escapeLine(text).replaceAll('\t', escapeCharacter);

/** For a shell: the text as exactly one word, in which nothing is expanded. */
export const inShellQuotes = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** The same on one line, without quotes that are not needed. Control characters are written as in `$'\033'`. */
export function asShellWord(text: string): string {
  // zsh expands a word that starts with "=".
  if (/^(?!=)[\w@%+=:,./-]+$/.test(text)) return text;
  if (escapeField(text) === text) return inShellQuotes(text);
  return `$'${text.replace(/[\\'!\t]/g, asOctalEscapes).replace(UNSAFE, asOctalEscapes)}'`;
}

const asOctalEscapes = (character: string): string =>
  Array.from(new TextEncoder().encode(character), (byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');

/**
 * For JSON parsers: the text stays exact. Also escapes characters that `JSON.stringify` leaves alone although they
 * control some terminals or end a line for some parsers.
 */
export function formatJson(document: object, indent?: number): string {
  return JSON.stringify(document, null, indent).replace(UNSAFE_IN_JSON, escapeCharacter);
}

/** Hides the value of `KEY=VALUE`, which may be a secret. */
export const maskValue = (argument: string): string => argument.replace(/=.*/s, '=...');
