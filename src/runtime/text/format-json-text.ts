/**
 * Indents JSON that a user has written. Parsing and serializing it again would round 64-bit numbers, reorder numeric
 * keys, drop duplicate keys and rewrite escapes, so only the white space between tokens is changed. Pure.
 */

const INDENT = '  ';
/** Indentation makes deeply nested text grow quadratically, so the added white space is limited. */
const MAX_ADDED_CHARACTERS = 16_000_000;
/** Matches an empty object or array, a punctuation mark, the quote that starts a string, or a number or literal. */
const TOKEN = /\{\s*\}|\[\s*\]|[{}[\],:"]|[^\s{}[\],:"]+/g;
const BYTE_ORDER_MARK = '\uFEFF';

/** Whether the text is valid JSON, apart from a byte order mark. */
export function isJsonText(text: string): boolean {
  try {
    JSON.parse(text.startsWith(BYTE_ORDER_MARK) ? text.slice(1) : text);
    return true;
  } catch {
    return false;
  }
}

/** Returns the offset after the string that starts at `start`. A regular expression could overflow the stack. */
function findStringEnd(json: string, start: number): number {
  let offset = start + 1;
  while (json[offset] !== '"') offset += json[offset] === '\\' ? 2 : 1;
  return offset + 1;
}

/** Yields the tokens of valid JSON as they are written. An empty object or array is one token. */
export function* readJsonTokens(json: string): Generator<string, void, undefined> {
  const pattern = new RegExp(TOKEN);
  for (let match = pattern.exec(json); match; match = pattern.exec(json)) {
    if (match[0] === '"') {
      pattern.lastIndex = findStringEnd(json, match.index);
      yield json.slice(match.index, pattern.lastIndex);
    } else {
      yield match[0].replace(/\s+/, '');
    }
  }
}

/**
 * Returns the JSON indented by two spaces, without a byte order mark or a final newline. Returns undefined if the text
 * is not JSON, or if it is nested too deeply to be indented.
 */
export function formatJsonText(text: string): string | undefined {
  if (!isJsonText(text)) return undefined;
  let formatted = '';
  let depth = 0;
  const startLine = (depthChange: number): string => {
    depth += depthChange;
    return `\n${INDENT.repeat(depth)}`;
  };
  for (const token of readJsonTokens(text)) {
    if (token === '{' || token === '[') formatted += token + startLine(1);
    else if (token === '}' || token === ']') formatted += startLine(-1) + token;
    else if (token === ',') formatted += token + startLine(0);
    else formatted += token === ':' ? ': ' : token;
    if (formatted.length > text.length + MAX_ADDED_CHARACTERS) return undefined;
  }
  return formatted;
}
