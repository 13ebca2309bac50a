/** Finds the first syntax error in a text, for `znode edit` and the web UI. Its parsers are large, so load it late. */
import { parseXml, XmlError } from '@rgrove/parse-xml';
import { isCollection, isMap, isScalar, parseAllDocuments, visit } from 'yaml';
import { isJsonText } from './format-json-text.js';
import { checkStructure, findSyntaxError } from './yaml-problems.js';
import type { Language } from './languages.js';

export interface SyntaxProblem {
  readonly offset: number;
  readonly message: string;
}

type Validator = (text: string) => SyntaxProblem | undefined;

const YAML_LIBRARY = { isCollection, isMap, isScalar, visit };

/** It has no position, because the messages of `JSON.parse` differ between browsers. */
const validateJson: Validator = (text) =>
  isJsonText(text) ? undefined : { offset: 0, message: 'the text cannot be parsed' };

const validateYaml: Validator = (text) => {
  const problems: SyntaxProblem[] = [];
  const report = (offset: number, message: string): void => void problems.push({ offset, message });
  for (const document of parseAllDocuments(text, { uniqueKeys: false, prettyErrors: false })) {
    const syntaxError = findSyntaxError(YAML_LIBRARY, document);
    if (syntaxError) report(...syntaxError);
    else checkStructure(YAML_LIBRARY, document, report);
  }
  return problems[0];
};

const validateXml: Validator = (text) => {
  try {
    // The parser does not read a document type, which may define entities.
    parseXml(text, { ignoreUndefinedEntities: text.includes('<!DOCTYPE') });
    return undefined;
  } catch (error) {
    if (!(error instanceof XmlError)) return { offset: 0, message: 'it is nested too deeply' };
    // The parser counts code points, and the editor counts UTF-16 code units.
    const offset = Array.from(text).slice(0, error.pos).join('').length;
    return { offset, message: error.message.replace(/ \(line \d+, column \d+\)[^]*/, '') };
  }
};

/** Java rejects only one thing in a properties file: a malformed Unicode escape outside of a comment. */
const validateProperties: Validator = (text) => {
  const tokens = text.matchAll(/^[ \t\f]*[#!].*|\\u[\da-fA-F]{4}|\\\n[ \t\f]*[#!]?|\\[^]/gm);
  for (const { 0: token, index } of tokens)
    if (token === '\\u') return { offset: index, message: '\\u must be followed by four hexadecimal digits' };
  return undefined;
};

const VALIDATORS: Readonly<Record<Language, Validator>> = {
  'Plain text': () => undefined,
  JSON: validateJson,
  YAML: validateYaml,
  XML: validateXml,
  Properties: validateProperties,
};

/** An empty text is valid in every language, because a znode may have no data. */
export const findSyntaxProblem = (text: string, language: Language): SyntaxProblem | undefined =>
  text === '' ? undefined : VALIDATORS[language](text);
