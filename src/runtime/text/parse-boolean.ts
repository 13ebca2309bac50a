/** The words for yes and no that variables and files may use. */
const BOOLEAN_WORDS: Readonly<Record<string, boolean>> = {
  '1': true,
  true: true,
  yes: true,
  on: true,
  '0': false,
  false: false,
  no: false,
  off: false,
};

/** Parses a word for yes or no, ignoring case. Returns undefined for any other word. */
export function parseBoolean(word: string): boolean | undefined {
  const lowerCase = word.toLowerCase();
  return Object.hasOwn(BOOLEAN_WORDS, lowerCase) ? BOOLEAN_WORDS[lowerCase] : undefined;
}
