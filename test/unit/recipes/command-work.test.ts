import { expect, it } from 'vitest';
import { createCommandWork } from '../../../src/recipes/hold/command-work.js';

it('a command in front of the terminal is sent what is meant for it, and not again what the terminal has sent', async () => {
  const started = await createCommandWork({ command: ['sleep', '60'], env: process.env, hasOwnGroup: false }).start({});
  started.signal('SIGINT', { isForwarded: true });
  started.signal('SIGHUP');
  expect(await started.end).toEqual({ exitCode: 129, startError: null });
});
