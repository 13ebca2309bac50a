/** Generates documents with all types of values, and writes them as JSON and YAML without the code of zkd. */
import * as fc from 'fast-check';

/** A number as text, which keeps all of its digits. */
export class Digits {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export type Value = string | boolean | null | Digits | Value[] | Map<string, Value>;

const LOOKALIKES = [
  ...['', '10', '-0', '007', '1.10', '1e3', '1E+3', '.5', '0x1f', '0o17', '0b1', '1_000', '12:30:45', '.inf', '.NaN'],
  ...['true', 'false', 'False', 'null', 'Null', '~', 'no', 'on', 'y', 'OFF', '2001-12-14', '2001-12-14 21:59:43.10 -5'],
  ...['2001-12-14T21:59:43Z', '[]', '{}', '=', '<<', '- a', 'a: b', '!secret', '*a', 'x # zkd: untyped', '---'],
];
const PIECES = [
  'a',
  'é',
  '😀',
  ' ',
  '\t',
  '\n',
  '\r',
  '#',
  ':',
  '"',
  "'",
  '\\',
  '\0',
  '\u0085',
  '\u2028',
  '\ufeff',
  '\u007f',
];
const NAMES = [
  'a',
  'b',
  'a-b',
  'A',
  '0',
  '10',
  'on',
  'null',
  'a b',
  'ü',
  '__proto__',
  'x[0]',
  'y[k]',
  '<<',
  '=',
  'a:b',
];
/** YAML 1.1 and 1.2 agree about these. */
const YAML_NUMBERS = ['0', '-0', '10', '-1.5', '0.001', '1.5e+300', '9007199254740993', '0.1000000000000000000000001'];
const JSON_NUMBERS = [...YAML_NUMBERS, '1.0', '1.10', '-0.0', '1e3', '1E-07', '2.5e3', '1e400'];

function documentWith(numbers: readonly string[]): fc.Arbitrary<Map<string, Value>> {
  const digits = fc.oneof(fc.constantFrom(...numbers), fc.bigInt({ min: -(10n ** 60n), max: 10n ** 60n }).map(String));
  const scalar = fc.oneof(
    fc.constantFrom(...LOOKALIKES),
    fc.string({ unit: fc.constantFrom(...PIECES), maxLength: 5 }),
    digits.map((text) => new Digits(text)),
    fc.constantFrom(true, false, null),
  );
  const objectOf = (value: fc.Arbitrary<Value>, minLength: number): fc.Arbitrary<Map<string, Value>> =>
    fc
      .uniqueArray(fc.tuple(fc.constantFrom(...NAMES), value), { minLength, maxLength: 4, selector: ([name]) => name })
      .map((fields) => new Map(fields));
  const valueOf = (depth: number): fc.Arbitrary<Value> => {
    if (depth === 0) return scalar;
    const inner = valueOf(depth - 1);
    // The names of more than ten elements are not sorted like their indexes.
    const longList = fc.array(scalar, { minLength: 11, maxLength: 12 });
    const lists = fc.oneof(
      { weight: 6, arbitrary: fc.array(inner, { maxLength: 3 }) },
      { weight: 1, arbitrary: longList },
    );
    return fc.oneof(scalar, lists, objectOf(inner, 0));
  };
  return objectOf(valueOf(3), 1);
}

export const jsonDocument = documentWith(JSON_NUMBERS);
export const yamlDocument = documentWith(YAML_NUMBERS);

/** Returns the document with half of the elements of each list. */
export function withShorterLists(value: Value): Value {
  if (Array.isArray(value)) return value.slice(0, value.length / 2).map(withShorterLists);
  return value instanceof Map ? new Map(Array.from(value, ([name, field]) => [name, withShorterLists(field)])) : value;
}

const quote = (text: string): string =>
  JSON.stringify(text).replace(
    /[\u007f-\u009f\u2028\ufeff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

export function toJsonText(value: Value): string {
  if (value instanceof Digits) return value.text;
  if (Array.isArray(value)) return `[${value.map(toJsonText).join(', ')}]`;
  if (!(value instanceof Map)) return typeof value === 'string' ? quote(value) : String(value);
  return `{${Array.from(value, ([name, field]) => `${quote(name)}: ${toJsonText(field)}`).join(', ')}}`;
}

/** Writes the block style. The text of a collection starts with a line break. */
export function toYamlText(value: Value, indentation = ''): string {
  const nested = (inner: Value): string => toYamlText(inner, `${indentation}  `);
  if (Array.isArray(value) && value.length > 0)
    return value.map((item) => `\n${indentation}- ${nested(item)}`).join('');
  if (!(value instanceof Map) || value.size === 0) return toJsonText(value);
  return Array.from(value, ([name, field]) => `\n${indentation}${quote(name)}: ${nested(field)}`).join('');
}
