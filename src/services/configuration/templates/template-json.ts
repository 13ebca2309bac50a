/** Converts between JSON and the values of a template. A 64-bit number keeps all its digits. */
import { randomUUID } from 'node:crypto';
import { ZkdError } from '../../../errors.js';
import { quoteLongNumbers } from '../../../runtime/text/edit-json-text.js';
import { isPlainText } from '../formats/bytes-as-text.js';
import { createPlainObject, isObject } from './template-engine.js';

/** Marks a string that stands for a number. It is random, so that no real string is taken for one. */
const NUMBER_MARKER = randomUUID();
const MARKED_NUMBER = new RegExp(`"${NUMBER_MARKER}([^"]+)"`, 'g');

/** A number that a double would round. */
class LongNumber {
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  toString(): string {
    return this.#text;
  }

  toJSON(): string {
    return NUMBER_MARKER + this.#text;
  }
}

export function toJson(value: unknown, indent: number): string | undefined {
  const check = (_: string, part: unknown): unknown => {
    if (typeof part !== 'string' || isPlainText(part)) return part;
    throw new ZkdError('usage', 'JSON cannot contain a value that is not text: encode it with base64');
  };
  return value === undefined ? undefined : JSON.stringify(value, check, indent).replace(MARKED_NUMBER, '$1');
}

function toTemplateValue(_: string, part: unknown): unknown {
  if (typeof part === 'string' && part.startsWith(NUMBER_MARKER))
    return new LongNumber(part.slice(NUMBER_MARKER.length));
  return isObject(part) && !Array.isArray(part) ? createPlainObject(Object.entries(part)) : part;
}

export function fromJson(text: string): unknown {
  try {
    return JSON.parse(quoteLongNumbers(text, NUMBER_MARKER), toTemplateValue);
  } catch {
    // The parser's message contains the value.
    throw new ZkdError('usage', 'The value to parse is not valid JSON');
  }
}
