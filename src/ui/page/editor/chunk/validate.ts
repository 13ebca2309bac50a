/** Finds the first syntax error in the editor's text. Pure. */
import { jsonLanguage } from '@codemirror/lang-json';
import type { Language } from '../../../../runtime/text/languages.js';
import { findSyntaxProblem, type SyntaxProblem } from '../../../../runtime/text/validate-syntax.js';

/** Finds the position of an error with CodeMirror's parser. */
function locateJsonError(text: string): SyntaxProblem | undefined {
  const cursor = jsonLanguage.parser.parse(text).cursor();
  while (!cursor.type.isError) if (!cursor.next()) return undefined;
  const [character] = text.slice(cursor.from).trimStart();
  const message = character === undefined ? 'the text ends too early' : `unexpected ${JSON.stringify(character)}`;
  return { offset: cursor.from, message };
}

export function findProblem(text: string, language: Language): SyntaxProblem | undefined {
  const problem = findSyntaxProblem(text, language);
  return problem && language === 'JSON' ? (locateJsonError(text) ?? problem) : problem;
}

/** Describes a problem with its line and column. */
export function describeProblem(text: string, { offset, message }: SyntaxProblem): string {
  const lines = text.slice(0, offset).split('\n');
  return `line ${lines.length}, column ${(lines.at(-1) ?? '').length + 1}: ${message}`;
}
