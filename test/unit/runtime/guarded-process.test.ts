import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { GuardedProcess } from '../../../src/runtime/process/guarded-process.js';

// Node has its own data for all locales, so the machine needs no German one.
it.each(['LANG', 'LC_ALL'])('a guarded program does not answer in the German that %s selects', async (name) => {
  const env = { [name]: 'de_DE.UTF-8' };
  const program = new GuardedProcess([process.execPath, '--print', '(0.5).toLocaleString()'], { env });
  onTestFinished(() => program.stop());
  expect(await text(program.child.stdout)).toBe('0.5\n');
});
