/** Splits the messages of a program into lines. Pure. */

/** Returns the lines that are not empty, without the spaces around them. */
export const linesOf = (text: string): string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
