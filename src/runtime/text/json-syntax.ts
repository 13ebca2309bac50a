/** Locates syntax errors in JSON without quoting the text, which may contain secrets. Pure. */
import { visit, type ParseOptions } from 'jsonc-parser';
import { splitLines } from './decode-text.js';

/** The offsets of the first error and the first comment. */
interface Findings {
  error?: number;
  comment?: number;
}

/** Returns the problem if the text is a JSON object with comments, which YAML would read as parts of values. */
export function findJsonComment(text: string): string | undefined {
  if (!/^\s*[{/]/.test(text) || isJson(text)) return undefined;
  const { error, comment } = inspect(text, { allowTrailingComma: true });
  const offset = error === undefined ? comment : findCommentInFlowYaml(text);
  if (offset === undefined) return undefined;
  return `line ${lineAt(text, offset)}: JSON does not allow comments: remove this one`;
}

/** Returns the position of a comment in JSON-like YAML, where unquoted values such as `http://a` or `/*` are valid. */
function findCommentInFlowYaml(text: string): number | undefined {
  // Escapes are masked first, because a regular expression that handles them would overflow the stack on long strings.
  const withoutEscapes = text.replace(/\\./g, '__');
  const tokens = withoutEscapes.matchAll(/"[^"\n]*"?|'[^'\n]*'|(?<=\s)#.*|(?<=\s)\/[/*] /g);
  for (const { 0: token, index } of tokens) if (token.startsWith('/')) return index;
  return undefined;
}

/** Returns the line of the first syntax error, if there is one. */
export function findJsonErrorLine(text: string): number | undefined {
  if (isJson(text)) return undefined;
  const trimmed = text.trimEnd();
  const { error = trimmed.length } = inspect(trimmed, { disallowComments: true });
  return lineAt(trimmed, error);
}

const lineAt = (text: string, offset: number): number => splitLines(text.slice(0, offset)).length;

function inspect(text: string, options: ParseOptions): Findings {
  const findings: Findings = {};
  const onError = (_: unknown, offset: number): void => {
    findings.error ??= offset;
  };
  const onComment = (offset: number): void => {
    findings.comment ??= offset;
  };
  try {
    visit(text, { onError, onComment }, options);
  } catch (error) {
    // Thousands of nested brackets overflow the library's stack.
    if (!(error instanceof RangeError)) throw error;
    findings.error ??= 0;
  }
  return findings;
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
