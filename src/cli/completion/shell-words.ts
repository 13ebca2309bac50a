/** Reads the words of an unfinished command line as bash and zsh would, but never runs anything. Pure. */

/** The quotation mark that is still open, or an empty text. */
export type OpenQuote = '' | "'" | '"';

export interface PartialWord {
  readonly text: string;
  readonly quote: OpenQuote;
}

const VARIABLE = /^\$(?:\{(\w+)\}|(\w+))/;
/** Within double quotes, a backslash escapes only these characters. The "!" is for zsh. */
const ESCAPABLE_IN_DOUBLE_QUOTES = '$`"\\!';

/**
 * Removes the quotes and backslashes from a word, which may end within quotes. Expands `~/` and the variables that
 * `env` has. Everything else, such as `$(…)`, stays text.
 */
export function unquoteWord(word: string, env: NodeJS.ProcessEnv = {}): PartialWord {
  let text = '';
  let quote: OpenQuote = '';
  let rest = word.replace(/^~(?=\/)/, () => (env['HOME'] === undefined ? '~' : '"$HOME"'));
  while (rest !== '') {
    const piece = readPiece(rest, quote, env);
    text += piece.text;
    quote = piece.quote;
    rest = rest.slice(piece.length);
  }
  return { text, quote };
}

/** Reads the first character, escape sequence or variable. `length` is the number of characters that it takes. */
function readPiece(rest: string, quote: OpenQuote, env: NodeJS.ProcessEnv): PartialWord & { readonly length: number } {
  const character = rest.charAt(0);
  if (character === quote) return { text: '', quote: '', length: 1 };
  if (quote === "'") return { text: character, quote, length: 1 };
  if (quote === '' && (character === "'" || character === '"')) return { text: '', quote: character, length: 1 };
  const next = rest.charAt(1);
  if (character === '\\' && (quote === '' || ESCAPABLE_IN_DOUBLE_QUOTES.includes(next)))
    return { text: next, quote, length: 2 };
  const variable = VARIABLE.exec(rest);
  const value = variable && env[variable[1] ?? variable[2] ?? ''];
  if (variable && typeof value === 'string') return { text: value, quote, length: variable[0].length };
  return { text: character, quote, length: 1 };
}
