/** Reads the type that a scalar of a YAML or JSON file states. Pure. */
import type * as Yaml from 'yaml';
import { findLiteralType } from '../store/types.js';
import type { StatedType } from './configuration-file.js';

/** The comment with which an export marks a key without a stored type, so that it gets none when it is applied. */
export const UNTYPED_COMMENT = 'zkd: untyped';

export const FLOAT_TAG = 'tag:yaml.org,2002:float';

/** A scalar that is not a string. Its text is what the znode gets. */
export class TypedScalar {
  readonly type: StatedType;
  readonly #text: string;

  constructor(type: StatedType, text: string) {
    this.type = type;
    this.#text = text;
  }

  toString(): string {
    return this.#text;
  }
}

/** The tag that makes a number of a text such as `1.10`. */
export const EXPLICIT_FLOAT: Yaml.ScalarTag = {
  tag: FLOAT_TAG,
  resolve: (text, onError) =>
    findLiteralType(text) === 'number' ? new TypedScalar('number', text) : onError('not a number as JSON writes it'),
};

/** Whether a number has a zero at the end of its fraction or at the start of its exponent, as a version may have. */
export const hasRedundantZeros = (number: string): boolean => /\.\d*0($|e)|e[+-]?0\d/i.test(number);

/** Returns the typed form of a value; undefined if it is a string, or its tag has already converted it. */
export function readTypedScalar(
  { type, tag, value, source, comment }: Yaml.Scalar,
  isJson: boolean,
): TypedScalar | undefined {
  if (tag !== undefined || typeof value !== 'string') return undefined;
  if (comment?.trim() === UNTYPED_COMMENT) return new TypedScalar(null, value);
  if (type !== 'PLAIN') return undefined;
  if (source === 'null') return new TypedScalar('null', '');
  const literalType = value === '' ? undefined : findLiteralType(value);
  if (literalType === undefined) return undefined;
  if (literalType === 'number' && !isJson && hasRedundantZeros(value)) return undefined;
  return new TypedScalar(literalType, value);
}
