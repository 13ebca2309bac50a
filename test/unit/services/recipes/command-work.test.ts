import { expect, it } from 'vitest';
import { createCommandWork } from '../../../../src/services/recipes/hold/command-work.js';

it('a foreground command gets the signals that zkd sends, but not those that the terminal has already sent', async () => {
  const started = await createCommandWork({ command: ['sleep', '60'], env: process.env, hasOwnGroup: false }).start({});
  started.signal('SIGINT', { isForwarded: true });
  started.signal('SIGHUP');
  expect(await started.end).toEqual({ exitCode: 129, startError: null });
});
