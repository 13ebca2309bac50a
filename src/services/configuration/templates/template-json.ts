/** Converts between JSON and the values of a template. A 64-bit number keeps all its digits. */
import { ZkdError } from '../../../errors.js';
import { isRounded } from '../../../runtime/text/edit-json-text.js';
import { isPlainText } from '../formats/bytes-as-text.js';
import { createPlainObject, isObject } from './template-engine.js';

/** A number that a double would round. */
class LongNumber {
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  toString(): string {
    return this.#text;
  }

  toJSON(): RawJSON {
    return JSON.rawJSON(this.#text);
  }
}

export function toJson(value: unknown, indent: number): string | undefined {
  const check = (_: string, part: unknown): unknown => {
    if (typeof part !== 'string' || isPlainText(part)) return part;
    throw new ZkdError('usage', 'JSON cannot contain a value that is not text: encode it with base64');
  };
  return JSON.stringify(value, check, indent);
}

function toTemplateValue(_: string, part: unknown, { source }: { source?: string }): unknown {
  if (source !== undefined && isRounded(source)) return new LongNumber(source);
  return isObject(part) && !Array.isArray(part) ? createPlainObject(Object.entries(part)) : part;
}

export function fromJson(text: string): unknown {
  try {
    return JSON.parse(text, toTemplateValue);
  } catch {
    // The parser's message contains the value.
    throw new ZkdError('usage', 'The value to parse is not valid JSON');
  }
}
