/**
 * Finds the secrets of an application in its container's variables, and removes secrets from its output. These rules
 * extend those of `redact.ts`, which also decide what an ensemble stores, and therefore cannot change. Pure.
 */
import { stripVTControlCharacters } from 'node:util';
import { hasCredentials, listPasswords } from './credentials.js';
import { escapeRegExp } from './escape-regexp.js';
import { linesOf } from './lines.js';
import { isSecretSetting, listSecretValues, REDACTED, Redactor } from './redact.js';
import { urlDecodeName } from './url-decode.js';

/** The ends of names that are usual for the secrets of applications, but not for the settings of ZooKeeper. */
const NAME_END = '(?:(?:api|access|private)[_-]?key|_pass|_pwd)';
const SECRET_NAME = new RegExp(`${NAME_END}$`, 'i');
const SECRET_VALUE = /(api|access|private)[_-]?key=|\bBearer \S/i;
/** Many of these variables are harmless, so records may have them. A quote loses little without their values. */
const POSSIBLE_SECRET_NAME = /(?:^|_)(?:key|pass|pw|(?<=_)pwd)(?:_?\d+)?$/i;

/** Each of these matches only the secret. */
const SECRETS_IN_TEXT: readonly RegExp[] = [
  // An HTTP header has the credentials after the name of their scheme.
  /(?<=\bAuthorization["']?[:=] ?["']?\w{1,20} )\S+/gi,
  /(?<=\bBearer )(?!tokens?\b|auth|realm=)[^\s"',;]+/gi,
  new RegExp(String.raw`(?<=${NAME_END}["']? ?[=:] ?)(?:"[^"]*"|'[^']*'|[^\s,;]+)`, 'gi'),
  // A command line, or a connection string with a short key.
  /(?<=--(?:[a-z]{1,20}-)?(?:password|secret|token) |\b(?:pwd|pass)=)[^\s,;]+/gi,
  // `user:password@host` without a scheme, but not a Kerberos principal or the digest of an image.
  /(?<=(?:^|[\s='"])(?!sasl:)[\w.-]{1,64}:)[^\s/@]+(?=@(?!sha256:)[a-z])/g,
];

/** A shorter value would match ordinary text everywhere. */
const MIN_LENGTH = 4;
/** A value that is shorter than this is redacted only as a whole word. */
const MIN_LENGTH_WITHIN_WORD = 8;
/** To redact one of these words everywhere would only reveal it, and hide what an error is about. */
const COMMON_WORD = /^(true|false|none|null|pass|passwd|password|secret|token)$/i;

interface Application {
  readonly image: string;
  readonly env: Readonly<Record<string, string>>;
}

/** Returns whether the name or the value of a variable looks secret. An empty value reveals nothing. */
export function isSecretVariable(name: string, value: string): boolean {
  if (value === '') return false;
  return SECRET_NAME.test(name) || SECRET_VALUE.test(value) || isSecretSetting(name, value) || hasCredentials(value);
}

/** Returns the texts in which a log can show a value, or a secret within it, such as the password of a URL. */
function listSpellings(value: string): string[] {
  const inText = SECRETS_IN_TEXT.flatMap((pattern) => value.match(pattern) ?? []);
  const afterUser = /^[\w.@-]+:([^/].*)/.exec(value)?.slice(1) ?? [];
  const parts = [...linesOf(value), ...listPasswords(value), ...listSecretValues(value), ...inText, ...afterUser];
  return parts.flatMap((part) => [
    part,
    urlDecodeName(part),
    JSON.stringify(part).slice(1, -1),
    new URLSearchParams({ '': part }).toString().slice(1),
  ]);
}

/** Returns the values of a container's secret variables for {@link redactOutput}, with the longest first. */
export function listSecrets({ image, env }: Application): string[] {
  const variables = Object.entries(env).filter(
    ([name, value]) => POSSIBLE_SECRET_NAME.test(name) || isSecretVariable(name, value),
  );
  const spellings = new Set(variables.flatMap(([, value]) => listSpellings(value)));
  const isDistinctive = (text: string): boolean =>
    text.length >= MIN_LENGTH && !COMMON_WORD.test(text) && !image.includes(text);
  return [...spellings].filter(isDistinctive).sort((a, b) => b.length - a.length);
}

function redactValue(text: string, secret: string): string {
  if (secret.length >= MIN_LENGTH_WITHIN_WORD) return text.replaceAll(secret, REDACTED);
  const asWord = new RegExp(String.raw`(?<![a-z\d])${escapeRegExp(secret)}(?![a-z\d])`, 'g');
  return text.replace(asWord, REDACTED);
}

/** Removes known secrets, and all that looks like a secret, from a log or from the output of a health check. */
export function redactOutput(text: string, secrets: readonly string[] = []): string {
  // Colour codes could separate a name from its value.
  const withoutKnown = secrets.reduce(redactValue, stripVTControlCharacters(text));
  const withoutRecognized = SECRETS_IN_TEXT.reduce((rest, pattern) => rest.replace(pattern, REDACTED), withoutKnown);
  return new Redactor([]).text(withoutRecognized);
}
