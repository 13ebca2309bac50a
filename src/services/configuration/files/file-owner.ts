/** Resolves owners of files that are given by name or number. */
import { readFile } from 'node:fs/promises';
import { invalidValue, ZkdError } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

export interface FileOwner {
  readonly uid: number;
  /** The group id, or null if any group is accepted. */
  readonly gid: number | null;
}

/**
 * Resolves `USER` or `USER:GROUP`, given as numbers or as names in `/etc/passwd` and `/etc/group`. Rejects with `usage`
 * if there is no such user or group.
 */
export async function resolveOwner(text: string): Promise<FileOwner> {
  const [, user = '', group] = /^([^:]+)(?::([^:]+))?$/.exec(text) ?? [];
  if (user === '') throw invalidValue('Owner', text, 'USER or USER:GROUP');
  const account = isNumber(user) ? { id: Number(user), gid: null } : await readAccountEntry('/etc/passwd', user);
  if (group === undefined) return { uid: account.id, gid: account.gid };
  const gid = isNumber(group) ? Number(group) : (await readAccountEntry('/etc/group', group)).id;
  return { uid: account.id, gid };
}

const isNumber = (text: string): boolean => /^\d{1,9}$/.test(text);

/** Finds a name in a passwd(5) or group(5) file. The fields are name, password, id, and for a user the group id. */
async function readAccountEntry(
  file: string,
  name: string,
): Promise<{ readonly id: number; readonly gid: number | null }> {
  const text = await readFile(file, 'utf8').catch(
    ignoreError('The error for an unknown name asks for a numeric id', { fallback: '' }),
  );
  const entries = text.split('\n').map((line) => line.split(':'));
  const [, , id, gid] = entries.find(([entryName]) => entryName === name) ?? [];
  if (id === undefined) throw new ZkdError('usage', `"${name}" was not found in ${file}: use a numeric id`);
  return { id: Number(id), gid: file === '/etc/passwd' ? Number(gid) : null };
}
