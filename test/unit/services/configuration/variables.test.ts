import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import {
  areSameVariables,
  withVariables,
  variablesOf,
} from '../../../../src/services/configuration/formats/variables.js';
import { sourcesOf } from '../../../support/template-sources.js';

type Keys = Readonly<Record<string, string | Uint8Array>>;
const variables = (keys: Keys, prefix = 'app', upcase = false) =>
  variablesOf(sourcesOf({ keys }).configuration, { prefix, upcase });
const textOf = (found: ReadonlyMap<string, Buffer>) =>
  Object.fromEntries([...found].map(([name, value]) => [name, value.toString()]));

describe('keys as variables', () => {
  it.each([
    ['app', false, { db_url: '1', a_b_c: '2', _0: '3' }],
    ['app', true, { DB_URL: '1', A_B_C: '2', _0: '3' }],
    ['app/db', false, undefined],
  ])('are named relative to the prefix %j', (prefix, upcase, expected) => {
    const keys: Keys =
      prefix === 'app' ? { 'app/db.url': '1', 'app/a-b.c': '2', 'app/0': '3' } : { 'app/db.url': '1', 'app/db': '2' };
    expect(textOf(variables(keys, prefix, upcase))).toEqual(expected ?? { url: '1', db: '2' });
  });

  it.each([
    ['there are none', {}, 'not-found', 'There are no keys below "app"'],
    [
      'two have one name',
      { 'app/a.b': '1', 'app/a_b': '2' },
      'conflict',
      '"app/a.b" and "app/a_b" would both be the variable a_b',
    ],
    [
      'one has a null byte',
      { 'app/a': 'secret\0' },
      'usage',
      'The value of "app/a" cannot be used as a variable: it contains null bytes',
    ],
    [
      'one is too long',
      { 'app/a': 'x'.repeat(131_070) },
      'usage',
      'The value of "app/a" cannot be used as a variable: it has 131070 bytes, but the limit is 131069',
    ],
  ])('are rejected if %s', (_, keys, code, message) => {
    expect(() => variables(keys)).toThrow(expect.objectContaining({ code, message }) as Error);
  });

  it('are rejected if their total encoded size is too large', () => {
    const of = (count: number, byte: number) =>
      Object.fromEntries(Array.from({ length: count }, (_, index) => [`app/k${index}`, Buffer.alloc(100_000, byte)]));
    expect(variables(of(15, 0x78)).size).toBe(15);
    expect(variables(of(3, 0xff)).size).toBe(3);
    for (const [count, byte] of [
      [16, 0x78],
      [4, 0xff],
    ] as const)
      expect(() => variables(of(count, byte))).toThrow('too large for the environment of one command');
  });

  it('are rejected if one is not readable', () => {
    const { configuration } = sourcesOf({ keys: { 'app/a': '1' }, denied: ['/config/app/b'] });
    expect(() => variablesOf(configuration, { prefix: 'app', upcase: false })).toThrow(
      'No permission to read "/config/app/b"',
    );
  });

  it('are equal if all names and values are equal', () => {
    const one = variables({ 'app/a': '1', 'app/b': '2' });
    expect(areSameVariables(one, variables({ 'app/b': '2', 'app/a': '1' }))).toBe(true);
    expect(areSameVariables(one, variables({ 'app/a': '1', 'app/b': '3' }))).toBe(false);
    expect(areSameVariables(one, variables({ 'app/a': '1' }))).toBe(false);
  });
});

describe('a command', () => {
  const read = (keys: Keys, env: NodeJS.ProcessEnv, shell?: string): Record<string, Buffer> => {
    const { command, env: fullEnv } = withVariables(variables(keys), { command: ['/usr/bin/env', '-0'], env });
    const [file, ...rest] = command;
    const { stdout } = spawnSync(shell !== undefined && file === '/bin/sh' ? shell : file, rest, {
      env: fullEnv,
      argv0: file,
      maxBuffer: 2 ** 24,
    });
    const entries = stdout.toString('latin1').split('\0').slice(0, -1);
    return Object.fromEntries(
      entries.map((entry) => [
        entry.slice(0, entry.indexOf('=')),
        Buffer.from(entry.slice(entry.indexOf('=') + 1), 'latin1'),
      ]),
    );
  };
  /** Returns the names without those that bash always adds. On many systems, /bin/sh is bash. */
  const namesIn = (found: Record<string, Buffer>): string[] =>
    Object.keys(found)
      .filter((name) => !['_', 'SHLVL'].includes(name))
      .sort();
  const text = Buffer.from(`a "b" 'c'\n\\n $HOME \`x\` ü\n\n`);

  it('can be started with the maximum size of variables', () => {
    const values = (count: number, byte: number) =>
      Object.fromEntries(Array.from({ length: count }, (_, index) => [`app/k${index}`, Buffer.alloc(100_000, byte)]));
    expect(Object.keys(read(values(15, 0x78), {}))).toHaveLength(15);
    expect(namesIn(read(values(3, 0xff), {}))).toHaveLength(3);
  });

  it('gets the keys in addition to its environment, which they override', () => {
    expect(read({ 'app/a': text, 'app/b': '' }, { a: 'old', c: 'kept' })).toEqual({
      a: text,
      b: Buffer.alloc(0),
      c: Buffer.from('kept'),
    });
  });

  it.each(['/bin/sh', '/bin/bash'])('receives all bytes except zero unchanged through %s', (shell) => {
    const all = Buffer.from(Array.from({ length: 255 }, (_, index) => index + 1));
    const large = Buffer.from(randomBytes(131_000).map((byte) => byte || 0xff));
    const found = read(
      { 'app/all': Buffer.concat([all, text]), 'app/large': large, 'app/text': text },
      { c: 'kept', LC_ALL: 'C.UTF-8' },
      shell,
    );
    expect(namesIn(found)).toEqual(['LC_ALL', 'all', 'c', 'large', 'text']);
    expect([found['LC_ALL']?.toString(), found['all'], found['text']]).toEqual([
      'C.UTF-8',
      Buffer.concat([all, text]),
      text,
    ]);
    expect(found['large']?.equals(large)).toBe(true);
  });
});
