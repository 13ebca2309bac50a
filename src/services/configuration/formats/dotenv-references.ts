/** Expands `$NAME`, `${NAME}` and `${NAME:-DEFAULT}` as docker compose does, but never from the environment. Pure. */
import { ZkdError } from '../../../errors.js';
import { MAX_MEGABYTES } from './configuration-file.js';
import { MIB } from '../../../runtime/bytes.js';

type Variables = ReadonlyMap<string, string>;

const MAX_DEPTH = 20;
const KEEP_DOLLAR_HINT = 'or put the value in single quotes to keep the "$"';
// No message names the variable, because it may be a part of a password.
const UNDEFINED_VARIABLE = `the value refers to a variable that no earlier line defines: define it, ${KEEP_DOLLAR_HINT}`;
const INVALID_REFERENCE = `the value has an invalid reference: write \${NAME} or \${NAME:-DEFAULT}, ${KEEP_DOLLAR_HINT}`;
const REQUIRED_VARIABLE = 'the value requires a variable that is not set on an earlier line';
export const VALUES_TOO_LARGE = `the values exceed ${MAX_MEGABYTES} MB after their variables are expanded`;
export const MAX_LENGTH = MAX_MEGABYTES * MIB;

/** Expands the references in a value. Throws `usage` for an invalid one, or an unknown variable without a default. */
export function expandReferences(text: string, variables: Variables, depth = 0): string {
  if (depth > MAX_DEPTH) throw new ZkdError('usage', INVALID_REFERENCE);
  const reference = /\$(?:\$|\{|[a-z_]\w*)/gi;
  let result = '';
  let position = 0;
  for (let match = reference.exec(text); match; match = reference.exec(text)) {
    result += text.slice(position, match.index);
    position = reference.lastIndex;
    if (match[0] === '$$') result += '$';
    else if (match[0] === '${') {
      const end = findClosingBrace(text, position);
      result += evaluate(text.slice(position, end), variables, depth);
      position = end + 1;
      reference.lastIndex = position;
    } else result += evaluate(match[0].slice(1), variables, depth);
    if (result.length > MAX_LENGTH) throw new ZkdError('usage', VALUES_TOO_LARGE);
  }
  return result + text.slice(position);
}

function findClosingBrace(text: string, start: number): number {
  let depth = 1;
  for (let index = start; index < text.length && text[index] !== '\n'; index += 1) {
    if (text[index] === '{') depth += 1;
    if (text[index] === '}') depth -= 1;
    if (depth === 0) return index;
  }
  throw new ZkdError('usage', INVALID_REFERENCE);
}

/** Evaluates a variable name, or the expression between the braces of a reference. */
function evaluate(expression: string, variables: Variables, depth: number): string {
  const [, name, colon, operator, argument = ''] = /^([a-z_]\w*)(?:(:?)([-+?])(.*))?$/is.exec(expression) ?? [];
  if (name === undefined) throw new ZkdError('usage', INVALID_REFERENCE);
  const value = variables.get(name);
  const isSet = value !== undefined && (colon !== ':' || value !== '');
  if (operator === '+') return isSet ? expandReferences(argument, variables, depth + 1) : '';
  if (isSet) return value;
  if (operator === '-') return expandReferences(argument, variables, depth + 1);
  throw new ZkdError('usage', operator === '?' ? REQUIRED_VARIABLE : UNDEFINED_VARIABLE);
}
