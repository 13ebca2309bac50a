/** The languages that the editors know, and how to recognize them. Pure. */
import { isJsonText } from './format-json-text.js';

export const LANGUAGES = ['Plain text', 'JSON', 'YAML', 'XML', 'Properties'] as const;
export type Language = (typeof LANGUAGES)[number];

const SAMPLE_CHARACTERS = 4000;
const NAME_PATTERNS: readonly (readonly [RegExp, Language])[] = [
  [/\.json$/i, 'JSON'],
  [/\.ya?ml$/i, 'YAML'],
  [/\.(xml|xsd|xslt?)$/i, 'XML'],
  [/\.properties$/i, 'Properties'],
];
/** Each pattern is matched against the first line that is neither empty nor a comment. */
const LINE_PATTERNS: readonly (readonly [RegExp, Language])[] = [
  [/^\s*(\{\s*("|$)|\[\s*([{["]|$))/, 'JSON'],
  [/^\s*<[?!\p{L}]/u, 'XML'],
  [/^[\p{L}\d_.[\]-]+\s*=(?!=*$)/u, 'Properties'],
  [/^(---|- |[\p{L}\d_.-]+:(\s|$))/u, 'YAML'],
];

/** Detects the language from the name of a znode, or else from the start of its text. */
export function detectLanguage(name: string, text: string): Language {
  const byName = NAME_PATTERNS.find(([pattern]) => pattern.test(name));
  if (byName) return byName[1];
  const lines = text.slice(0, SAMPLE_CHARACTERS).split('\n');
  const firstLine = lines.find((line) => !/^\s*([#!]|$)/.test(line)) ?? '';
  const byContent = LINE_PATTERNS.find(([pattern]) => pattern.test(firstLine));
  if (byContent) return byContent[1];
  return /^\s*[[{]/.test(firstLine) && isJsonText(text) ? 'JSON' : 'Plain text';
}
