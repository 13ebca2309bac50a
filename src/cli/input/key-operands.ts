/** Reads the operands of `config set`, `get` and `rm`. No error repeats a value, which may be a secret. Pure. */
import { ZkdError } from '../../errors.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { parseKey } from '../../services/configuration/index.js';

/** Text before the first `=` that is clearly part of a value: an option, a URL, JSON, XML or a line of a file. */
const START_OF_VALUE = /^[-<]|:\/\/|[/:][^/:?]*\?|^[{[]\s*["{[]|\n/;

/** A key may have these characters, but a command, a query or a connection string is more likely. */
const UNLIKE_A_KEY = /[\s;{]/;

const SET_FORMS = [cmd`zkd config set APP KEY=VALUE`, cmd`zkd config set APP/KEY VALUE`];

/** `key` is in its standard form, in which a slash follows the application. */
export const isApplication = (key: string): boolean => !key.includes('/');

function looksLikeAssignment(word: string): boolean {
  const [name = ''] = word.split('=', 1);
  return name !== word && !START_OF_VALUE.test(name);
}

/** Returns the key that `KEY`, or else `APP KEY`, names. `suggestions` are for two full keys. */
export function joinKey(first: string, second: string | undefined, suggestions: readonly Suggestion[]): string {
  if (second === undefined) return first;
  if (!isApplication(first))
    throw new ZkdError('usage', 'There are too many arguments: pass KEY, or APP and KEY', { suggestions });
  if (second === '') throw new ZkdError('usage', `The key after "${first}" is empty`);
  return parseKey(`${first}/${second}`);
}

/**
 * Returns the values of `APP KEY=VALUE...` or `APP/KEY=VALUE` by their full keys, or undefined for `KEY [VALUE]`. The
 * last value of a repeated key wins. Throws `usage` for other operands.
 */
export function readAssignments(
  first: string,
  words: readonly string[],
  hasFile: boolean,
): ReadonlyMap<string, string> | undefined {
  const [word, another] = words;
  if (word === undefined) return !hasFile && looksLikeAssignment(first) ? new Map([parseAssignment(first)]) : undefined;
  if (first.includes('=') && words.some(looksLikeAssignment))
    throw new ZkdError('usage', 'Several assignments need the application as the first argument', {
      suggestions: [cmd`zkd config set APP KEY=VALUE KEY=VALUE`],
    });
  const app = parseKey(first);
  if (another === undefined && (!isApplication(app) || isValue(word))) return undefined;
  if (!isApplication(app) || !words.every(looksLikeAssignment)) {
    throw new ZkdError('usage', 'There are too many arguments', {
      suggestions: ['Put flags before "--", and quote a value that has spaces', ...SET_FORMS],
    });
  }
  return new Map(words.map((assignment) => parseAssignment(`${app}/${assignment}`)));
}

/** Parses `APP/KEY=VALUE`. An error does not show the key, because it may be the start of a value. */
function parseAssignment(assignment: string): [key: string, value: string] {
  const [name = ''] = assignment.split('=', 1);
  const suggestions = [...SET_FORMS, 'To store text with "=" as the value of APP itself, use --file'];
  const invalid = (reason: string): ZkdError =>
    new ZkdError('usage', `The key in KEY=VALUE ${reason}`, { suggestions });
  if (name !== name.trimEnd()) throw invalid('ends with a space');
  if (!isValidKey(name)) throw invalid('has an empty part, or characters that ZooKeeper does not allow');
  const key = parseKey(name);
  if (isApplication(key))
    throw new ZkdError('usage', 'The application is missing before KEY=VALUE', { suggestions: SET_FORMS });
  return [key, assignment.slice(name.length + 1)];
}

function isValidKey(name: string): boolean {
  try {
    parseKey(name);
    return true;
  } catch (error) {
    if (error instanceof ZkdError) return false;
    throw error;
  }
}

/** Returns whether the only word after an application is a value. The padding of Base64 is no assignment. */
function isValue(word: string): boolean {
  if (!looksLikeAssignment(word)) return true;
  if (isBase64(word) && word.endsWith('==')) return true;
  const [name = ''] = word.split('=', 1);
  // A word that ends with a space has an error of its own.
  if (!UNLIKE_A_KEY.test(name.trimEnd()) && !endsWithBase64(word)) return false;
  throw new ZkdError('usage', 'The last argument may be KEY=VALUE, or a value that contains "="', {
    suggestions: [
      'To set a key, pass APP/KEY and the value',
      'To store the whole argument as the value of APP itself, use --file',
    ],
  });
}

const isBase64 = (text: string): boolean => Buffer.from(text, 'base64').toString('base64') === text;

/** Recognizes padded Base64, also after a label such as `base64:`. Few keys have both cases and the right length. */
function endsWithBase64(word: string): boolean {
  const text = word.slice(word.lastIndexOf(':') + 1);
  const hasOnlyPadding = /^[^=]*==?$/.test(word);
  if (!hasOnlyPadding || !isBase64(text)) return false;
  return text.endsWith('==') || (/[a-z]/.test(text) && /[A-Z]/.test(text));
}
