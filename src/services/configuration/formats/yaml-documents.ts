/**
 * Parses YAML as the library's `parseDocument` and `parseAllDocuments` do, but keeps only the first mistakes. The
 * library creates an `Error` for each, so a file with a mistake in every line would need far more memory than a valid
 * one.
 */
import type * as Yaml from 'yaml';

export type ParserOptions = Yaml.ParseOptions & Yaml.DocumentOptions & Yaml.SchemaOptions;

const MAX_MISTAKES = 1000;

/** Returns the documents. If only one is allowed, a second one is an error of the first. */
export function parseDocuments(
  yaml: typeof Yaml,
  text: string,
  options: ParserOptions,
  allowsSeveral: boolean,
): Yaml.Document.Parsed[] {
  let mistakes = 0;
  const keepsMistake = (): boolean => {
    mistakes += 1;
    return mistakes <= MAX_MISTAKES;
  };
  const composer = new yaml.Composer(options);
  // The library has no option for this, and its types call the handler private.
  const handlers = composer as unknown as { onError: (...args: unknown[]) => void };
  const { onError } = handlers;
  handlers.onError = (...args) => {
    if (keepsMistake()) onError(...args);
  };
  function* readTokens(): Generator<Yaml.CST.Token> {
    for (const token of new yaml.Parser(options.lineCounter?.addNewLine).parse(text))
      if (token.type !== 'error' || keepsMistake()) yield token;
  }
  if (allowsSeveral) return [...composer.compose(readTokens())];
  const [first, second] = composer.compose(readTokens(), true, text.length);
  if (second) {
    const [start, end] = second.range;
    first?.errors.push(new yaml.YAMLParseError([start, end], 'MULTIPLE_DOCS', 'Source contains multiple documents'));
  }
  return first ? [first] : [];
}
