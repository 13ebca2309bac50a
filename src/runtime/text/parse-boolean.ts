/** The words for yes and no that variables and files may use. */
const WORDS: Readonly<Record<string, boolean>> = {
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
  const known = word.toLowerCase();
  return Object.hasOwn(WORDS, known) ? WORDS[known] : undefined;
}
