/** Formats keys as a YAML file, for a program or for `config apply`. The YAML library is loaded on first use. */
import { isUtf8 } from 'node:buffer';
import type * as Yaml from 'yaml';
import { escapeReplacementCharacters } from '../../../runtime/text/encoding-problems.js';
import type { Collections, ValueType } from '../store/types.js';
import type { FileValue } from './configuration-file.js';
import { buildDocument, type DocumentNode } from './key-document.js';
import { COLON_IN_NAME } from './missing-spaces.js';
import { SECRET_TAG } from './parse-yaml.js';
import { FLOAT_TAG, hasRedundantZeros, UNTYPED_COMMENT } from './yaml-scalars.js';

export interface YamlValue {
  /** Null becomes `!secret`. */
  readonly value: FileValue;
  readonly type?: ValueType;
}

export interface YamlOptions {
  readonly collections?: Collections;
  /** Whether {@link parseYaml} must read the same keys, bytes and types from the file. */
  readonly isExport?: boolean;
}

/** Formats sorted keys so that readers of YAML 1.1 and 1.2 get the same data. */
export async function formatYaml(
  values: ReadonlyMap<string, YamlValue>,
  { collections = new Map(), isExport = false }: YamlOptions = {},
): Promise<string> {
  const yaml = await import('yaml');
  const content = new YamlBuilder(yaml, isExport).build(buildDocument(values, collections, { keepsIndexes: isExport }));
  const document = new yaml.Document(content, { compat: 'yaml-1.1', customTags: ['binary', NUMBER_TAG] });
  const text = document.toString({ lineWidth: 0 });
  // These characters occur only in double quotes, where the library does not escape all of them.
  return escapeReplacementCharacters(text.replace(new RegExp(UNSAFE_CHARACTER, 'g'), escapeCharacter));
}

/** Whether the YAML for a value without a type differs from that for the same value as a string. */
export const differsWithoutType = (value: Buffer): boolean =>
  isUtf8(value) && typeof toUntypedValue(value) !== 'string';

class YamlBuilder {
  readonly #yaml: typeof Yaml;
  readonly #isExport: boolean;

  constructor(yaml: typeof Yaml, isExport: boolean) {
    this.#yaml = yaml;
    this.#isExport = isExport;
  }

  build(node: DocumentNode<YamlValue>): unknown {
    if (node.kind === 'value') return this.#scalarOf(node.value);
    if (node.kind === 'list') return node.elements.map((element) => this.build(element));
    return new Map(node.fields.map((field) => [this.#nameOf(field.name), this.build(field.node)]));
  }

  /** Without quotes, a name such as `a:{b` would be read as a key and a value with a missing space after the colon. */
  #nameOf(name: string): unknown {
    return COLON_IN_NAME.test(name) || name === '=' || UNSAFE_CHARACTER.test(name) ? this.#quote(name) : name;
  }

  #scalarOf({ value, type }: YamlValue): unknown {
    if (value === null) return Object.assign(this.#quote(''), { tag: SECRET_TAG });
    if (type === 'null') return null;
    if (type === 'boolean') return value.toString() === 'true';
    if (type === 'number')
      return new NumberText(this.#isExport ? toExported(value.toString()) : toPortable(value.toString()));
    if (type === 'string' && isUtf8(value)) return this.#stringOf(value.toString());
    const untyped = toUntypedValue(value);
    if (typeof untyped === 'string') return this.#stringOf(untyped);
    if (!this.#isExport || Buffer.isBuffer(untyped)) return untyped;
    return Object.assign(this.#quote(String(untyped)), { comment: ` ${UNTYPED_COMMENT}` });
  }

  #stringOf(text: string): unknown {
    const { Scalar } = this.#yaml;
    if (text.includes('\uFFFD') || UNSAFE_CHARACTER.test(text)) return this.#quote(text);
    // Other parsers reject a plain `=`, which YAML 1.1 reserves, and tabs outside of quotes.
    if (text === '=' || /^[^\n\t]*\t[^\n]*$/.test(text)) return this.#quote(text);
    if (!text.includes('\n')) return text;
    return Object.assign(new Scalar(text), {
      type: NEEDS_QUOTES.test(text) ? Scalar.QUOTE_DOUBLE : Scalar.BLOCK_LITERAL,
    });
  }

  #quote(text: string): Yaml.Scalar {
    const { Scalar } = this.#yaml;
    return Object.assign(new Scalar(text), { type: Scalar.QUOTE_DOUBLE });
  }
}

/**
 * Matches whitespace that a YAML block scalar loses, or that the library writes incorrectly: leading whitespace,
 * whitespace at the end of a line, and empty lines at the end.
 */
const NEEDS_QUOTES = /^\s|[ \t]\n|[ \t]$|\n\n$|\r/;

/** Matches a character that some readers reject or change unless it is escaped. */
const UNSAFE_CHARACTER = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/;

const escapeCharacter = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Converts a value without a type. It is a number or boolean only if every parser returns the same text for it. */
function toUntypedValue(value: Buffer): Buffer | string | number | boolean {
  if (!isUtf8(value)) return value;
  const text = value.toString();
  if (UNSAFE_CHARACTER.test(text)) return value;
  if (text === 'true' || text === 'false') return text === 'true';
  return /^(0|-?[1-9]\d{0,14})$/.test(text) ? Number(text) : text;
}

/** A number that is written as this text, so that it keeps all of its digits. */
class NumberText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

const NUMBER_TAG: Yaml.ScalarTag = {
  tag: FLOAT_TAG,
  default: true,
  identify: (value) => value instanceof NumberText,
  resolve: (text) => new NumberText(text),
  stringify: ({ value }) => (value as NumberText).text,
};

/** YAML 1.1 reads an exponent only with a sign, and only after a decimal point. */
function toPortable(number: string): string {
  const [mantissa = '', exponent] = number.split(/e/i);
  if (exponent === undefined) return number;
  const fraction = mantissa.includes('.') ? '' : '.0';
  const sign = /^[+-]/.test(exponent) ? '' : '+';
  return `${mantissa}${fraction}e${sign}${exponent}`;
}

const toExported = (number: string): string =>
  hasRedundantZeros(number) || toPortable(number) !== number ? `!!float ${number}` : number;
