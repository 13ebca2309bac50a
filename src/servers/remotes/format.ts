/**
 * The format of all remotes files. Each is a JSON object with `version` and `remotes`, which maps each name to the
 * values of the flags of `remote add`. Pure.
 */
import { isAbsolute } from 'node:path';
import { ZkdError } from '../../errors.js';
import { compare } from '../../runtime/compare.js';
import { newerFormatError, parseStoredObject } from '../../runtime/stored-format.js';
import { findJsonErrorLine } from '../../runtime/text/json-syntax.js';
import { ACCESS_SETTINGS, FILE_SETTINGS, type Remote } from './remote.js';

const FORMAT_VERSION = 1;

type Fields = Readonly<Record<string, unknown>>;

/** The content of the file. Entries stay as they were read, so that rewriting the file keeps unknown fields. */
export interface StoredRemotes {
  readonly file: string;
  readonly entries: ReadonlyMap<string, unknown>;
  readonly otherFields: Fields;
}

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

function damagedFileError(file: string, problem: string): ZkdError {
  return new ZkdError('usage', `The remotes file "${file}" is damaged: ${problem}`, {
    suggestions: ['Correct the file in an editor, or remove it and add the remotes again'],
    details: { file },
  });
}

function describeInvalidJson(text: string): string {
  const line = findJsonErrorLine(text.replace(/^\uFEFF/, ''));
  return line === undefined ? 'it is not a JSON object' : `line ${line} is not valid JSON`;
}

/** Parses the file. An empty file has no remotes. */
export function parseRemotes(text: string, file: string): StoredRemotes {
  // `trim` also removes a byte order mark.
  const json = text.trim();
  if (json === '') return { file, entries: new Map(), otherFields: {} };
  const stored = parseStoredObject(json);
  if (!stored) throw damagedFileError(file, describeInvalidJson(text));
  const { version, remotes, ...otherFields } = stored;
  const formatError = newerFormatError(`The remotes file "${file}"`, { version, known: FORMAT_VERSION }, { file });
  if (formatError) throw formatError;
  if (!isObject(remotes)) throw damagedFileError(file, '"remotes" is not an object');
  return { file, entries: new Map(Object.entries(remotes)), otherFields };
}

export function formatRemotes({ entries, otherFields }: StoredRemotes): string {
  const remotes = Object.fromEntries([...entries].sort(([a], [b]) => compare(a, b)));
  return `${JSON.stringify({ version: FORMAT_VERSION, ...otherFields, remotes }, null, 2)}\n`;
}

export function toEntry({ connect, access, usesTicket, isProtected }: Remote): Fields {
  return {
    ...(connect !== undefined && { connect }),
    ...access,
    ...(usesTicket && { kerberos: true }),
    protect: isProtected,
  };
}

/** Returns the remote with this name, or undefined if there is none. Throws `usage` if its entry is damaged. */
export function remoteIn({ file, entries }: StoredRemotes, name: string): Remote | undefined {
  if (!entries.has(name)) return undefined;
  const entry = entries.get(name);
  const invalidField = (field: string, expected: string): ZkdError =>
    damagedFileError(file, `"${field}" of remote "${name}" is not ${expected}`);
  if (!isObject(entry)) throw damagedFileError(file, `remote "${name}" is not an object`);
  const { connect, protect = false, kerberos = false } = entry;
  const isOnKubernetes = connect === undefined && 'kube' in entry;
  if (!isOnKubernetes && typeof connect !== 'string') throw invalidField('connect', 'a string');
  // Without its context, a remote would follow the current one.
  if ('kube' in entry && !entry['kube-context']) throw invalidField('kube-context', 'the name of a context');
  if (typeof protect !== 'boolean') throw invalidField('protect', 'true or false');
  if (typeof kerberos !== 'boolean') throw invalidField('kerberos', 'true or false');
  const access: Record<string, string> = {};
  for (const setting of ACCESS_SETTINGS) {
    const value = entry[setting];
    if (value === undefined) continue;
    if (typeof value !== 'string') throw invalidField(setting, 'a string');
    access[setting] = value;
  }
  // A relative path would select another file in each working directory.
  const relative = FILE_SETTINGS.find((setting) => setting in access && !isAbsolute(access[setting] ?? ''));
  if (relative) throw invalidField(relative, 'an absolute path');
  return {
    name,
    connect: typeof connect === 'string' ? connect : undefined,
    access,
    ...(kerberos && { usesTicket: true }),
    isProtected: protect,
  };
}
