// The rules of style that neither the linter nor the formatter has. CONTRIBUTING.md explains them.
import ts from 'typescript';

const MAX_LINE_LENGTH = 120;

/** Words that names must not contain, with their replacements. Words that have a correct use, too, are not listed. */
const GLOSSARY = new Map([
  ['caution', 'warn'],
  ['complain', 'report'],
  ['cure', 'fix, remedy'],
  ['demand', 'require'],
  ['doubt', 'warning'],
  ['further', 'additional'],
  ['ground', 'context'],
  ['inquire', 'look up'],
  ['inquiry', 'lookup'],
  ['insight', 'inspector'],
  ['judge', 'evaluate'],
  ['lack', 'missing'],
  ['living', 'running, current'],
  ['meant', 'selected'],
  ['outlast', 'retry'],
  ['patience', 'timeout'],
  ['refusal', 'rejection'],
  ['silence', 'probe failure'],
  ['story', 'scenario'],
  ['talk', 'info'],
  ['trouble', 'error'],
  ['verdict', 'result'],
  ['wanted', 'desired, expected'],
]);

/** Fields of JSON documents and of stored data, which keep their names because they were released. */
const RELEASED_FIELDS = new Set(['cures', 'furtherLines', 'lacking', 'wanted']);

/**
 * Returns the violations in a source file.
 *
 * @returns {{ line: number, message: string }[]}
 */
export function findViolations(file, text) {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
  const violations = findLongComments(text);
  const visit = (node) => {
    const message = checkName(node) ?? checkParallelAssignment(node) ?? checkInnerAssignment(node, file);
    if (message) {
      const { line } = source.getLineAndCharacterOfPosition(node.getStart());
      violations.push({ line: line + 1, message });
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return violations;
}

/** The formatter wraps code, but not comments. */
function findLongComments(text) {
  const isComment = (line) => /^\s*(\/\/|\/?\*)/.test(line);
  const hasLongUrl = (line) => /https?:\/\/\S{60}/.test(line);
  return text.split('\n').flatMap((line, index) => {
    if (line.length <= MAX_LINE_LENGTH || !isComment(line) || hasLongUrl(line)) return [];
    return { line: index + 1, message: `Wrap this comment at ${MAX_LINE_LENGTH} characters.` };
  });
}

function checkName(node) {
  if (!isDeclaredName(node) || isReleasedField(node)) return undefined;
  for (const word of splitName(node.text)) {
    const entry = [word, word.replace(/(s|d|ed|ing)$/, '')].find((form) => GLOSSARY.has(form));
    if (entry) return `Rename "${node.text}": instead of "${entry}", use ${GLOSSARY.get(entry)}.`;
  }
  return undefined;
}

/** Imports and uses of a name are left out, so that a name is reported only where it is defined. */
function isDeclaredName(node) {
  if (!ts.isIdentifier(node) && !ts.isPrivateIdentifier(node)) return false;
  const { parent } = node;
  const isUse = ts.isImportSpecifier(parent) || ts.isExportSpecifier(parent) || ts.isPropertyAccessExpression(parent);
  return parent.name === node && !isUse;
}

function isReleasedField({ text, parent }) {
  const isDestructured = ts.isBindingElement(parent) && ts.isObjectBindingPattern(parent.parent);
  return RELEASED_FIELDS.has(text) && (ts.isObjectLiteralElement(parent) || ts.isTypeElement(parent) || isDestructured);
}

function splitName(name) {
  const spaced = name.replace(/([a-z\d])([A-Z])/g, '$1 $2');
  return spaced.toLowerCase().split(/[^a-z]+/);
}

function checkParallelAssignment(node) {
  const isDeclaration = ts.isVariableDeclaration(node) && ts.isArrayBindingPattern(node.name);
  const isReassignment = isAssignment(node) && ts.isArrayLiteralExpression(node.left);
  if (!isDeclaration && !isReassignment) return undefined;
  const value = isDeclaration ? node.initializer : node.right;
  const list = value && ts.isAsExpression(value) ? value.expression : value;
  // A spread, as in `const [first] = [...set]`, takes elements from one collection.
  if (!list || !ts.isArrayLiteralExpression(list) || list.elements.every(ts.isSpreadElement)) return undefined;
  return 'Assign one variable in each statement.';
}

/** Tests may record a value in a callback, as in `(value) => (seen = value)`. */
function checkInnerAssignment(node, file) {
  if (!isAssignment(node) || file.startsWith('test/')) return undefined;
  let { parent } = node;
  while (ts.isParenthesizedExpression(parent)) parent = parent.parent;
  if (ts.isExpressionStatement(parent) || ts.isForStatement(parent)) return undefined;
  return 'Make this assignment a statement of its own.';
}

function isAssignment(node) {
  if (!ts.isBinaryExpression(node)) return false;
  const { kind } = node.operatorToken;
  return kind >= ts.SyntaxKind.FirstAssignment && kind <= ts.SyntaxKind.LastAssignment;
}
