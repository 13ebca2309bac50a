/** Formats keys as a JSON file. Pure. */
import { escapeReplacementCharacters } from '../../../runtime/text/encoding-problems.js';
import type { Collections, ValueType } from '../store/types.js';
import { buildDocument, type DocumentNode } from './key-document.js';

export interface JsonValue {
  readonly text: string;
  readonly type: ValueType | undefined;
}

/** Formats the values with their types. A value without a type is a string, and a number keeps all of its digits. */
export const formatJson = (values: ReadonlyMap<string, JsonValue>, collections: Collections): string =>
  escapeReplacementCharacters(JSON.stringify(toJson(buildDocument(values, collections)), null, 2));

function toJson(node: DocumentNode<JsonValue>): unknown {
  if (node.kind === 'list') return node.elements.map(toJson);
  if (node.kind === 'object') {
    const fields = node.fields.toSorted((a, b) => a.position - b.position);
    return Object.fromEntries(fields.map((field) => [field.name, toJson(field.node)]));
  }
  const { text, type = 'string' } = node.value;
  if (type === 'string') return text;
  return type === 'null' ? null : JSON.rawJSON(text);
}
