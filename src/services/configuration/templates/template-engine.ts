/**
 * Configures Handlebars for zkd's templates: strict, without escaping, and with errors that contain the line but never
 * a value. Only this module imports the library, which is loaded on first use.
 */
import { messageOf, ZkdError } from '../../../errors.js';
import { splitLines } from '../../../runtime/text/decode-text.js';
import { MIB } from '../../../runtime/bytes.js';
import { formatCount } from '../../../runtime/text/plural.js';
import { foldRuns, renderRun, RUN_HELPER, takeSections, type PlainHelpers } from './long-templates.js';

/** The arguments of a helper: positional values and named options. */
export interface HelperCall {
  readonly values: readonly unknown[];
  readonly named: Readonly<Record<string, unknown>>;
}

export interface Helper {
  /** Minimum and maximum number of values. */
  readonly arity: readonly [number, number];
  /** Names of the allowed options. */
  readonly options?: readonly string[];
  /** Whether the helper looks up something by the name in its last value. */
  readonly isLookup?: boolean;
  readonly run: (call: HelperCall) => unknown;
}

/** The library's information about a call. */
interface HandlebarsCallOptions {
  readonly name: string;
  readonly hash: Readonly<Record<string, unknown>>;
  /** The origin of each value; null for a literal in the template. */
  readonly ids?: readonly unknown[];
  readonly loc?: { readonly start: { readonly line: number } };
}

/**
 * Marks the places in the output where a template has printed an object instead of text. The marker starts with a lone
 * surrogate, which no template or value contains.
 */
const NON_TEXT_MARKER = '\ud800(no text)';
const NON_TEXT_PROTOTYPE: object = Object.create(null, {
  [Symbol.toPrimitive]: { value: () => NON_TEXT_MARKER },
}) as object;

/** Creates an object that has only the given fields and inherits none, because a key may be called `constructor`. */
export function createPlainObject(entries: Iterable<readonly [string, unknown]>): object {
  const object = Object.create(NON_TEXT_PROTOTYPE) as object;
  for (const [name, value] of entries) Object.defineProperty(object, name, { value, enumerable: true, writable: true });
  return object;
}

export const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

const COMPILE_OPTIONS = {
  strict: true,
  noEscape: true,
  // This option, which the library's types lack, tells helpers which values are literals in the template.
  trackIds: true,
  knownHelpers: { log: false },
  // The parser has already removed the lines of blocks, and the start of a section need not be the start of a line.
  ignoreStandalone: true,
};
const RUNTIME_OPTIONS = { allowProtoPropertiesByDefault: false, allowProtoMethodsByDefault: false };

/** An instance of the library for a single template. */
type TemplateEngine = typeof Handlebars;

export async function loadEngine(): Promise<TemplateEngine> {
  return (await import('handlebars')).default.create();
}

const MAX_OUTPUT_LENGTH = 64 * MIB;

/**
 * Renders a template with these helpers and with `if`, `unless`, `each`, `with` and `lookup`. Throws `usage` for an
 * invalid template, and the errors of the helpers.
 */
export function render(engine: TemplateEngine, template: string, helpers: Readonly<Record<string, Helper>>): string {
  const { each, with: withHelper } = engine.helpers;
  // This helper would write to stdout.
  engine.unregisterHelper('log');
  engine.registerHelper('each', requireObjectArgument(each));
  engine.registerHelper('with', requireObjectArgument(withHelper));
  const plainHelpers: PlainHelpers = new Map(
    Object.entries({ lookup, ...helpers }).map(([name, helper]) => [name, wrapHelper(name, helper)]),
  );
  for (const [name, helper] of plainHelpers) engine.registerHelper(name, helper);
  const text = withTranslatedErrors(() => {
    const program = withNumbersAsText(engine.parse(template), template);
    const runs: hbs.AST.Statement[][] = [];
    foldRuns(program, plainHelpers, runs);
    engine.registerHelper(RUN_HELPER, (index: number) => renderRun(runs[index] ?? [], plainHelpers));
    let output = '';
    for (const section of takeSections(program)) {
      output += engine.compile(section, COMPILE_OPTIONS)(createPlainObject([]), RUNTIME_OPTIONS);
      if (output.length > MAX_OUTPUT_LENGTH) throw outputTooLongError();
    }
    return output;
  });
  if (!text.includes(NON_TEXT_MARKER)) return text;
  throw new ZkdError(
    'usage',
    'The template outputs a list or an object: select one of its fields, or use the json helper',
  );
}

/** Returns the lists and nodes in a part of the syntax tree. */
const childrenOf = (node: object): object[] =>
  Object.values(node).filter((part): part is object => Array.isArray(part) || (isObject(part) && 'type' in part));

interface NumberLiteral {
  readonly value: number;
  readonly loc: Record<'start' | 'end', { readonly line: number; readonly column: number }>;
}

const isNumberLiteral = (node: unknown): node is NumberLiteral =>
  isObject(node) && 'type' in node && node.type === 'NumberLiteral';

/**
 * Replaces a number argument by a string if Handlebars would print it differently: Handlebars turns 3.10 into 3.1, and
 * 0640 into 640. Other numbers stay numbers, for `if` and `json`. Modifies the syntax tree in place.
 */
function withNumbersAsText<T>(tree: T, template: string): T {
  const lines = splitLines(template);
  const asText = (node: unknown): unknown => {
    if (!isNumberLiteral(node)) return node;
    const { start, end } = node.loc;
    const text = (lines[start.line - 1] ?? '').slice(start.column, end.column);
    if (text === String(node.value)) return node;
    return { type: 'StringLiteral', value: text, original: text, loc: node.loc };
  };
  const visit = (node: unknown): void => {
    if (!isObject(node)) return;
    if ('params' in node && Array.isArray(node.params)) node.params = node.params.map(asText);
    if ('type' in node && node.type === 'HashPair' && 'value' in node) node.value = asText(node.value);
    for (const part of childrenOf(node)) visit(part);
  };
  visit(tree);
  return tree;
}

/** A call of a helper in a template. */
export interface TemplateUse {
  readonly name: string;
  /** The first value, if it is a string literal. */
  readonly first: string | undefined;
}

export const usesOf = (engine: TemplateEngine, template: string): TemplateUse[] =>
  withTranslatedErrors(() => [...callsIn(engine.parse(template))]);

const outputTooLongError = (): ZkdError =>
  new ZkdError('usage', `The template produces more than ${MAX_OUTPUT_LENGTH / MIB} MB of text`);

interface AstCall {
  readonly path: { readonly original?: unknown };
  readonly params: readonly { readonly type: string; readonly value?: unknown }[];
}

function* callsIn(node: unknown): Generator<TemplateUse> {
  if (!isObject(node)) return;
  if ('path' in node && 'params' in node) {
    const { path, params } = node as AstCall;
    const first = params[0]?.type === 'StringLiteral' ? params[0].value : undefined;
    yield { name: String(path.original), first: typeof first === 'string' ? first : undefined };
  }
  for (const part of childrenOf(node)) yield* callsIn(part);
}

const lookup: Helper = {
  arity: [2, 2],
  isLookup: true,
  run({ values: [from, name] }) {
    if (isObject(from) && Object.hasOwn(from, String(name)))
      return (from as Readonly<Record<string, unknown>>)[String(name)];
    throw new ZkdError('not-found', `"lookup" found no key ${JSON.stringify(name)}`);
  },
};

/** Wraps a helper: checks its arguments, and adds the line to its errors. */
function wrapHelper(name: string, { arity: [min, max], options = [], isLookup = false, run }: Helper) {
  return (...args: unknown[]): unknown => {
    const { hash: named, ids, loc } = args.at(-1) as HandlebarsCallOptions;
    const values = args.slice(0, -1);
    try {
      if (values.length < min || values.length > max)
        throw new ZkdError('usage', `${name} takes ${formatValueCount(min, max)}`);
      const unknown = Object.keys(named).find((option) => !options.includes(option));
      if (unknown !== undefined) throw new ZkdError('usage', `${name} has no option ${unknown}=`);
      // A name that is not a literal may come from a secret value.
      const mayShowName = !isLookup || values.at(-1) === undefined || ids?.at(-1) === null;
      return mayShowName ? run({ values, named }) : hideNameInErrors(name, () => run({ values, named }));
    } catch (error) {
      throw error instanceof ZkdError ? atLine(error, loc?.start.line) : error;
    }
  };
}

const LOOKUP_PROBLEMS: Partial<Record<ZkdError['code'], string>> = {
  'not-found': 'did not find',
  denied: 'has no permission to read',
};

/** Runs the helper called `name`, and replaces its errors by ones that do not reveal what the helper looked up. */
function hideNameInErrors(name: string, work: () => unknown): unknown {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof ZkdError)) throw error;
    const problem = LOOKUP_PROBLEMS[error.code] ?? 'cannot use';
    throw new ZkdError(error.code, `${name} ${problem} the given name, which is not shown because it may be secret`);
  }
}

const formatValueCount = (min: number, max: number): string =>
  min === max ? formatCount(min, 'value') : `${min} to ${max} values`;

/** Wraps `each` or `with` so that it rejects values other than objects, which Handlebars would treat as empty. */
function requireObjectArgument(helper: Handlebars.HelperDelegate | undefined): Handlebars.HelperDelegate {
  return function (this: unknown, ...args: unknown[]): unknown {
    const { name, loc } = args.at(-1) as HandlebarsCallOptions;
    if (args.length === 2 && isObject(args[0]))
      return helper?.apply(this, args as Parameters<Handlebars.HelperDelegate>);
    const expected =
      name === 'each' ? 'a list, such as {{#each (ls "app")}}' : 'a value with fields, such as {{#with (tree "app")}}';
    throw atLine(new ZkdError('usage', `${name} needs ${expected}`), loc?.start.line);
  };
}

function atLine(error: ZkdError, line: number | undefined): ZkdError {
  if (line === undefined) return error;
  return error.with({ message: `Line ${line} of the template: ${error.message}`, details: { line } });
}

/** Runs `work` and replaces Handlebars' errors, which may contain secret values. Only the line and a name are kept. */
function withTranslatedErrors<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof ZkdError) throw error;
    if (error instanceof RangeError)
      throw /string length/.test(error.message)
        ? outputTooLongError()
        : new ZkdError('usage', 'The template is nested too deeply');
    throw translateError(messageOf(error), (error as { readonly lineNumber?: number }).lineNumber);
  }
}

function translateError(message: string, line: number | undefined): ZkdError {
  const [, errorLine, excerpt] = /^(?:Parse|Lexical) error on line (\d+)[^\n]*\n([^\n]*)/.exec(message) ?? [];
  if (errorLine !== undefined)
    return atLine(new ZkdError('usage', `Syntax error at ${JSON.stringify(excerpt)}`), Number(errorLine));
  const [, name] = /^"([^"]*)" not defined in /.exec(message) ?? [];
  if (name !== undefined) return atLine(new ZkdError('usage', `"${name}" is not defined here`), line);
  // The name of the partial may come from a value, so it is not shown.
  if (message.startsWith('The partial ')) return new ZkdError('usage', 'Templates cannot include other templates');
  const [, mismatch] = /^(\S+ doesn't match \S+)/.exec(message) ?? [];
  if (mismatch !== undefined) return atLine(new ZkdError('usage', mismatch), line);
  return atLine(
    new ZkdError(
      'usage',
      'A field is read from a value that has no fields; put keys in quotes, such as {{get "app/db.url"}}',
    ),
    line,
  );
}
