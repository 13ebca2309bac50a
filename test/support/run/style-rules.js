// The rules of style that neither the linter nor the formatter has. CONTRIBUTING.md explains them.
import * as ts from 'typescript/ast';
import { parseSource } from './parse-source.js';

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

/** Stands for a substitution in the text of a template. */
const VALUE = '\0';
/** Matches a text that ends within the value of a long flag. */
const OPEN_FLAG = /(?<![\w-])--[\w\0-]+[ =](?!\()\S*$/;
const ZKD_COMMAND = /zkd (?:cluster|compose|config|containers|doctor|lb|leader|lock|remote|session|ui|znode)/;
/** The other programs that zkd suggests. Before a verb, as in "ssh exited", the name is the subject of a sentence. */
const OTHER_COMMAND =
  /(?:colima|docker|flux|helm|keytool|kinit|kubectl|openssl|podman|ssh|sudo|systemctl)(?! (?:\w+ed|always|did|has) )/;
/** Matches a text that ends within a command. A closing quote or a punctuation mark ends the command. */
const OPEN_COMMAND = new RegExp(
  `(?<![\\w./-])(?:${ZKD_COMMAND.source}|${OTHER_COMMAND.source}) (?:\\S*[^\\s",;.:] |"\\S*" )*\\S*$`,
);

/**
 * Returns the violations in a source file.
 *
 * @returns {{ line: number, message: string }[]}
 */
export function findViolations(file, text) {
  const source = parseSource(file, text);
  const violations = findLongComments(text);
  const visit = (node) => {
    const message =
      checkName(node) ??
      checkParallelAssignment(node) ??
      checkInnerAssignment(node, file) ??
      checkCommandText(node, file);
    if (message) {
      const { line } = source.getLineAndCharacterOfPosition(node.getStart());
      violations.push({ line: line + 1, message });
    }
    node.forEachChild(visit);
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

/** Users paste the commands and flags in messages into a shell, so `cmd` must quote their values. */
function checkCommandText(node, file) {
  if (!ts.isTemplateExpression(node) || !file.startsWith('src/') || isCmd(node.parent)) return undefined;
  const literals = [node.head, ...node.templateSpans.map(({ literal }) => literal)].map(({ text }) => text);
  // A single word, such as `--context=${name}`, is an element of a list of arguments.
  if (!/\s/.test(literals.join(''))) return undefined;
  const hasUnquotedValue = node.templateSpans.some(({ expression }, index) => {
    const before = literals.slice(0, index + 1).join(VALUE);
    return !isCmd(expression) && (OPEN_FLAG.test(before) || OPEN_COMMAND.test(before));
  });
  return hasUnquotedValue ? 'Build this command or flag with cmd`...`, which quotes its values.' : undefined;
}

/** Whether the node is a template with the tag `cmd`, or its conversion to a string. */
function isCmd(node) {
  if (ts.isCallExpression(node) && node.expression.getText() === 'String') return node.arguments.every(isCmd);
  return ts.isTaggedTemplateExpression(node) && node.tag.getText() === 'cmd';
}

function isAssignment(node) {
  return ts.isBinaryExpression(node) && ts.isAssignmentOperator(node.operatorToken.kind);
}
