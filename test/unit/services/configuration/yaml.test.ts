// @module-tag long
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { FileValue } from '../../../../src/services/configuration/formats/configuration-file.js';
import { formatYaml } from '../../../../src/services/configuration/formats/format-yaml.js';
import { parseYaml } from '../../../../src/services/configuration/formats/parse-yaml.js';
import { failureOf } from '../../../support/failure-of.js';

const textsOf = async (yaml: string): Promise<Record<string, string | null>> => {
  const { values } = await parseYaml(Buffer.from(yaml), 'config.yaml');
  return Object.fromEntries(Array.from(values, ([key, value]) => [key, value && value.toString()]));
};

/** Each level of aliases expands to nine copies of the previous one. */
const aliasesOfAliases = (first: string): string =>
  [`x0: &a0 ${first}`, ...Array.from({ length: 9 }, (_, n) => `x${n + 1}: &a${n + 1} [${`*a${n}, `.repeat(9)}]`)].join(
    '\n',
  );

describe('a file', () => {
  it('separates keys by nesting, dots and slashes alike', async () => {
    expect(
      await textsOf('shop:\n  db:\n    url: a\n    pool.size: b\n  db.user: c\nshop,prod/db/url: d\nplain: e\n'),
    ).toEqual({
      'shop/db.url': 'a',
      'shop/db.pool.size': 'b',
      'shop/db.user': 'c',
      'shop,prod/db.url': 'd',
      plain: 'e',
    });
  });

  it('keeps text as it is written, and reads bytes from base64', async () => {
    const yaml =
      'a:\n  zip: 010\n  on: yes\n  rate: 1.10\n  time: 12:30\n  empty: ""\n  lines: |\n    one\n    two\n  quoted: "~"\n';
    expect(await textsOf(yaml)).toEqual({
      'a/zip': '010',
      'a/on': 'yes',
      'a/rate': '1.10',
      'a/time': '12:30',
      'a/empty': '',
      'a/lines': 'one\ntwo\n',
      'a/quoted': '~',
    });
    const { values } = await parseYaml(Buffer.from('a: {logo: !!binary "/wA="}'), 'x');
    expect(values.get('a/logo')).toEqual(Buffer.from([0xff, 0x00]));
  });

  it('supports lists as Spring reads them, anchors and merge keys', async () => {
    const yaml = 'base: &base {size: 1, at: x}\nshop: {<<: *base, size: 2, hosts: [a, {name: b}]}';
    expect(await textsOf(yaml)).toEqual({
      'base/size': '1',
      'base/at': 'x',
      'shop/size': '2',
      'shop/at': 'x',
      'shop/hosts[0]': 'a',
      'shop/hosts[1].name': 'b',
    });
  });

  it('covers the applications that it names, including one without keys', async () => {
    const { apps, values } = await parseYaml(Buffer.from('shop: {a: !secret }\nold: {}\n'), 'x');
    expect([...apps]).toEqual(['shop', 'old']);
    expect([...values]).toEqual([['shop/a', null]]);
  });

  it.each([
    ['a:\n  b:\n', 'line 2: the value is missing'],
    ['a: {b: ~}', 'line 1: the value is missing'],
    ['a: {b: 1, b: 2}', 'line 1: the key occurs twice'],
    ['a: {b.c: 1, b: {c: 2}}', '"a/b.c" occurs twice'],
    ['a: {b..c: 1}', 'Invalid key "a.b..c"'],
    ['a: {b: !!binary "&&&"}', 'line 1: not valid base64'],
    ['a: {b: !custom x}', 'line 1: unknown tag'],
    ['a: *none', 'line 1: unknown alias'],
    ['a: &a {b: *a}', 'contains itself'],
    ['a: 1\n---\nb: 2', 'line 2: a second document starts here'],
    ['- a\n- b', 'a mapping of applications'],
    ['just text', 'a mapping of applications'],
    ['', 'a mapping of applications'],
  ])('is rejected as %j with the location and the problem', async (yaml, problem) => {
    const error = await failureOf(parseYaml(Buffer.from(yaml), 'config.yaml'));
    expect(error.code).toBe('usage');
    expect(error.message).toContain('config.yaml is not valid');
    expect(error.message).toContain(problem);
  });

  it.each([
    ['levels', `a: ${'['.repeat(101)}${']'.repeat(101)}`, 'line 1: it is nested more than 100 levels deep'],
    ['levels than the library can take', `a: ${'['.repeat(5000)}`, 'line 1: it is nested more than 100 levels deep'],
    ['aliases', `a: &a x\nb: {c: [${'*a, '.repeat(10_001)}]}`, 'line 2: it has more than 10000 aliases'],
    [
      'keys',
      aliasesOfAliases('{a: 1, b: 1, c: 1, d: 1, e: 1, f: 1, g: 1, h: 1, i: 1}'),
      'it has more than 100000 keys or 64 MB of values',
    ],
    [
      'megabytes',
      `a: &a ${'x'.repeat(1e6)}\nb: [${'*a, '.repeat(70)}]`,
      'it has more than 100000 keys or 64 MB of values',
    ],
  ])('is rejected if it has too many %s', async (_, yaml, problem) => {
    const { code, details } = await failureOf(parseYaml(Buffer.from(yaml), 'x'));
    expect([code, details['problems']]).toEqual(['usage', [expect.stringContaining(problem) as string]]);
  });

  it('can have any number of aliases for one anchor', async () => {
    const { values } = await parseYaml(Buffer.from(`a: &a {b: 1}\nc: [${'*a, '.repeat(5000)}]`), 'x');
    expect(values.size).toBe(5001);
  });

  it('has at most twenty problems listed, followed by the number of the others', async () => {
    const { message } = await failureOf(parseYaml(Buffer.from(`a: {${'b: , '.repeat(50)}}`), 'x'));
    expect(message.split('\n')).toHaveLength(22);
    expect(message).toMatch(/and \d+ more$/);
  });

  it('is rejected if it is not text', async () => {
    expect((await failureOf(parseYaml(Buffer.from('a: {b: \u00fc}', 'latin1'), 'x'))).message).toContain(
      'line 1: this is not valid UTF-8',
    );
  });

  it.each([
    'a: {b: "hidden\nc: 1',
    "a: {b: 'x' hidden}",
    'a:\n  b: hidden: hidden\n',
    'a:\n    b: 1\n  hidden\n',
    'a: {b: "\\hidden"}',
    'a: {b: *hidden}',
    'a: {b: @hidden}',
    'a: ]hidden',
    'a: {b: !!binary hidden.}',
    'a: !hidden x',
    '%hidden\n---\na: 1',
  ])('is never quoted in an error: %j', async (yaml) => {
    const error = await failureOf(parseYaml(Buffer.from(yaml), 'x'));
    expect(JSON.stringify([error.message, error.details, error.suggestions])).not.toContain('hidden');
  });
});

describe('a YAML file of keys without types', () => {
  it('is nested, and has numbers without quotes', async () => {
    const values = {
      'shop/db.url': 'x',
      'shop/db.port': '5432',
      'shop/db.zip': '010',
      'shop/on': 'true',
      'shop,prod/on': 'no',
    };
    const given = new Map(Object.entries(values).map(([key, value]) => [key, { value: Buffer.from(value) }]));
    expect(await formatYaml(given)).toBe(
      'shop:\n  db:\n    url: x\n    port: 5432\n    zip: "010"\n  "on": true\nshop,prod:\n  "on": "no"\n',
    );
  });

  it('has no characters that other parsers treat as line breaks', async () => {
    for (const end of ['\u0085', '\u2028', '\u2029'])
      expect(await formatYaml(new Map([['shop/a', { value: Buffer.from(`x${end}y`) }]]))).toContain('!!binary');
  });

  it('is read back unchanged, whatever its keys and values contain', async () => {
    const name = fc.string({ minLength: 1, unit: fc.constantFrom(...Array.from('ab01-_:#&*!%@`{}[],"\' ~yn<ü日')) });
    const key = fc
      .array(name, { minLength: 1, maxLength: 4 })
      .map(([app = '', ...rest]) => (rest.length === 0 ? app : `${app}/${rest.join('.')}`));
    const text = fc.oneof(
      fc.string({ unit: 'binary' }),
      fc.string({ unit: fc.constantFrom('\n', ' ', '\r', '\t', 'a', '#', ':', '\u0085', '\u2028', '\ufeff') }),
    );
    const value = fc.oneof(
      fc.uint8Array().map((bytes) => Buffer.from(bytes)),
      text.map((chars) => Buffer.from(chars)),
      fc
        .constantFrom(
          '',
          '~',
          'null',
          'true',
          'False',
          '0',
          '-0',
          '007',
          '1e3',
          '0x1f',
          '.5',
          '1_000',
          '999999999999999',
          '12345678901234567890',
          '<<',
        )
        .map((chars) => Buffer.from(chars)),
      fc.constant(null),
    );
    await fc.assert(
      fc.property(
        fc.uniqueArray(fc.tuple(key, value), { minLength: 1, selector: ([name]) => name }),
        async (entries) => {
          const values = new Map<string, FileValue>(entries);
          const keys = new Map(entries.map(([name, bytes]) => [name, { value: bytes }]));
          const read = await parseYaml(Buffer.from(await formatYaml(keys, { isExport: true })), 'x');
          expect(new Map([...read.values].sort())).toEqual(new Map([...values].sort()));
        },
      ),
      { numRuns: 100 },
    );
  });
});
