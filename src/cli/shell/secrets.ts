/** Recognises credentials in a line, to keep them out of the history and out of error messages. Pure. */
import { distance } from 'fastest-levenshtein';

/** `digest:user:password` and its relatives. ZooKeeper ignores the id in the ACL entry `auth:user:password:cdrwa`. */
const CREDENTIAL = /(?:digest|sasl|auth)['"]*[:\s]\s*['"]*[^\s:]*:([^\s,]+)/gi;
/** What follows the user in an ACL entry without a password: a hash and the permissions, or only the permissions. */
const HASH_AND_PERMISSIONS = /^[A-Za-z0-9+/]{27,86}={1,2}:[cdrwa]+['"]?$/;
const PERMISSIONS = /^[cdrwa]{1,5}['"]?$/;
/** An ACL entry with a password, even if its scheme is misspelt. */
const ENTRY_WITH_PASSWORD = /[a-z]+:[^\s:,"'/]+:([^\s,]+:[cdrwa]{1,5})(?=[\s,'"]|$)/gi;
/** An ACL entry that starts with a user and a password, because its scheme is missing. */
const ENTRY_WITHOUT_SCHEME =
  /[\s,='"](?!(?:world|ip|x509|sasl|auth|digest):)[^\s:,='"/]+:([^\s:,]+:[cdrwa]{1,5})(?=[\s,'"]|$)/g;
/** Only a user and a password, in a place where an ACL entry is expected. */
const LOGIN_AS_ENTRY =
  /(?:\b(?:setAcl|acl\s+set)\s.*?\s|--acl[=\s]\s*)['"]?(?!(?:world|ip|x509|sasl|auth|digest):)[^\s:,='"/]+:([^\s:,]+)(?=[\s,]|$)/gi;
const SECRET_PATTERNS = [CREDENTIAL, ENTRY_WITH_PASSWORD, ENTRY_WITHOUT_SCHEME, LOGIN_AS_ENTRY];
const LOGIN_WORDS = ['auth', 'authenticate', 'login'];
const MAX_TYPOS = 2;

/** Returns the parts of a line that may be passwords. */
export function findSecrets(line: string): string[] {
  if (!line.includes(':')) return [];
  const matches = SECRET_PATTERNS.flatMap((pattern) => [...line.matchAll(pattern)]);
  return matches.flatMap(([match, secret = '']) => {
    const isPlainEntry = /^(auth|sasl):/i.test(match) && PERMISSIONS.test(secret);
    return isPlainEntry || HASH_AND_PERMISSIONS.test(secret) ? [] : [secret.replace(/['"]+$/, '')];
  });
}

/** Replaces the secrets in a text. */
export function maskSecrets(text: string, secrets: readonly string[]): string {
  return secrets.reduce((masked, secret) => masked.replaceAll(`:${secret}`, ':...'), text);
}

/** Whether a line must stay out of the history. */
export function isPrivateLine(line: string): boolean {
  if (/^\s/.test(line) || /ZKD_(AUTH|TLS_PASSPHRASE)=/i.test(line)) return true;
  return mentionsAddauth(line) || findSecrets(line).length > 0;
}

/** Looks at the first words, because the line may start with "#" or `zkd znode`, or have a space in `add auth`. */
function mentionsAddauth(line: string): boolean {
  const words = line
    .toLowerCase()
    .split(/\s+/, 3)
    .map((word) => word.replace(/[^a-z/]/g, ''));
  const [first = '', second = ''] = words;
  if (LOGIN_WORDS.includes(first) || `${first}${second}`.startsWith('addauth')) return true;
  return words.some((word) => !word.includes('/') && distance(word, 'addauth') <= MAX_TYPOS);
}
