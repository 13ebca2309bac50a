import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openBoundedLog } from '../../../src/runtime/bounded-log.js';

it('a bounded log keeps only its latest lines, in two files', () => {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-log-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const log = openBoundedLog(join(folder, 'log'), 4);
  for (const line of 'abcde') log.write(`${line}\n`);
  const files = readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]);
  expect(Object.fromEntries(files)).toEqual({ log: 'e\n', 'log.1': 'c\nd\n' });
});
