/** Parses a JAAS file as Java's `ConfigFile` does. Errors name a line, but never quote the file. Pure. */
import type { ZkdError } from '../../../errors.js';
import { fileError } from './file-error.js';

export interface LoginModule {
  readonly className: string;
  readonly options: ReadonlyMap<string, string>;
  /** The line of each option's value. */
  readonly lines: ReadonlyMap<string, number>;
}

interface Token {
  readonly kind: 'word' | 'string' | 'symbol' | 'end';
  readonly text: string;
  readonly line: number;
}

/** Spaces, a comment, a string, a word, the start of an unclosed string or comment, or any other character. */
const TOKEN = /(\s+|\/\/.*|#.*|\/\*[^]*?\*\/)|"((?:[^"\\\n]|\\.)*)"|([\w$*.\u00a1-\uffff-]+)|("|\/\*)[^]*|[^]/gy;
const CONTROL_FLAG = /^(required|requisite|sufficient|optional)$/i;
const ESCAPES: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

const syntaxError = (file: string, line: number, problem: string): ZkdError =>
  fileError(file, `is not a valid JAAS file: in line ${line}, ${problem}`);

const unescape = (text: string): string =>
  text.replace(/\\(?:([0-3][0-7]{2}|[0-7]{1,2})|(.))/g, (_, octal: string | undefined, character: string) =>
    octal === undefined ? (ESCAPES[character] ?? character) : String.fromCharCode(parseInt(octal, 8)),
  );

function tokenize(text: string, file: string): Token[] {
  const tokens: Token[] = [];
  let line = 1;
  for (const { 0: match, 1: ignored, 2: quoted, 3: word, 4: unclosed } of text.matchAll(TOKEN)) {
    if (unclosed === '"') throw syntaxError(file, line, 'a closing quote is missing');
    if (unclosed === '/*') throw syntaxError(file, line, 'a comment is not closed');
    if (ignored !== undefined) line += match.split('\n').length - 1;
    else if (quoted !== undefined) tokens.push({ kind: 'string', text: unescape(quoted), line });
    else tokens.push({ kind: word === undefined ? 'symbol' : 'word', text: match, line });
  }
  return tokens;
}

class Parser {
  readonly #tokens: readonly Token[];
  readonly #file: string;
  #position = 0;

  constructor(tokens: readonly Token[], file: string) {
    this.#tokens = tokens;
    this.#file = file;
  }

  readSections(): Map<string, LoginModule[]> {
    const sections = new Map<string, LoginModule[]>();
    while (this.#next.kind !== 'end') {
      const { line } = this.#next;
      const name = this.#readText('the name of a section');
      if (sections.has(name)) throw syntaxError(this.#file, line, 'a section repeats the name of an earlier one');
      sections.set(name, this.#readModules());
    }
    return sections;
  }

  #readModules(): LoginModule[] {
    const modules: LoginModule[] = [];
    if (!this.#skip('{')) throw this.#expected('"{"');
    while (!this.#skip('}')) modules.push(this.#readModule());
    this.#skip(';');
    return modules;
  }

  #readModule(): LoginModule {
    const className = this.#readText('a login module or "}"');
    if (!CONTROL_FLAG.test(this.#next.text)) throw this.#expected('"required" or another control flag');
    this.#position += 1;
    const options = new Map<string, string>();
    const lines = new Map<string, number>();
    while (!this.#skip(';')) {
      const name = this.#readText('an option or ";"', 'Values with special characters need double quotes');
      if (!this.#skip('=')) throw this.#expected('"="');
      lines.set(name, this.#next.line);
      options.set(name, this.#readText('a value in double quotes'));
    }
    return { className, options, lines };
  }

  get #next(): Token {
    return this.#tokens[this.#position] ?? { kind: 'end', text: '', line: this.#tokens.at(-1)?.line ?? 1 };
  }

  #skip(symbol: string): boolean {
    const isNext = this.#next.kind === 'symbol' && this.#next.text === symbol;
    if (isNext) this.#position += 1;
    return isNext;
  }

  #readText(description: string, ...suggestions: string[]): string {
    const { kind, text } = this.#next;
    if (kind !== 'word' && kind !== 'string') throw this.#expected(description).with({ suggestions });
    this.#position += 1;
    return text;
  }

  #expected(description: string): ZkdError {
    return syntaxError(this.#file, this.#next.line, `${description} is expected`);
  }
}

/** Returns the login modules of each section. The lines of `text` must end with line feeds. */
export const parseJaas = (text: string, file: string): ReadonlyMap<string, readonly LoginModule[]> =>
  new Parser(tokenize(text, file), file).readSections();
