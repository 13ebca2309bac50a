/**
 * The format of all remotes files. Each is a JSON object with `version` and `remotes`, which maps each name to the
 * values of the flags of `remote add`. Pure.
 */
import { isAbsolute } from 'node:path';
import { ZkdError } from '../../errors.js';
import { compare } from '../../runtime/compare.js';
import { isObject, newerFormatError, parseStoredObject } from '../../runtime/stored-format.js';
import { findJsonErrorLine } from '../../runtime/text/json-syntax.js';
import { ACCESS_SETTINGS, FILE_SETTINGS, type Remote, type RemoteContainers } from './remote.js';

const FORMAT_VERSION = 1;
/** An entry has its own version, so that a new kind of remote leaves the others usable. Version 2 adds `docker`. */
const ENTRY_VERSION = 2;

type Fields = Readonly<Record<string, unknown>>;

/** The content of the file. Entries stay as they were read, so that rewriting the file keeps unknown fields. */
export interface StoredRemotes {
  readonly file: string;
  readonly entries: ReadonlyMap<string, unknown>;
  readonly otherFields: Fields;
}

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

export function toEntry({ connect, docker, access, usesTicket, isProtected }: Remote): Fields {
  return {
    ...(docker && { version: ENTRY_VERSION, docker: docker.name, ...docker.engine }),
    ...(connect !== undefined && { connect }),
    ...access,
    ...(usesTicket && { kerberos: true }),
    protect: isProtected,
  };
}

function readContainers(entry: Fields, invalidField: (field: string, expected: string) => ZkdError): RemoteContainers {
  const { docker: name } = entry;
  if (typeof name !== 'string' || !/^\w/.test(name)) throw invalidField('docker', 'a project, service or container');
  // Without its engine, a remote would follow the current one.
  const flag = 'context' in entry ? 'context' : 'docker-host';
  const value = entry[flag];
  if (typeof value !== 'string' || value === '') throw invalidField(flag, 'an engine');
  return { name, engine: { [flag]: value } };
}

/** Returns the remote with this name, if any. Throws `usage` if its entry is damaged, and `refused` if it is newer. */
export function remoteIn({ file, entries }: StoredRemotes, name: string): Remote | undefined {
  if (!entries.has(name)) return undefined;
  const entry = entries.get(name);
  const invalidField = (field: string, expected: string): ZkdError =>
    damagedFileError(file, `"${field}" of remote "${name}" is not ${expected}`);
  if (!isObject(entry)) throw damagedFileError(file, `remote "${name}" is not an object`);
  const { version, connect, protect = false, kerberos = false } = entry;
  const formatError = newerFormatError(`Remote "${name}"`, { version, known: ENTRY_VERSION }, { file });
  if (formatError) throw formatError;
  const isDiscovered = connect === undefined && ('kube' in entry || 'docker' in entry);
  if (!isDiscovered && typeof connect !== 'string') throw invalidField('connect', 'a string');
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
    ...(isDiscovered && !('kube' in entry) && { docker: readContainers(entry, invalidField) }),
    access,
    ...(kerberos && { usesTicket: true }),
    isProtected: protect,
  };
}
