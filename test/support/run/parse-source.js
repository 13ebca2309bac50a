// Parses source code with the TypeScript compiler, which runs in a child process that ends with this one.
import { API } from 'typescript/sync';

const api = new API();

/** Returns the syntax tree of a text. The file's extension selects the language. */
export function parseSource(file, text) {
  using parsed = api.createSourceFile(file, text);
  return parsed.sourceFile;
}
