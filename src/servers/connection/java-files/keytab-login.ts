/** Checks a keytab and selects its principal. The library would report any problem only as missing credentials. */
import { stat } from 'node:fs/promises';
import { readFileAtMost } from '../../../runtime/streams/read-at-most.js';
import { kerberosCredential, type Credential } from '../../../zookeeper/index.js';
import { fileError } from './file-error.js';
import { isKeytab, listKeytabPrincipals } from './keytab.js';

/** The library opens the keytab again for each login, in a process that does not have zkd's file descriptors. */
async function requireRegularFile(file: string): Promise<void> {
  if (!/^\/dev\/(fd\/|stdin)/.test(file) && (await stat(file)).isFile()) return;
  throw fileError(file, 'is a keytab, which must be a regular file and not a pipe');
}

function selectPrincipal(principals: readonly string[], requested: string | undefined, file: string): string {
  // A principal without a realm is in the default realm, which only the library knows.
  const isRequested = (name: string): boolean => name === requested || name.startsWith(`${requested}@`);
  const [principal, other] = requested === undefined ? principals : principals.filter(isRequested);
  const list = principals.join(', ');
  if (principal === undefined) throw fileError(file, `has no key for ${requested}. Its principals: ${list}`);
  if (other === undefined) return principal;
  if (requested !== undefined) return requested;
  const options = `useKeyTab=true keyTab=${JSON.stringify(file)} principal=${JSON.stringify(principal)}`;
  throw fileError(
    file,
    `is a keytab with several principals: ${list}`,
    `To select one, pass a JAAS file: Client { com.sun.security.auth.module.Krb5LoginModule required ${options}; };`,
  );
}

/** Returns the login for the content of a keytab. Without `requested`, it must have only one principal. */
export async function toKeytabLogin(bytes: Buffer, file: string, requested?: string): Promise<Credential> {
  if (!isKeytab(bytes)) throw fileError(file, 'is not a keytab');
  await requireRegularFile(file);
  const principals = listKeytabPrincipals(bytes);
  if (principals === undefined) throw fileError(file, 'is a damaged keytab', 'Copy it again, as a binary file');
  if (principals.length === 0) throw fileError(file, 'is a keytab without keys');
  return kerberosCredential({ keytab: file, principal: selectPrincipal(principals, requested, file) });
}

export async function readKeytabLogin(file: string, requested: string | undefined): Promise<Credential> {
  const bytes = await readFileAtMost(file, { label: 'The keytab of the JAAS file', maxKilobytes: 1024 });
  return toKeytabLogin(bytes, file, requested);
}
