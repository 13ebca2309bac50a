import { expect, it } from 'vitest';
import { createCommandWork } from '../../../../src/services/recipes/hold/command-work.js';

const VARIABLES = { ZKD_LOCK_PATH: '/a', ZKD_LOCK_NODE: '/a/b', ZKD_SESSION: '0x1', ZKD_FENCING_TOKEN: '1' };

const startSleep = (hasOwnGroup: boolean) =>
  createCommandWork({ command: ['sleep', '10'], env: process.env, hasOwnGroup }).start(VARIABLES);

it('a foreground command gets the signals that zkd sends, but not those that the terminal has already sent', async () => {
  const started = await startSleep(false);
  started.signal('SIGINT', { isForwarded: true });
  started.signal('SIGHUP');
  expect(await started.end).toEqual({ exitCode: 129, startError: null });
});

it('a foreground command gets a forwarded signal that no terminal sends', async () => {
  const started = await startSleep(false);
  started.signal('SIGTERM', { isForwarded: true });
  expect(await started.end).toEqual({ exitCode: 143, startError: null });
});

it('a command in its own process group also gets the forwarded signals of a terminal', async () => {
  const started = await startSleep(true);
  started.signal('SIGINT', { isForwarded: true });
  expect(await started.end).toEqual({ exitCode: 130, startError: null });
});
