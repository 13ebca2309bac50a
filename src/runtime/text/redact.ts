/**
 * Removes secrets from data that is shown or exported: values of keys that look secret, and known secrets anywhere.
 * These rules also decide which settings an ensemble conceals, which is a stored format. So a rule for the output of
 * applications belongs in `application-secrets.ts`. Pure.
 */
import { findMatchRanges, findOccurrences, replaceRanges, sortRanges, type TextRange } from './text-ranges.js';

export const REDACTED = '<redacted>';

/** A known secret, or a pattern for {@link findMatchRanges} that finds secrets. */
export type SecretRule = string | RegExp;

/**
 * Matches keys whose values are secrets. Keys such as `ssl.keyStore.passwordPath` name a file, so they do not match.
 * Neither does ZooKeeper's `connection_throttle_tokens`, which is a number.
 */
const SECRET_KEY = /(password|passwd|passphrase|secret|credential|(?<!throttle_)token)(?!s?path)/i;

/** Returns whether a key's value is a secret. The super user's digest is one, because it allows offline guessing. */
export const isSecretKey = (key: string): boolean => SECRET_KEY.test(key) || /superDigest/i.test(key);

/** Returns whether a key ends like `api.key` or `db.pw`. zkd 0.11.0 and earlier have stored such values as text. */
export const endsLikeSecret = (key: string): boolean => /(key|pw)$/i.test(key);

const QUOTED_VALUE = `"[^"]*"|'[^']*'`;
/** Matches the characters at which a value without quotes ends. */
const SEPARATOR = /[\s,;]/;

/**
 * Returns the patterns for the values that follow `prefix`. They do not consume the prefix, so that it is also found
 * within another value, as in `secret: password: x`.
 */
export const matchValuesAfter = (prefix: string): RegExp[] => [
  new RegExp(`(?=["'])(?<=${prefix})(?=(?<secret>${QUOTED_VALUE}))`, 'dgi'),
  new RegExp(String.raw`(?=[^\s,;])(?<=${prefix})(?!${QUOTED_VALUE})[^\s,;]+`, 'gi'),
];

/**
 * Matches what precedes the value of `name=value` or `name: value`, such as a JVM flag or a user of a JAAS file. It is
 * matched backwards, so a lookahead after `user_` would read the rest of the name from each of its characters.
 */
const ASSIGNMENT = String.raw`(?:${SECRET_KEY.source}|superDigest|(?=\buser_\w+=")user_)[\w.-]*["']?\s*[=:]\s*`;

/** The password in `scheme://user:password@host`. The user may be empty, as in the URLs of Redis. */
const URL_PASSWORD = /(?<=:\/\/[^\s:/@]{0,200}:)[^\s/@]+(?=@)/g;

const SECRET_PATTERNS: readonly RegExp[] = [...matchValuesAfter(ASSIGNMENT), URL_PASSWORD];

/**
 * Returns what the patterns of this file and the additional rules find. Each rule reads the original text, so one more
 * rule can only hide more.
 */
export function findSecretRanges(text: string, rules: readonly SecretRule[] = []): TextRange[] {
  const ranges = [...SECRET_PATTERNS, ...rules].flatMap((rule) =>
    typeof rule === 'string' ? findOccurrences(text, rule) : findMatchRanges(text, rule),
  );
  return extendValues(text, ranges);
}

/**
 * Continues a value to the next separator if the one at which it has ended is a part of another secret, or if it goes
 * on after its closing quote, as a word of a shell may.
 */
function extendValues(text: string, ranges: readonly TextRange[]): TextRange[] {
  const extended: TextRange[] = [];
  let valueEnd = -1;
  for (const { start, end } of sortRanges(ranges)) {
    const hidesSeparator = start <= valueEnd;
    const goesOnAfterQuote = /^["']\w/.test(text.slice(end - 1, end + 1));
    const continues = end > valueEnd && (hidesSeparator || goesOnAfterQuote);
    const newEnd = continues ? findSeparator(text, end) : end;
    if (continues || SEPARATOR.test(text.charAt(end))) valueEnd = Math.max(valueEnd, newEnd);
    extended.push({ start, end: newEnd });
  }
  return extended;
}

function findSeparator(text: string, start: number): number {
  const offset = text.slice(start).search(SEPARATOR);
  return offset < 0 ? text.length : start + offset;
}

/** Secrets that are shorter than this are not redacted, because they would match ordinary text. */
const MIN_SECRET_LENGTH = 8;

/**
 * Redacts the values of secret keys, and replaces known secrets wherever they appear. Examples of known secrets are an
 * ensemble's credential `user:password` and its digest `user:hash`.
 */
export class Redactor {
  #rules: readonly SecretRule[];

  constructor(known: readonly string[]) {
    const parts = known
      .flatMap((secret) => [secret, secret.slice(secret.indexOf(':') + 1)])
      .map((secret) => secret.trim());
    this.#rules = [...new Set(parts)].filter(({ length }) => length >= MIN_SECRET_LENGTH);
  }

  /** Returns a redactor that also replaces what these patterns find. */
  withPatterns(patterns: readonly RegExp[]): Redactor {
    const extended = new Redactor([]);
    extended.#rules = [...this.#rules, ...patterns];
    return extended;
  }

  text(text: string): string {
    return replaceRanges(text, findSecretRanges(text, this.#rules), REDACTED);
  }

  /** Redacts a value completely if its key looks secret, and otherwise like any text. */
  value(key: string, value: string): string {
    return isSecretKey(key) || endsLikeSecret(key) ? REDACTED : this.text(value);
  }

  /** Redacts all strings in a nested document, according to their keys. */
  document(value: unknown, key = ''): unknown {
    if (typeof value === 'string') return this.value(key, value);
    if (Array.isArray(value)) return value.map((item) => this.document(item, key));
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, this.document(item, name)]));
  }
}

/** Matches a key such as `jmxremote.password.file`, whose value is a path. */
const FILE_KEY = /[._-]file$/i;

/** Returns the values that the patterns of this file and the additional ones find in a text, without their quotes. */
export function listSecretValues(text: string, patterns: readonly RegExp[]): string[] {
  const ranges = [...SECRET_PATTERNS, ...patterns].flatMap((pattern) => findMatchRanges(text, pattern));
  return ranges.map(({ start, end }) => text.slice(start, end).replace(/^(["'])(.*)\1$/, '$2'));
}

export const containsSecret = (text: string): boolean => new Redactor([]).text(text) !== text;

/** Returns whether the key or the value of a setting looks secret. An empty value reveals nothing. */
export function isSecretSetting(key: string, value: string): boolean {
  if (value === '') return false;
  return (isSecretKey(key) && !FILE_KEY.test(key)) || containsSecret(value);
}
