/** Formats the keys below a prefix as a file for other programs. */
import { ZkdError } from '../../../errors.js';
import { bytesOf, isPlainText, textOf } from './bytes-as-text.js';
import { isRelevantToPrefix, type Prefixes } from '../store/keys.js';
import type { Configuration } from '../store/read.js';
import { adviceForDeniedTypes, describeDeniedTypes } from '../store/denied-types.js';
import { variablesOf } from './variables.js';
import { formatJson } from './format-json.js';
import { formatYaml } from './format-yaml.js';
import { mergePrefixes } from './merge-prefixes.js';

export const KEY_FORMATS = ['dotenv', 'json', 'yaml', 'properties'] as const;
export type KeyFormat = (typeof KEY_FORMATS)[number];

export interface KeysRequest {
  readonly prefix: Prefixes;
  readonly format: KeyFormat;
}

/**
 * Formats the keys, each with its name relative to the prefix. `dotenv` can be read by a shell, `json` and `yaml` have
 * the stored types, and `properties` follows Java's format. Rejects with `not-found` if there are no keys, with
 * `denied` if one is not readable, with `conflict` if two keys get the same name, and with `usage` for a value that the
 * format cannot represent. The error names the key.
 */
export async function formatKeys(configuration: Configuration, { prefix, format }: KeysRequest): Promise<Buffer> {
  if (format === 'dotenv') {
    const variables = variablesOf(configuration, { prefix, upcase: true });
    return joinLines([...variables].map(([name, value]) => `${name}=${quoteForShell(textOf(value))}`));
  }
  const merged = mergePrefixes(configuration, prefix, { showsCollections: format !== 'properties' });
  const named = merged.keys;
  const ambiguous = named.find(
    (own) => own.key === own.prefix && named.some((other) => other !== own && other.name === own.name),
  );
  if (ambiguous)
    throw new ZkdError('conflict', `"${ambiguous.key}" and a key below it would both be named "${ambiguous.name}"`, {
      details: { prefix: ambiguous.prefix },
    });
  if (format !== 'properties') checkTypesReadable(configuration, prefix);
  const collections = new Map(merged.collections.map(({ name, type }) => [name, type]));
  if (format === 'yaml')
    return Buffer.from(await formatYaml(new Map(named.map((key) => [key.name, key])), { collections }));
  const texts = new Map(
    named.map(({ name, value, key, type }) => [name, { text: plainTextOf(key, value, format), type }]),
  );
  if (format === 'json') return joinLines([formatJson(texts, collections)]);
  return joinLines(
    [...texts].map(([name, { text }]) => `${escapeProperty(name, /[ =:#!]/g)}=${escapeProperty(text, /^ /g)}`),
  );
}

const joinLines = (lines: readonly string[]): Buffer => bytesOf(lines.map((line) => `${line}\n`).join(''));

function plainTextOf(key: string, value: Buffer, format: KeyFormat): string {
  const text = textOf(value);
  if (isPlainText(text)) return text;
  throw new ZkdError('usage', `The value of "${key}" is binary, which the ${format} format cannot represent`, {
    details: { key },
    suggestions: ['Use --format yaml or a template'],
  });
}

/**
 * Adds quotes only if needed. In single quotes, shells and other readers take every character literally except the
 * single quote. Compose also reads a backslash before the closing quote as an escape.
 */
function quoteForShell(text: string): string {
  if (/^[\w@%+:,./-]*$/.test(text)) return text;
  const needsDoubleQuotes = text.includes("'") || text.endsWith('\\');
  return needsDoubleQuotes ? `"${text.replace(/[\\"$`]/g, '\\$&')}"` : `'${text}'`;
}

/** Throws `denied` if the file might need a type that is not readable. */
function checkTypesReadable({ deniedTypes }: Configuration, prefix: Prefixes): void {
  const denied = deniedTypes?.find(({ scope }) => isRelevantToPrefix(scope, prefix));
  if (!denied) return;
  throw new ZkdError('denied', describeDeniedTypes(denied), {
    details: { reason: 'no-auth', key: denied.scope, path: denied.path },
    suggestions: adviceForDeniedTypes(denied),
  });
}

const NAMED_ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t', '\f': '\\f' };

/** Escapes text for `java.util.Properties`. The result is ASCII, so it does not depend on the file's encoding. */
function escapeProperty(text: string, specialCharacters: RegExp): string {
  return text
    .replace(/\\/g, '\\\\')
    .replace(specialCharacters, '\\$&')
    .replace(/[^ -~]/g, (unit) => NAMED_ESCAPES[unit] ?? `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
