import { describe, expect, it } from 'vitest';
import { causeOf, formatFailure, toFailure } from '../../../src/cli/failure.js';
import { PLAIN_STYLE } from '../../../src/cli/terminal/style.js';
import { ZkdError } from '../../../src/errors.js';

const FLAGS = ['size', 'observers', 'client-port', 'json'];
const parseError = (message: string, more: object = {}): Error =>
  Object.assign(new Error(message), { oclif: { exit: 2 }, ...more });

describe('a failure', () => {
  it('has the fields of a ZkdError, and the number of its code', () => {
    const error = new ZkdError('refused', 'no', { suggestions: ['zkd x'], details: { override: '--force' } });
    expect(toFailure(error, 'cluster rm', FLAGS)).toEqual({
      code: 'refused',
      message: 'no',
      exitCode: 12,
      suggestions: ['zkd x'],
      details: { override: '--force' },
    });
  });

  it('unwraps a ZkdError that the parse function of a flag has thrown', () => {
    const wrapped = parseError('Parsing --size \n\tSize "0" ...', {
      cause: new ZkdError('usage', 'Size "0" is not valid'),
    });
    expect(toFailure(wrapped, 'cluster up', FLAGS)).toMatchObject({ code: 'usage', message: 'Size "0" is not valid' });
  });

  it('of an unknown flag suggests similar flags', () => {
    const error = parseError('Nonexistent flag: --obsrevers\nSee more help with --help', { flags: ['--obsrevers=2'] });
    expect(toFailure(error, 'cluster up', FLAGS)).toEqual({
      code: 'usage',
      message: 'Unknown flag: --obsrevers',
      exitCode: 2,
      suggestions: ['Did you mean --observers?', 'zkd cluster up --help'],
      details: {},
    });
  });

  it('of the parser is one line of plain text', () => {
    const escape = String.fromCharCode(27);
    const message = `The following errors occurred:\n  ${escape}[2mExpected --pull=x to be one of: a, b${escape}[22m\n  Nonexistent flag: --z\nSee more help with --help`;
    expect(toFailure(parseError(message), 'cluster up', FLAGS).message).toBe(
      'Expected --pull=x to be one of: a, b; Nonexistent flag: --z',
    );
  });

  it.each([
    ['The PATH argument is required', [{ name: 'path' }]],
    ['The FROM and TO arguments are required', [{ name: 'from' }, { name: 'to' }]],
    ['The SHELL argument is required: use bash or zsh', [{ name: 'shell', options: ['bash', 'zsh'] }]],
  ])('of the parser names missing arguments in a sentence: %s', (message, args) => {
    const error = parseError(`Missing ${args.length} required args:\nname  Description.`, { args });
    expect(toFailure(error, 'znode cp', FLAGS)).toMatchObject({ code: 'usage', message });
  });

  it('of any other error has the code failure, and shows no stack', () => {
    const failure = toFailure(new TypeError('boom'), 'cluster up', FLAGS);
    expect(failure).toEqual({ code: 'failure', message: 'boom', exitCode: 1, suggestions: [], details: {} });
    expect(toFailure('just words', 'cluster up', FLAGS)).toMatchObject({ code: 'failure', message: 'just words' });
  });
});

describe('a formatted failure', () => {
  const text = (error: ZkdError): string => formatFailure(toFailure(error, 'x', []), causeOf(error), PLAIN_STYLE);

  it('has the message, the cause if it adds information, and the suggestions', () => {
    const cause = new Error('connect ENOENT');
    expect(text(new ZkdError('engine-unavailable', 'No engine', { cause, suggestions: ['start one', 'zkd x'] }))).toBe(
      'Error: No engine\nCaused by: connect ENOENT\nTry:   start one\n       zkd x',
    );
    expect(text(new ZkdError('engine-unavailable', 'No engine: connect ENOENT', { cause }))).toBe(
      'Error: No engine: connect ENOENT',
    );
    expect(text(new ZkdError('failure', 'x'))).toBe('Error: x');
  });

  it('omits a cause that adds only an HTTP status or long ids', () => {
    const id = 'a'.repeat(64);
    const cause = new Error(`HTTP 409: container ${id} is paused`);
    const message = `Cannot stop container "x": container ${id.slice(0, 12)} is paused`;
    expect(text(new ZkdError('conflict', message, { cause }))).toBe(`Error: ${message}`);
    expect(text(new ZkdError('conflict', 'Cannot stop container "x"', { cause }))).toContain('Caused by: HTTP 409');
  });
});

it.each([
  ['--cluster NAME', 'Run the same command with --cluster NAME'],
  ['--order stop-first, which is slower', 'Run the same command with --order stop-first, which is slower'],
  ["--network 'my net'", "Run the same command with --network 'my net'"],
  ['--rm is not needed', '--rm is not needed'],
])('the suggestion "%s" is printed as a sentence', (suggestion, text) => {
  const error = new ZkdError('usage', 'no', { suggestions: [suggestion] });
  expect(formatFailure(toFailure(error, 'x', []), causeOf(error), PLAIN_STYLE)).toBe(`Error: no\nTry:   ${text}`);
});
