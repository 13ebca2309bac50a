import { describe, expect, it } from 'vitest';
import { parseFile } from '../../../../src/services/configuration/formats/parse-file.js';
import { failureOf } from '../../../support/failure-of.js';

const parse = (name: string, text: string) =>
  parseFile(Buffer.from(text, 'latin1'), name, { app: 'app', 'skip-conditional': true });

describe.each([
  ['a.properties', '#---'],
  ['a.yaml', '---'],
])('Latin-1 in %s with --skip-conditional', (name, separator) => {
  const withCondition = (condition: string): string =>
    `a: 1\n${separator}\nspring.config.activate.${condition}\nb: café\ncafé: 1\n`;

  it('does not matter in a skipped document', async () => {
    const { values } = await parse(name, withCondition('on-cloud-platform: kubernetes'));
    expect([...values.keys()]).toEqual(['app/a']);
  });

  it('is refused in a document that is stored', async () => {
    const { message } = await failureOf(parse(name, withCondition('on-profile: dev')));
    expect(message).toMatch(/line 4: this is not valid UTF-8.*line 5: this is not valid UTF-8/s);
  });

  it('is refused in a profile', async () => {
    const { message } = await failureOf(parse(name, withCondition('on-profile: café')));
    expect(message).toContain('line 3: this is not valid UTF-8');
  });
});

it.each([
  ['a.yaml', 'a: "caf%"'],
  ['a.json', '{"a": "caf%"}'],
  ['a.properties', 'a=caf%'],
])('U+FFFD in %s is refused with the escape that stores it', async (name, text) => {
  const { suggestions } = await failureOf(parse(name, text.replace('%', '\xef\xbf\xbd')));
  expect(String(suggestions)).toContain(String.raw`write \ufffd`);
  const { values } = await parse(name, text.replace('%', String.raw`\ufffd`));
  expect(String(values.get('app/a'))).toBe('caf\ufffd');
});
