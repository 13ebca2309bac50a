/** Converts keys to environment variables of a command. Pure. */
import { isUtf8 } from 'node:buffer';
import { ZkdError } from '../../../errors.js';
import { listPrefixes, type Prefixes } from '../store/keys.js';
import type { Configuration } from '../store/read.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import { mergePrefixes } from './merge-prefixes.js';

/** Values as bytes, by variable name. */
export type Variables = ReadonlyMap<string, Buffer>;

export interface VariableNaming {
  /** The key prefix, which is left out of the variable names. */
  readonly prefix: Prefixes;
  readonly upcase: boolean;
}

/** Linux allows 32 pages for a name, a `=`, a value and a final null byte (execve(2)). */
const MAX_VARIABLE_BYTES = 128 * 1024;
/**
 * Linux allows 2 MiB for all arguments and variables of a command with the default stack limit. This leaves space for
 * the arguments and the inherited variables.
 */
const MAX_TOTAL_BYTES = 1536 * 1024;

/**
 * Converts the keys below a prefix: `app/db.url` becomes `db_url` for the prefix `app`. Throws `not-found` if there are
 * no keys, `denied` if one is not readable, `conflict` if two keys get the same name, and `usage` for a value that a
 * variable cannot contain. The error names the key.
 */
export function variablesOf(configuration: Configuration, { prefix: prefixes, upcase }: VariableNaming): Variables {
  const { keys } = mergePrefixes(configuration, prefixes, { normalize: (name) => nameOf(name, upcase) });
  const variables = new Map<string, Buffer>();
  const keysByName = new Map<string, string>();
  for (const { key, value, name: relativeName } of keys) {
    const name = nameOf(relativeName, upcase);
    const other = keysByName.get(name);
    if (other !== undefined) {
      throw new ZkdError('conflict', `"${other}" and "${key}" would both be the variable ${name}`, {
        details: { keys: [other, key], variable: name },
      });
    }
    checkValue(key, name, value);
    keysByName.set(name, key);
    variables.set(name, value);
  }
  const size = [...variables].reduce((sum, [name, value]) => sum + name.length + encodedLength(value), 0);
  if (size > MAX_TOTAL_BYTES) {
    const prefix = listPrefixes(prefixes).join(' ');
    throw new ZkdError('usage', `The keys below "${prefix}" are too large for the environment of one command`, {
      details: { prefix, keys: keys.length },
      suggestions: [advice`To write them into a file: ${cmd`zkd config render TEMPLATE`}`],
    });
  }
  return variables;
}

const encodedLength = (value: Buffer): number => (isUtf8(value) ? value.length : value.length * OCTAL_ESCAPE.length);

/** Returns the variable name for a key, with `_` for characters that a shell does not allow. */
function nameOf(relativeName: string, upcase: boolean): string {
  const name = relativeName.replace(/[^A-Za-z0-9_]/g, '_').replace(/^(?=\d)/, '_');
  return upcase ? name.toUpperCase() : name;
}

function findValueProblem(name: string, value: Buffer): string | undefined {
  if (value.includes(0)) return 'it contains null bytes';
  const maxBytes = MAX_VARIABLE_BYTES - name.length - 2;
  if (value.length > maxBytes) return `it has ${value.length} bytes, but the limit is ${maxBytes}`;
  return undefined;
}

function checkValue(key: string, name: string, value: Buffer): void {
  const problem = findValueProblem(name, value);
  if (problem === undefined) return;
  throw new ZkdError('usage', `The value of "${key}" cannot be used as a variable: ${problem}`, {
    details: { key, variable: name, dataLength: value.length },
    suggestions: [advice`To write any value into a file: ${cmd`zkd config render TEMPLATE`}`],
  });
}

export function areSameVariables(a: Variables, b: Variables): boolean {
  return a.size === b.size && [...a].every(([name, value]) => b.get(name)?.equals(value) === true);
}

/** The `printf` escape for a byte, where `ooo` stands for its octal digits. */
const OCTAL_ESCAPE = '\\0ooo';

export interface Launch {
  readonly command: readonly [string, ...string[]];
  readonly env: NodeJS.ProcessEnv;
}

/** Number of bytes of a value whose octal form fits into one variable. */
const CHUNK_BYTES = 25_000;

/**
 * Adds the variables to the command's environment. Node can pass only UTF-8 text, so binary values are passed as octal
 * escapes. A shell decodes these values and then replaces itself with the command.
 */
export function withVariables(variables: Variables, { command, env }: Launch): Launch {
  const texts = new Map<string, string>();
  const raw = new Map<string, Buffer>();
  for (const [name, value] of variables) {
    if (isUtf8(value)) texts.set(name, value.toString());
    else raw.set(name, value);
  }
  const textEnv = { ...env, ...Object.fromEntries(texts) };
  if (raw.size === 0) return { command, env: textEnv };
  const encodedEnv: Record<string, string> = {};
  const script = [...raw].map(([name, value], index) => {
    const chunkNames = Array.from(
      { length: Math.ceil(value.length / CHUNK_BYTES) },
      (_, chunk) => `ZKD_BYTES_${index}_${chunk}`,
    );
    for (const [chunk, variable] of chunkNames.entries())
      encodedEnv[variable] = toOctal(value.subarray(chunk * CHUNK_BYTES, (chunk + 1) * CHUNK_BYTES));
    // `$(...)` removes line breaks at the end, so a dot is added and removed again.
    const encoded = chunkNames.map((variable) => `$${variable}`).join('');
    const decode = `${name}=$(printf '%b.' "${encoded}") && ${name}=\${${name}%.}`;
    return `${decode} && export ${name} && unset ${chunkNames.join(' ')}`;
  });
  // The shell runs with `LC_ALL=C`, so that it does not combine bytes into characters. The original `LC_ALL` is
  // restored for the command.
  const restoreLocale = textEnv['LC_ALL'] === undefined ? 'unset LC_ALL' : 'LC_ALL=$ZKD_LC_ALL; unset ZKD_LC_ALL';
  const restorePwd = textEnv['PWD'] === undefined ? '; unset PWD' : '';
  return {
    command: [
      '/bin/sh',
      '-c',
      `${script.join(' && ')} || exit 126; ${restoreLocale}${restorePwd}; exec "$@"`,
      'sh',
      ...command,
    ],
    env: {
      ...textEnv,
      ...encodedEnv,
      LC_ALL: 'C',
      ...(textEnv['LC_ALL'] !== undefined && { ZKD_LC_ALL: textEnv['LC_ALL'] }),
    },
  };
}

const toOctal = (bytes: Buffer): string =>
  Array.from(bytes, (byte) => OCTAL_ESCAPE.replace('ooo', byte.toString(8).padStart(3, '0'))).join('');
