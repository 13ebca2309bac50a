import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { expectationAt, type Expectation } from '../../../../src/cli/completion/expected.js';
import type { Surface, SurfaceFlag } from '../../../../src/cli/completion/line.js';

const boolean = (name: string, more: Partial<SurfaceFlag> = {}): SurfaceFlag => ({
  name,
  type: 'boolean',
  summary: `${name}.`,
  ...more,
});
const option = (name: string, more: Partial<SurfaceFlag> = {}): SurfaceFlag => ({
  name,
  type: 'option',
  summary: `${name}.`,
  ...more,
});
const byName = (...flags: SurfaceFlag[]) => Object.fromEntries(flags.map((flag) => [flag.name, flag]));
const name = { name: { name: 'name' } };

const SURFACE: Surface = {
  topics: [{ name: 'cluster', description: 'Ensembles.' }],
  commands: [
    {
      id: 'cluster:rm',
      summary: 'Remove.',
      args: name,
      flags: byName(
        boolean('force'),
        boolean('wait', { allowNo: true }),
        boolean('secret', { hidden: true }),
        option('cluster'),
        option('member', { multiple: true }),
        option('pull', { options: ['missing', 'always'] }),
        option('client-port', { helpValue: 'PORT|auto' }),
        option('output', { char: 'o', options: ['table', 'name'] }),
        option('file', { char: 'f', helpValue: 'zkd.yaml|-' }),
        option('result', { helpValue: 'FILE' }),
        option('export', { helpValue: 'DIR' }),
        option('heap', { helpValue: 'SIZE' }),
      ),
    },
    { id: 'cluster:run', summary: 'Run.', args: name, flags: {} },
    { id: 'cluster:exec', summary: 'Execute.', args: name, flags: {}, takesChild: true },
    { id: 'cluster:stop', hidden: true, args: { ...name, member: { name: 'member', multiple: true } }, flags: {} },
    { id: 'lock:run', hidden: true, args: { path: { name: 'path' } }, flags: byName(option('wait')), takesChild: true },
    { id: 'help', summary: 'Help.', args: { command: { name: 'command', multiple: true } }, flags: {} },
    { id: 'shell', summary: 'Shell.', args: { shell: { name: 'shell', options: ['bash', 'zsh'] } }, flags: {} },
    { id: 'shell:hidden', hidden: true, args: {}, flags: {} },
  ],
};

const at = (...words: string[]): Expectation => expectationAt(SURFACE, words);
/** Returns the possible completions as one line. */
const completionsOf = (...words: string[]): string => {
  const expected = at(...words);
  return expected.type === 'words' ? expected.words.map(({ value }) => value).join(' ') : expected.type;
};

describe('before a command', () => {
  it.each([
    [[], 'cluster help shell'],
    [[''], 'cluster help shell'],
    [['cl'], 'cluster help shell'],
    [['-'], '--help --version'],
    [['cluster', ''], 'rm run exec'],
    [['cluster', '--'], '--help'],
    [['bogus', ''], ''],
    [['cluster', 'bogus', ''], ''],
  ])('%j is followed by %j', (words, completions) => expect(completionsOf(...words)).toBe(completions));

  it('each candidate has a description', () => {
    expect(at('')).toMatchObject({
      words: [
        { value: 'cluster', description: 'Ensembles.' },
        { value: 'help', description: 'Help.' },
        { value: 'shell', description: 'Shell.' },
      ],
    });
  });
});

describe('an argument', () => {
  it.each([
    [['cluster', 'rm', ''], 'ensemble'],
    [['cluster', 'rm', '--force', 'z'], 'ensemble'],
    [['cluster', 'rm', '--pull', 'always', ''], 'ensemble'],
    [['cluster', 'rm', 'zk', ''], ''],
    [['cluster', 'stop', 'zk', ''], 'member'],
    [['cluster', 'stop', 'zk', '1', ''], 'member'],
    [['lock', 'run', '/a', '--'], '--wait --help --help-all'],
    [['lock', 'run', '/a', '-w', '5', '--'], '--wait --help --help-all'],
    [['lock', 'run', '/a', 'make', '--'], 'file'],
    [['lock', 'run', '/a', 'make', '--wait', ''], 'file'],
    [['cluster', 'run', ''], ''],
    [['help', ''], 'cluster help shell connection environment exit-codes'],
    [['help', 'connection', ''], ''],
    [['help', 'cluster', ''], 'rm run exec'],
    [['help', 'cluster', 'rm', ''], ''],
    [['shell', ''], 'bash zsh'],
    [['shell', 'bash', ''], ''],
  ])('after %j is %j', (words, completions) => expect(completionsOf(...words)).toBe(completions));

  it('after -- belongs to the child, if the command takes one', () => {
    expect(completionsOf('cluster', 'exec', 'zk', '--', 'ca')).toBe('file');
    expect(completionsOf('cluster', 'exec', 'zk', '--', 'cat', '--he')).toBe('file');
    expect(completionsOf('cluster', 'rm', '--', '')).toBe('');
  });
});

describe('a flag', () => {
  const ALL =
    '--force --wait --no-wait --cluster --member --pull --client-port --output --file --result --export --heap --help --help-all';

  it('is offered unless it is hidden', () => expect(completionsOf('cluster', 'rm', '-')).toBe(ALL));

  it('that is already on the line is left out unless it can be repeated', () => {
    const words = ['cluster', 'rm', '--force', '--no-wait', '--member', '1', '-o', 'name', '--pull=always', '--'];
    expect(completionsOf(...words)).toBe(
      '--cluster --member --client-port --file --result --export --heap --help --help-all',
    );
  });

  it.each([
    ['--cluster', 'ensemble'],
    ['--member', 'member'],
    ['--pull', 'missing always'],
    ['--client-port', 'auto'],
    ['--output', 'table name'],
    ['--file', 'file'],
    ['--result', 'file'],
    ['--export', 'folder'],
    ['--heap', ''],
  ])('%s takes %j, as the next word and after =', (flag, completions) => {
    expect(completionsOf('cluster', 'rm', flag, '')).toBe(completions);
    expect(completionsOf('cluster', 'rm', `${flag}=`)).toBe(completions);
    expect(at('cluster', 'rm', `${flag}=x=y`)).toMatchObject({ prefix: `${flag}=`, partial: 'x=y' });
  });

  it('takes its value after its short form too', () => {
    expect(completionsOf('cluster', 'rm', '-o', '')).toBe('table name');
    expect(completionsOf('cluster', 'rm', '-oname', '')).toBe('ensemble');
    expect(completionsOf('cluster', 'rm', '-f', 'zk')).toBe('file');
  });

  it('without a value completes nothing after =', () => {
    expect(completionsOf('cluster', 'rm', '--force=')).toBe('');
    expect(completionsOf('cluster', 'rm', '--bogus=')).toBe('');
  });
});

it('parses the flags and arguments on the line', () => {
  const { line } = at(
    'cluster',
    'rm',
    'zk',
    '--member',
    '1',
    '--member=2',
    '--bogus',
    '--cluster',
    'dev',
    '--member',
    '',
  );
  expect(line.args).toEqual(['zk']);
  expect([...line.flags]).toEqual([
    ['member', ['1', '2']],
    ['cluster', ['dev']],
  ]);
});

it('returns a result for arbitrary words', async () => {
  const known = [
    'cluster',
    'rm',
    'exec',
    'help',
    '--',
    '-',
    '--member',
    '--member=',
    '-o',
    '--no-wait',
    '__proto__',
    '--constructor=',
    '',
  ];
  const word = fc.oneof(fc.constantFrom(...known), fc.string({ unit: 'binary' }));
  await fc.assert(
    fc.property(fc.array(word, { minLength: 1, maxLength: 8 }), (words) => {
      const { prefix, partial } = at(...words);
      expect(`${prefix}${partial}`).toBe(words.at(-1));
    }),
  );
});
