import { describe, expect, it } from 'vitest';
import * as yaml from 'yaml';
import { parseFile } from '../../../../src/services/configuration/formats/parse-file.js';
import { checkYamlSize } from '../../../../src/services/configuration/formats/size-limits.js';
import { failureOf } from '../../../support/failure-of.js';

const repeat = (count: number, partOf: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => partOf(index)).join('');
const keys = (count: number): string => repeat(count, (index) => `  k${index}: v\n`);
const parse = (name: string, text: string) => parseFile(Buffer.from(text), name, { app: 'app' });

describe('a file that would exhaust the heap', () => {
  it.each<[string, string, () => string]>([
    ['a.yaml', 'too many keys or too much text', () => '---\n'.repeat(200_000)],
    ['a.json', 'too many keys or too much text', () => `{"a":"${'x'.repeat(15e6)}"}`],
    ['a.properties', 'more than 1000000 lines', () => '\r'.repeat(1_000_001)],
    ['a.env', 'more than 2000000 escapes and references', () => `A=${'$'.repeat(2_000_001)}`],
    ['a.json', 'more than 2000000 brackets', () => '['.repeat(2_000_001)],
    ['a.env', 'more than 1000 parts', () => `A${'.b'.repeat(1001)}=1`],
    ['a.env', 'more than 300000 folders', () => repeat(10_001, (index) => `A${index}${'.b'.repeat(30)}=1\n`)],
    ['a.env', 'too many indexes', () => `A${'[0]'.repeat(10_000)}=1`],
    ['a.yaml', 'the full names of its keys exceed 16 MB', () => `? ${'n'.repeat(1e6)}\n:\n${keys(20)}`],
    ['a.yaml', 'more than 100000 keys', () => `a: &a\n${keys(1000)}b: {<<: [${'*a, '.repeat(1000)}]}`],
    ['a.yaml', 'a merged mapping or a key contains itself', () => 'a: &a {<<: *a}'],
    [
      'a.properties',
      'each of their profiles',
      () => `spring.profiles=${repeat(400, (index) => `p${index},`)}\n${keys(400)}`,
    ],
  ])('is refused as %s with "%s"', async (name, problem, createText) => {
    const { code, message } = await failureOf(parse(name, createText()));
    expect(code).toBe('usage');
    expect(message).toContain(problem);
  });
});

it('100,000 short keys pass the check, even if each has a parent and two comments', () => {
  const text = repeat(100_000, (index) => `# About ${index}\ngroup${index}:\n  key: value-${index} # A comment\n`);
  expect(() => checkYamlSize(yaml, text, 'a.yaml')).not.toThrow();
});

it('a file with more problems than a function can have arguments is refused with the first ones', async () => {
  const { message } = await failureOf(parse('a.env', '?\n'.repeat(200_000)));
  expect(message).toContain('and 199980 more');
});
