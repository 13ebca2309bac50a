/** Reads the operands of `config set` and `config get`. No error repeats a value, which may be a secret. Pure. */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { parseKey } from '../../services/configuration/index.js';

/** Values such as `-Dmode=fast`, `/search/q=a` and `https://host/?a=b` do not start with a key. */
const ASSIGNMENT = /^([\p{L}\p{N}_][\p{L}\p{N}_[\]-]*(?:[./][\p{L}\p{N}_[\]-]+)*)=(.*)$/su;

const SET_FORMS = [cmd`zkd config set APP KEY=VALUE`, cmd`zkd config set APP/KEY VALUE`];

/** `key` is in its standard form, in which a slash follows the application. */
const isApplication = (key: string): boolean => !key.includes('/');

/** Returns the key that `KEY`, or else `APP KEY`, names. */
export function joinKey(first: string, second: string | undefined): string {
  if (second === undefined) return first;
  if (isApplication(first)) return parseKey(`${first}/${second}`);
  throw new ZkdError('usage', 'There are too many arguments: pass KEY, or APP and KEY', {
    suggestions: [cmd`zkd config export ${first.split('/', 1)}`],
  });
}

/**
 * Returns the values of `APP KEY=VALUE...` by their full keys, or undefined for `KEY [VALUE]`. The last value of a
 * repeated key wins. Throws `usage` for other operands.
 */
export function readAssignments(first: string, words: readonly string[]): ReadonlyMap<string, string> | undefined {
  const [word, another] = words;
  if (word === undefined) return undefined;
  if (another === undefined && (!isApplication(first) || isValue(word))) return undefined;
  if (!isApplication(first) || !words.every((other) => ASSIGNMENT.test(other))) {
    throw new ZkdError('usage', 'There are too many arguments', {
      suggestions: ['Put flags before "--", and quote a value that has spaces', ...SET_FORMS],
    });
  }
  if (first.includes('='))
    throw new ZkdError('usage', 'The application is missing before KEY=VALUE', { suggestions: SET_FORMS });
  return new Map(words.map((assignment) => parseAssignment(first, assignment)));
}

function parseAssignment(app: string, assignment: string): [key: string, value: string] {
  const [, name = '', value = ''] = ASSIGNMENT.exec(assignment) ?? [];
  return [joinKey(app, name), value];
}

/** Returns whether the only word after an application is a value. The padding of Base64 is no assignment. */
function isValue(word: string): boolean {
  if (!ASSIGNMENT.test(word)) return true;
  if (Buffer.from(word, 'base64').toString('base64') !== word) return false;
  if (word.endsWith('==')) return true;
  const hasBothCases = /[a-z]/.test(word) && /[A-Z]/.test(word);
  if (!hasBothCases) return false;
  throw new ZkdError('usage', 'The last argument may be a key with an empty value, or a value in Base64', {
    suggestions: ["To empty a key, pass APP/KEY and ''", 'To store Base64, pass APP/KEY and the value, or use --file'],
  });
}
