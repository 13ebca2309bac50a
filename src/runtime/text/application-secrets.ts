/**
 * Finds the secrets of an application in its container's variables, and removes secrets from its output. These rules
 * extend those of `redact.ts`, which also decide what an ensemble stores, and therefore cannot change. Pure.
 */
import { stripVTControlCharacters } from 'node:util';
import { hasCredentials, listPasswords } from './credentials.js';
import { linesOf } from './lines.js';
import { NAME_END, OUTPUT_PATTERNS } from './output-patterns.js';
import { findSecretRanges, isSecretSetting, listSecretValues, REDACTED, type SecretRule } from './redact.js';
import { mergeRanges, replaceRanges, type TextRange } from './text-ranges.js';
import { urlDecodeName } from './url-decode.js';

const SECRET_NAME = new RegExp(`${NAME_END}$`, 'i');
const SECRET_VALUE = /(api|access|private)[_-]?key=|\bBearer \S/i;
/** Many of these variables are harmless, but a quote loses little without their values. */
const POSSIBLE_SECRET_NAME = /(?:^|_)(?:key|pass|pw|(?<=_)pwd)(?:_?\d+)?$/i;

/** These values are no secrets, and they often explain a crash. A key in base64 has no dot, so it is no such path. */
const DURATION_NAME = /_(?:ttl|timeout)$/i;
const NUMBER = /^\d+(?:\.\d+)?$/;
const FILE_PATH = /^\/[\w.@/-]*\w\.[a-z][a-z\d]{0,9}$/i;

/** A shorter value would match ordinary text everywhere. */
const MIN_LENGTH = 4;
/** A value that is shorter than this is redacted only as a whole word. */
const MIN_LENGTH_WITHIN_WORD = 8;
/** How far beyond a cut zkd looks for the end of a secret. */
const MAX_SECRET_LENGTH = 8192;
/** To redact one of these words everywhere would only reveal it, and hide what an error is about. */
const COMMON_WORD = /^(true|false|none|null|pass|passwd|password|secret|token)$/i;

interface Application {
  readonly image: string;
  readonly env: Readonly<Record<string, string>>;
}

/** Returns whether the quotes from a container's output must omit the value of a variable. */
function isHiddenInOutput(name: string, value: string): boolean {
  if (value === '' || (DURATION_NAME.test(name) && NUMBER.test(value))) return false;
  if (SECRET_NAME.test(name) || isSecretSetting(name, value)) return true;
  if (SECRET_VALUE.test(value) || hasCredentials(value)) return true;
  return POSSIBLE_SECRET_NAME.test(name) && !FILE_PATH.test(value);
}

/** Returns the texts in which a log can show a value, or a secret within it, such as the password of a URL. */
function listSpellings(value: string): string[] {
  const inText = listSecretValues(value, OUTPUT_PATTERNS);
  const afterUser = /^[\w.@-]+:([^/].*)/.exec(value)?.slice(1) ?? [];
  const parts = [...linesOf(value), ...listPasswords(value), ...inText, ...afterUser];
  return parts.flatMap((part) => [
    part,
    urlDecodeName(part),
    JSON.stringify(part).slice(1, -1),
    new URLSearchParams({ '': part }).toString().slice(1),
  ]);
}

/** Returns the values of a container's secret variables for {@link redactOutput}. */
export function listSecrets({ image, env }: Application): string[] {
  const variables = Object.entries(env).filter(([name, value]) => isHiddenInOutput(name, value));
  const spellings = new Set(variables.flatMap(([, value]) => listSpellings(value)));
  const isDistinctive = (text: string): boolean =>
    text.length >= MIN_LENGTH && !COMMON_WORD.test(text) && !image.includes(text);
  return [...spellings].filter(isDistinctive);
}

function toWordRule(secret: SecretRule): SecretRule {
  if (typeof secret !== 'string' || secret.length >= MIN_LENGTH_WITHIN_WORD) return secret;
  return new RegExp(String.raw`(?<![a-z\d])${RegExp.escape(secret)}(?![a-z\d])`, 'g');
}

const findOutputSecrets = (text: string, secrets: readonly SecretRule[]): TextRange[] =>
  findSecretRanges(text, [...OUTPUT_PATTERNS, ...secrets.map(toWordRule)]);

/** Removes known secrets, and all that looks like a secret, from a log or from the output of a health check. */
export function redactOutput(text: string, secrets: readonly SecretRule[] = []): string {
  // Colour codes could separate a name from its value.
  const plainText = stripVTControlCharacters(text);
  return replaceRanges(plainText, findOutputSecrets(plainText, secrets), REDACTED);
}

/** Redacts a part of a text without colour codes. Only the whole text may show that the part has a secret. */
export function redactExcerpt(excerpt: string, text: string, secrets: readonly SecretRule[] = []): string {
  const offset = text.indexOf(excerpt);
  if (offset < 0) return redactOutput(excerpt, secrets);
  const inText = findOutputSecrets(text, secrets)
    .map(({ start, end }) => ({ start: Math.max(start - offset, 0), end: Math.min(end - offset, excerpt.length) }))
    .filter(({ start, end }) => start < end);
  return replaceRanges(excerpt, [...inText, ...findOutputSecrets(excerpt, secrets)], REDACTED);
}

/** Shortens a text that is redacted later. A secret at the cut is redacted now, because no rule finds a part of it. */
export function truncateOutput(text: string, maxLength: number, secrets: readonly SecretRule[] = []): string {
  if (text.length <= maxLength) return text;
  const ranges = mergeRanges(findOutputSecrets(text.slice(0, maxLength + MAX_SECRET_LENGTH), secrets));
  const atCut = ranges.find(({ start, end }) => start < maxLength && maxLength <= end);
  return atCut ? `${text.slice(0, atCut.start)}${REDACTED}` : text.slice(0, maxLength);
}
