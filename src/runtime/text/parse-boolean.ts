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

/** Returns the meaning of the word, ignoring case; undefined if it is neither yes nor no. */
export function parseBoolean(word: string): boolean | undefined {
  const lowerCase = word.toLowerCase();
  return Object.hasOwn(BOOLEAN_WORDS, lowerCase) ? BOOLEAN_WORDS[lowerCase] : undefined;
}
