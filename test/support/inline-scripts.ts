/**
 * Finds the shell code in the strings of a TypeScript file, so that ShellCheck can read it.
 *
 * If you add a function that takes shell code, list it in `RUNNERS`.
 */
import * as ts from 'typescript/ast';
import { parseSource } from './run/parse-source.js';

type Dialect = 'sh' | 'bash';

export interface InlineScript {
  readonly line: number;
  readonly dialect: Dialect;
  /** The code, with a plain word for each interpolated value. Undefined if it is not written in this file. */
  readonly text: string | undefined;
}

/** The functions that take shell code, with the position of that argument. */
const RUNNERS: readonly (readonly [callee: RegExp, position: number, dialect: Dialect])[] = [
  [/[sS]hell\.(run|readText)$/, 0, 'sh'],
  [/^runInShell$/, 1, 'bash'],
  [/^runScript$/, 1, 'bash'],
  [/^runDataScript$/, 3, 'bash'],
];
const SCRIPT_NAME = /^script$|_SCRIPT$/;
/** Parsing only the files that match saves most of the time. */
const MAY_HAVE_SCRIPT = /'-\w*c'|shell\.|(?<!de)script/i;

/** Returns the code after `sh -c`, in the arguments of {@link RUNNERS}, and in values named `script` or `*_SCRIPT`. */
export function findInlineScripts(code: string): InlineScript[] {
  if (!MAY_HAVE_SCRIPT.test(code)) return [];
  const source = parseSource('source.ts', code);
  const nodes = listNodes(source);
  const named = nodes.flatMap(findNamedScripts).filter((value) => textOf(value) !== undefined);
  const dialects = new Map<ts.Node, Dialect>(named.map((value) => [value, 'sh']));
  for (const { argument, dialect } of nodes.flatMap(findUses))
    for (const value of resolve(argument)) dialects.set(value, dialect);
  return Array.from(dialects, ([value, dialect]) => ({
    line: source.getLineAndCharacterOfPosition(value.getStart()).line + 1,
    dialect,
    text: textOf(value),
  }));
}

function listNodes(node: ts.Node, nodes: ts.Node[] = []): ts.Node[] {
  nodes.push(node);
  node.forEachChild((child) => void listNodes(child, nodes));
  return nodes;
}

function findNamedScripts(node: ts.Node): ts.Node[] {
  if (!ts.isVariableDeclaration(node) && !ts.isPropertyAssignment(node)) return [];
  return node.initializer && SCRIPT_NAME.test(node.name.getText()) ? resolve(node.initializer) : [];
}

function findUses(node: ts.Node): { argument: ts.Node; dialect: Dialect }[] {
  if (ts.isCallExpression(node))
    return RUNNERS.flatMap(([callee, position, dialect]) => {
      const argument = node.arguments[position];
      return argument && callee.test(node.expression.getText()) ? { argument, dialect } : [];
    });
  if (!ts.isArrayLiteralExpression(node)) return [];
  const words = node.elements.map(textOf);
  return node.elements.flatMap((argument, index) => {
    const dialect = /\b(sh|bash) -\w*c$/.exec(words.slice(0, index).join(' '))?.[1];
    return dialect ? { argument, dialect: dialect as Dialect } : [];
  });
}

/** Returns the expressions that a value can come from, except for imported `.sh` files and checked commands. */
function resolve(node: ts.Node): ts.Node[] {
  if (ts.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse].flatMap(resolve);
  if (ts.isBinaryExpression(node)) return [node.left, node.right].flatMap(resolve);
  // The other elements are the arguments of the script.
  if (ts.isArrayLiteralExpression(node)) return node.elements.slice(0, 1).flatMap(resolve);
  if (ts.isCallExpression(node) && findUses(node).length > 0) return [];
  if (!ts.isIdentifier(node)) return [node];
  if (new RegExp(String.raw`^import ${node.text} from '.*\.sh'`, 'm').test(node.getSourceFile().text)) return [];
  const value = findValue(node.text, node.parent);
  return value ? resolve(value) : [node];
}

function findValue(name: string, scope: ts.Node): ts.Node | undefined {
  const statements = ts.isBlock(scope) || ts.isSourceFile(scope) ? [...scope.statements] : [];
  const variables = statements.filter(ts.isVariableStatement).flatMap((each) => [...each.declarationList.declarations]);
  const variable = variables.find((each) => each.name.getText() === name);
  if (variable) return variable.initializer;
  return ts.isSourceFile(scope) ? undefined : findValue(name, scope.parent);
}

function textOf(node: ts.Node): string | undefined {
  if (ts.isStringLiteral(node)) return node.text;
  const isRaw = ts.isTaggedTemplateExpression(node);
  const template = isRaw ? node.template : node;
  // The compiler has no `rawText` for this kind of template.
  if (ts.isNoSubstitutionTemplateLiteral(template)) return isRaw ? template.getText().slice(1, -1) : template.text;
  if (!ts.isTemplateExpression(template)) return undefined;
  const parts = [template.head, ...template.templateSpans.map(({ literal }) => literal)];
  return parts.map(({ text, rawText }) => (isRaw ? rawText : text)).join('value');
}
