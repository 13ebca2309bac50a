/**
 * Recognises credentials in what a user has entered, and masks them where a text repeats them. Only the input decides
 * what is secret, so the examples and addresses in a message stay readable. Pure.
 */
import { asShellWord } from './encode-text.js';
import { endsLikeSecret, isSecretKey } from './redact.js';
import { replaceRanges, type TextRange } from './text-ranges.js';

/** A secret, and the text directly before it, such as `user:`. */
interface Credential {
  readonly prefix: string;
  readonly secret: string;
}

/** Separates the words of an input. Patterns take it for a space, but unlike a space it also ends a password. */
const WORD_END = '\f';
const MASK = '...';

const VALUE_START = String.raw`(?<=^|[\s,='"])`;
const NO_SCHEME = String.raw`(?!(?:world|ip|x509|sasl|auth|digest|kerberos):)`;
const USER = String.raw`(?<prefix>[^\s:,='"/]{1,256}:)`;
/** A password may contain any character, so it is assumed to fill the rest of its word. */
const PASSWORD = String.raw`(?=(?<secret>[^\s][^\f]{0,8191}))`;
const PERMISSIONS = String.raw`[cdrwa]{1,5}(?=[\s,'"]|$)`;
/** What follows the user in an ACL entry without a password. */
const NO_HASH = String.raw`(?![A-Za-z0-9+/]{27,86}={1,2}:${PERMISSIONS})`;

const PATTERNS = [
  // `digest:user:password` and its relatives, but not the ACL entry `sasl:user:cdrwa` or an image's digest.
  String.raw`(?:digest|(?:sasl|auth)(?!:[^\s:]{0,256}:${PERMISSIONS}))['"]*:['"]*(?<prefix>(?!/)[^\s:,]{0,256}(?<!@sha256):)${NO_HASH}${PASSWORD}`,
  // `user:password` after a command, a flag or a variable for credentials.
  String.raw`(?:\bdigest|\baddauth(?:\s+\S+)?|[-_]auth(?:[-_]file)?(?<=\s-\S{1,256}|ZKD_\w{1,256}))['"]*[=\s]+['"]*${NO_SCHEME}${USER}${PASSWORD}`,
  // An ACL entry with a password, even if its scheme is misspelt.
  String.raw`(?<![\w:])(?!ip:)[a-z]+:${USER}${NO_HASH}(?=[^\s,]{1,256}:${PERMISSIONS})${PASSWORD}`,
  // An ACL entry that starts with a user and a password, because its scheme is missing. A volume has a path there.
  String.raw`${VALUE_START}${NO_SCHEME}${USER}${NO_HASH}(?!/|anyone:)(?=[^\s:,]{1,256}:${PERMISSIONS})${PASSWORD}`,
  // Only a user and a password where an ACL entry is expected, but not a flag's `host:port`.
  String.raw`(?:\b(?:setAcl|acl\s+set)\s.{0,8192}?\s(?!(?<=\s-\S+\s)[^\s:]+:\d)|--acl[=\s]\s*)['"]?${NO_SCHEME}${USER}(?=[^\s:,/][^\s:,]*(?:[\s,]|$))${PASSWORD}`,
  // `user:password@host`, but not `ssh://user@host`, `host:22,user@host`, `image:tag@sha256:...` or a part of a path.
  String.raw`(?:${VALUE_START}|://)${NO_SCHEME}${USER}(?!/|\d+[,/])(?<secret>\S{1,256})@(?!sha256:)`,
  String.raw`(?<prefix>https?://)(?<secret>[^\s:/@]{1,256})@`,
  String.raw`(?<prefix>PRIVATE KEY-----)(?<secret>[^\f]+)`,
].map((source) => new RegExp(source, 'gi'));

/** Matches `KEY=VALUE`, but not `--flag=VALUE` or a part of a path. */
const ASSIGNMENT = /(?<=^|[\s,='"])(?!--)(?<prefix>[\w.-]{1,256}=)(?=(?<secret>\S{1,8192}))/g;

/** The ways in which messages write a value: as it is, as JSON, as a shell word, and on one line. */
const ENCODINGS: readonly ((text: string) => string)[] = [
  (text) => text,
  (text) => JSON.stringify(text).slice(1, -1),
  (text) => asShellWord(text).replace(/^\$?'(.*)'$/s, '$1'),
  (text) => text.replace(/\s+/g, ' '),
];

function findMatches(input: string, pattern: RegExp): Credential[] {
  return Array.from(input.matchAll(pattern), ({ groups }) => ({
    prefix: groups?.['prefix'] ?? '',
    secret: groups?.['secret'] ?? '',
  }));
}

const findCredentials = (input: string): Credential[] => PATTERNS.flatMap((pattern) => findMatches(input, pattern));

/** `key=value` itself is the placeholder of many messages. */
const hasSecretEnding = (prefix: string): boolean => !/^key=$/i.test(prefix) && endsLikeSecret(prefix.slice(0, -1));

const findSecretSettings = (input: string): Credential[] =>
  findMatches(input, ASSIGNMENT).filter(({ prefix }) => isSecretKey(prefix) || hasSecretEnding(prefix));

/** Whether a line seems to contain a user's password or a private key. */
export const hasCredentials = (line: string): boolean => findCredentials(line).length > 0;

export const listPasswords = (text: string): string[] => findCredentials(text).map(({ secret }) => secret);

/** Replaces the credentials that the words of `input` contain wherever `text` repeats them. */
export function maskCredentials(text: string, input: readonly string[] = [text]): string {
  return createMask(input)(text);
}

/** Like {@link maskCredentials}, for all strings in a document. */
export function maskDocument<Document>(document: Document, input: readonly string[]): Document {
  const mask = createMask(input);
  const visit = (value: unknown): unknown => {
    if (typeof value === 'string') return mask(value);
    if (Array.isArray(value)) return value.map(visit);
    if (typeof value !== 'object' || value === null || 'toJSON' in value) return value;
    return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, visit(item)]));
  };
  return visit(document) as Document;
}

function createMask(words: readonly string[]): (text: string) => string {
  const input = words.join(WORD_END);
  const credentials = [...findCredentials(input), ...findSecretSettings(input)];
  return (text) => {
    const ranges = credentials.flatMap((credential) => findRepetitions(text, credential));
    return replaceRanges(text, ranges, MASK);
  };
}

const listEncodings = (text: string): string[] => [...new Set(ENCODINGS.map((encode) => encode(text)))];

function findRepetitions(text: string, { prefix, secret }: Credential): TextRange[] {
  const prefixes = listEncodings(prefix).filter((encoded) => text.includes(encoded));
  return prefixes.flatMap((encoded) => findAfterPrefix(text, encoded, listEncodings(secret)));
}

/** Finds a secret wherever it follows its prefix. A parser may have cut it at a separator, so its start counts too. */
function findAfterPrefix(text: string, prefix: string, spellings: readonly string[]): TextRange[] {
  const ranges: TextRange[] = [];
  let index = text.indexOf(prefix);
  while (index >= 0) {
    const start = index + prefix.length;
    const rest = text.slice(start);
    const length = Math.max(...spellings.map((spelling) => countSharedCharacters(rest, spelling)));
    if (length > 0) ranges.push({ start, end: start + length });
    // The next prefix may start within this secret, and end after it.
    index = text.indexOf(prefix, index + length + 1);
  }
  return ranges;
}

/** Returns the length of the longest common beginning that does not end within a word of `text`. */
function countSharedCharacters(text: string, secret: string): number {
  let length = 0;
  while (length < secret.length && text[length] === secret[length]) length += 1;
  while (length > 0 && /^[a-z\d]{2}$/i.test(text.slice(length - 1, length + 1))) length -= 1;
  return length;
}
