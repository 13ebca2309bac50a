/** Formats the keys below a prefix as a file for other programs. */
import { ZkdError } from '../../../errors.js';
import { escapeReplacementCharacters } from '../../../runtime/text/encoding-problems.js';
import { bytesOf, isPlainText, textOf } from './bytes-as-text.js';
import { partsOf, type Prefixes } from '../store/keys.js';
import type { Configuration } from '../store/read.js';
import { variablesOf } from './variables.js';
import { formatYaml } from './format-yaml.js';
import { mergePrefixes } from './merge-prefixes.js';

export const KEY_FORMATS = ['dotenv', 'json', 'yaml', 'properties'] as const;
export type KeyFormat = (typeof KEY_FORMATS)[number];

export interface KeysRequest {
  readonly prefix: Prefixes;
  readonly format: KeyFormat;
}

/**
 * Formats the keys, each with its name relative to the prefix. `dotenv` can be read by a shell, `json` contains only
 * strings, and `properties` follows Java's format. Rejects with `not-found` if there are no keys, with `denied` if one
 * is not readable, with `conflict` if two keys get the same name, and with `usage` for a value that the format cannot
 * represent. The error names the key.
 */
export async function formatKeys(configuration: Configuration, { prefix, format }: KeysRequest): Promise<Buffer> {
  if (format === 'dotenv') {
    const variables = variablesOf(configuration, { prefix, upcase: true });
    return joinLines([...variables].map(([name, value]) => `${name}=${quoteForShell(textOf(value))}`));
  }
  const named = mergePrefixes(configuration, prefix);
  const ambiguous = named.find(
    (own) => own.key === own.prefix && named.some((other) => other !== own && other.name === own.name),
  );
  if (ambiguous)
    throw new ZkdError('conflict', `"${ambiguous.key}" and a key below it would both be named "${ambiguous.name}"`, {
      details: { prefix: ambiguous.prefix },
    });
  if (format === 'yaml') return Buffer.from(await formatYaml(new Map(named.map(({ name, value }) => [name, value]))));
  const texts = new Map(named.map(({ name, value, key }) => [name, plainTextOf(key, value, format)]));
  if (format === 'json') return joinLines([escapeReplacementCharacters(JSON.stringify(nestKeys(texts), null, 2))]);
  return joinLines(
    [...texts].map(([name, text]) => `${escapeProperty(name, /[ =:#!]/g)}=${escapeProperty(text, /^ /g)}`),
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

/**
 * Converts keys to nested objects. A key cannot be both a value and an object, so its children are then written next to
 * it: `db` and `db.url`. The value is always seen first, because the keys are sorted.
 */
function nestKeys(texts: ReadonlyMap<string, string>): object {
  type Folder = { [name: string]: string | Folder };
  const createFolder = (): Folder => Object.create(null) as Folder;
  const root = createFolder();
  for (const [name, text] of texts) {
    const parts = partsOf(name);
    let folder = root;
    let namePrefix = '';
    for (const part of parts.slice(0, -1)) {
      const field = `${namePrefix}${part}`;
      const next = folder[field] ?? createFolder();
      folder[field] = next;
      if (typeof next === 'string') namePrefix = `${field}.`;
      else {
        folder = next;
        namePrefix = '';
      }
    }
    folder[`${namePrefix}${parts.at(-1) ?? ''}`] = text;
  }
  return root;
}

const NAMED_ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t', '\f': '\\f' };

/** Escapes text for `java.util.Properties`. The result is ASCII, so it does not depend on the file's encoding. */
function escapeProperty(text: string, specialCharacters: RegExp): string {
  return text
    .replace(/\\/g, '\\\\')
    .replace(specialCharacters, '\\$&')
    .replace(/[^ -~]/g, (unit) => NAMED_ESCAPES[unit] ?? `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
