import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { Shell } from '../../../../src/servers/access/shell.js';
import { useQuickTime } from '../../../support/run/quick-time.js';

useQuickTime();

it('a command fails if its shell stops responding, and the shell is closed', async () => {
  const stdout = new PassThrough();
  const write = async (): Promise<void> => void stdout.write('start');
  const scope = { signal: new AbortController().signal, defer: () => undefined };
  const shell = new Shell({ description: 'the shell', stdout, write, close: () => stdout.end() }, scope);
  await expect(shell.readText('ls')).rejects.toMatchObject({ code: 'failure' });
  expect(stdout.writableEnded).toBe(true);
});
