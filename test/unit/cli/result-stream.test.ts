import { expect, it } from 'vitest';
import { openResultStream } from '../../../src/cli/terminal/result-stream.js';
import type { OutputStream } from '../../../src/cli/command-context.js';

/** Returns a stream whose reader can close it, after which writes fail. */
function leavable() {
  const parts: string[] = [];
  let isLeft = false;
  const write = (chunk: string, done: (error?: Error) => void): boolean => {
    if (!isLeft) parts.push(chunk);
    done(isLeft ? Object.assign(new Error('EPIPE'), { code: 'EPIPE' }) : undefined);
    return true;
  };
  return { output: { write } as unknown as OutputStream, parts, leave: () => (isLeft = true) };
}

it('writes the text unchanged', () => {
  const { output, parts } = leavable();
  const stream = openResultStream(output);
  stream.write('a\n');
  stream.idle();
  stream.write('b\n');
  expect(parts).toEqual(['a\n', 'b\n']);
  expect(stream.closed.aborted).toBe(false);
});

it('detects a closed pipe at the first idle poll, and stops writing', () => {
  const { output, parts, leave } = leavable();
  const stream = openResultStream(output, ' ');
  stream.write('a\n');
  leave();
  expect(stream.closed.aborted).toBe(false);
  stream.idle();
  expect(stream.closed.aborted).toBe(true);
  stream.write('b\n');
  expect(parts).toEqual(['a\n']);
});

it('writes blanks at growing intervals while idle, and keeps the next document valid', () => {
  const { output, parts } = leavable();
  const stream = openResultStream(output, ' ');
  stream.write('{"a":1}\n');
  for (let poll = 1; poll <= 1000; poll += 1) stream.idle();
  stream.write('{"a":2}\n');
  stream.idle();
  const lines = parts.join('').split('\n');
  expect(lines.slice(0, 2).map((line) => JSON.parse(line) as unknown)).toEqual([{ a: 1 }, { a: 2 }]);
  expect(lines[1]).toHaveLength('{"a":2}'.length + 10);
  expect(lines[2]).toBe(' ');
});
