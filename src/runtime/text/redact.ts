/**
 * Removes secrets from data that is shown or exported: values of keys that look secret, and known secrets anywhere.
 * These rules also decide which settings an ensemble conceals, which is a stored format. So a rule for the output of
 * applications belongs in `application-secrets.ts`. Pure.
 */

export const REDACTED = '<redacted>';

/**
 * Matches keys whose values are secrets. Keys such as `ssl.keyStore.passwordPath` name a file, so they do not match.
 * Neither does ZooKeeper's `connection_throttle_tokens`, which is a number.
 */
const SECRET_KEY = /(password|passwd|passphrase|secret|credential|(?<!throttle_)token)(?!s?path)/i;

/** Returns whether a key's value is a secret. The super user's digest is one, because it allows offline guessing. */
export const isSecretKey = (key: string): boolean => SECRET_KEY.test(key) || /superDigest/i.test(key);

/**
 * Matches `name=value` and `name: value` in any text, such as JVM flags or the users of a JAAS file. The match starts
 * at the word that indicates a secret, because the part of the name before it may be long.
 */
const ASSIGNMENT = new RegExp(
  `((?:${SECRET_KEY.source}|superDigest|\\buser_(?=\\w+="))[\\w.-]*["']?\\s*[=:]\\s*)("[^"]*"|'[^']*'|[^\\s,;]+)`,
  'gi',
);

/** The password in `scheme://user:password@host`. The user may be empty, as in the URLs of Redis. */
const URL_PASSWORD = /(?<=:\/\/[^\s:/@]{0,200}:)[^\s/@]+(?=@)/g;

/** Secrets that are shorter than this are not redacted, because they would match ordinary text. */
const MIN_SECRET_LENGTH = 8;

/**
 * Redacts the values of secret keys, and replaces known secrets wherever they appear. Examples of known secrets are an
 * ensemble's credential `user:password` and its digest `user:hash`.
 */
export class Redactor {
  readonly #secrets: readonly string[];

  constructor(known: readonly string[]) {
    const parts = known
      .flatMap((secret) => [secret, secret.slice(secret.indexOf(':') + 1)])
      .map((secret) => secret.trim());
    this.#secrets = [...new Set(parts)].filter(({ length }) => length >= MIN_SECRET_LENGTH);
  }

  text(text: string): string {
    const withoutKnownSecrets = this.#secrets.reduce((rest, secret) => rest.replaceAll(secret, REDACTED), text);
    // Keep only the first group, the name; the pattern's other groups are not needed.
    const withoutSecretValues = withoutKnownSecrets.replace(
      ASSIGNMENT,
      (...found: string[]) => `${found[1] ?? ''}${REDACTED}`,
    );
    return withoutSecretValues.replace(URL_PASSWORD, REDACTED);
  }

  /** Redacts a value completely if its key looks secret, and otherwise like any text. */
  value(key: string, value: string): string {
    return isSecretKey(key) ? REDACTED : this.text(value);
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

/** Returns the values that {@link Redactor} recognizes in a text. */
export function listSecretValues(text: string): string[] {
  const assigned = Array.from(text.matchAll(ASSIGNMENT), (match) => match.at(-1) ?? '');
  return [...assigned.map((value) => value.replace(/^(["'])(.*)\1$/, '$2')), ...(text.match(URL_PASSWORD) ?? [])];
}

export const containsSecret = (text: string): boolean => new Redactor([]).text(text) !== text;

/** Returns whether the key or the value of a setting looks secret. An empty value reveals nothing. */
export function isSecretSetting(key: string, value: string): boolean {
  if (value === '') return false;
  return (isSecretKey(key) && !FILE_KEY.test(key)) || containsSecret(value);
}
