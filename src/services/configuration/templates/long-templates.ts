/**
 * Keeps long templates cheap. Handlebars' compiler needs about 30 KB for each expression, and frees that memory only
 * when it has compiled all that it was given. These functions change the syntax tree in place.
 */
type Program = hbs.AST.Program;
type Statement = hbs.AST.Statement;
type Call = hbs.AST.MustacheStatement | hbs.AST.SubExpression;

/** zkd's own helpers by name. Unlike `if` and `each`, they depend only on their arguments. */
export type PlainHelpers = ReadonlyMap<string, (...args: unknown[]) => unknown>;

const MAX_STATEMENTS = 100;
const LITERALS = ['StringLiteral', 'NumberLiteral', 'BooleanLiteral'];
/** The helper that renders a run of text and plain calls. */
export const RUN_HELPER = 'zkd-run';

const isText = (node: hbs.AST.Node): node is hbs.AST.ContentStatement => node.type === 'ContentStatement';
const isBlock = (node: hbs.AST.Node): node is hbs.AST.BlockStatement => node.type === 'BlockStatement';
const isCall = (node: hbs.AST.Node): node is Call => node.type === 'MustacheStatement' || node.type === 'SubExpression';
const nameOf = ({ path }: Call): string => (path as hbs.AST.PathExpression).original;
/** Although its type does not say so, a call without options has no hash. */
const optionsOf = ({ hash }: Partial<Call>): hbs.AST.HashPair[] => hash?.pairs ?? [];

/** Removes the statements from a template a few at a time, so that each section can be compiled by itself. */
export function* takeSections(program: Program): Generator<Program> {
  const { body } = program;
  // An inline partial is visible in the whole template.
  const definesPartial = body.some(({ type }) => type === 'DecoratorBlock');
  while (body.length > 0) {
    // A section starts with text, because Handlebars would add two numbers at its start instead of joining them.
    const end = body.findIndex((node, index) => index >= MAX_STATEMENTS && isText(node) && node.value !== '');
    yield { ...program, body: body.splice(0, definesPartial || end < 0 ? body.length : end) };
  }
}

/** Returns whether a node is a call such as `{{json (get "app/port")}}`, which does not depend on the context. */
function isPlainCall(node: hbs.AST.Node, helpers: PlainHelpers): boolean {
  if (!isCall(node) || !helpers.has(nameOf(node)) || node.params.length === 0) return false;
  const values = [...node.params, ...optionsOf(node).map(({ value }) => value)];
  return values.every((value) => LITERALS.includes(value.type) || isPlainCall(value, helpers));
}

/**
 * Replaces each run of text and plain calls in a long block by one call of {@link RUN_HELPER}. Adds the run to `runs`,
 * and passes its index to that helper.
 */
export function foldRuns(program: Program | undefined, helpers: PlainHelpers, runs: Statement[][]): void {
  // A block parameter can hide a helper.
  const { blockParams = [] }: Partial<Program> = program ?? {};
  if (!program || blockParams.some((name) => helpers.has(name))) return;
  for (const block of program.body.filter(isBlock)) {
    foldRuns(block.program, helpers, runs);
    foldRuns(block.inverse, helpers, runs);
  }
  if (program.body.length <= MAX_STATEMENTS) return;
  const body: Statement[] = [];
  let run: Statement[] | undefined;
  for (const node of program.body) {
    // Outside a run, a comment stays: the compiler applies `~` once more, which must not reach the text beyond it.
    if (node.type === 'CommentStatement') {
      if (!run) body.push(node);
      continue;
    }
    if (!isText(node) && !isPlainCall(node, helpers)) run = undefined;
    else if (!isText(node) && !run) {
      run = [];
      body.push(createRunCall(runs.length, node.loc));
      runs.push(run);
    }
    (run ?? body).push(node);
  }
  program.body = body;
}

function createRunCall(index: number, loc: hbs.AST.SourceLocation): Statement {
  const path = { type: 'PathExpression', data: false, depth: 0, parts: [RUN_HELPER], original: RUN_HELPER, loc };
  const params = [{ type: 'NumberLiteral', value: index, original: index, loc }];
  const call = { type: 'MustacheStatement', path, params, escaped: true, strip: { open: false, close: false }, loc };
  return call;
}

/** Renders a run. It calls the helpers as a compiled template does. */
export function renderRun(run: readonly Statement[], helpers: PlainHelpers): string {
  const evaluate = (node: hbs.AST.Node): unknown => {
    if (!isCall(node)) return (node as hbs.AST.StringLiteral).value;
    const hash = Object.fromEntries(optionsOf(node).map(({ key, value }) => [key, evaluate(value)]));
    const ids = node.params.map((value) => (isCall(value) ? true : null));
    return helpers.get(nameOf(node))?.(...node.params.map(evaluate), { hash, ids, loc: node.loc });
  };
  // Unlike `join`, this copies no text, so the caller can still refuse a result that is too long.
  return run.reduce((text, node) => text + ((evaluate(node) as string | undefined) ?? ''), '');
}
