import { readFile } from 'node:fs/promises';
import { afterEach, expect, it, vi } from 'vitest';
import { hasCode, invalidValue, ZkdError } from '../../../src/errors.js';
import { ignoreError } from '../../../src/runtime/ignore-error.js';

const missing = new ZkdError('not-found', 'Container "a" does not exist');

function captureLog(debug: string): string[] {
  const lines: string[] = [];
  vi.stubEnv('ZKD_DEBUG', debug);
  vi.spyOn(process.stderr, 'write').mockImplementation((line) => lines.push(String(line)) > 0);
  return lines;
}

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

it('an ignored error gives the fallback, and prints nothing without ZKD_DEBUG', async () => {
  const lines = captureLog('');
  expect(await Promise.reject(missing).catch(ignoreError('It is optional', { fallback: 7 }))).toBe(7);
  expect(lines).toEqual([]);
});

it('ZKD_DEBUG logs an ignored error with the reason', async () => {
  const lines = captureLog('1');
  await Promise.reject(missing).catch(ignoreError('It is optional'));
  await readFile('/no/such/file').catch(ignoreError('It has a default'));
  expect(lines).toEqual([
    'ignored: Container "a" does not exist (It is optional)\n',
    expect.stringMatching(/^ignored: ENOENT.*\/no\/such\/file.*\(It has a default\)\n$/),
  ]);
});

it('the log does not repeat the input of a parser', async () => {
  const lines = captureLog('1');
  await Promise.resolve('hunter2').then(JSON.parse).catch(ignoreError('It is not JSON'));
  ignoreError('It is not a port')(invalidValue('Port', 'hunter2', 'a number'));
  expect(lines).toEqual(['ignored: SyntaxError (It is not JSON)\n', 'ignored: invalid input (It is not a port)\n']);
});

it('an unexpected error is not ignored', async () => {
  const handler = ignoreError('It is optional', { only: (error) => hasCode(error, 'denied') });
  await expect(Promise.reject(missing).catch(handler)).rejects.toBe(missing);
});
