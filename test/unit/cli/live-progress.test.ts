import { PassThrough } from 'node:stream';
import { beforeEach, expect, it } from 'vitest';
import { createLiveProgress, type Progress } from '../../../src/cli/terminal/progress.js';
import { PLAIN_STYLE } from '../../../src/cli/terminal/style.js';
import { linesOnScreen } from '../../support/screen.js';

let progress: Progress;
let drawn: string;
beforeEach(async () => {
  drawn = '';
  const stream = Object.assign(new PassThrough(), { isTTY: true, columns: 120, rows: 40 });
  stream.on('data', (chunk: Buffer) => (drawn += chunk.toString()));
  progress = await createLiveProgress(stream, PLAIN_STYLE);
});

/** Returns the content of the screen without the durations. */
const seen = (): string[] => linesOnScreen(drawn).map((line) => line.replace(/ \(\d+ ms\)/, ''));

it('leaves a line for every step on the screen, with its outcome', () => {
  progress.start('create network zkd-zk');
  progress.start('wait');
  progress.update('wait', 'member 1: paused');
  progress.update('unknown', 'x');
  progress.end('create network zkd-zk', 'done');
  progress.end('wait', 'failed', 'no quorum');
  progress.end('unknown', 'done');
  progress.close();
  expect(seen()).toEqual(['✓ create network zkd-zk', '✗ wait  no quorum']);
});

it('prints a permanent line above the list', () => {
  progress.printLine('before the first step');
  progress.start('pull');
  progress.end('pull', 'done');
  progress.start('wait');
  progress.printLine('Warning: port 2181 is taken');
  progress.end('wait', 'done');
  progress.printLine('one more');
  progress.close();
  progress.printLine('after all');
  expect(seen()).toEqual([
    'before the first step',
    'Warning: port 2181 is taken',
    'one more',
    '✓ pull',
    '✓ wait',
    'after all',
  ]);
});

it('shows unfinished steps as stopped, draws nothing after it is closed, and can be closed twice', async () => {
  progress.start('pull');
  progress.end('pull', 'done');
  progress.start('wait');
  progress.close();
  const before = drawn;
  progress.end('wait', 'failed');
  progress.start('clean up');
  progress.close();
  await new Promise((resolve) => setTimeout(resolve, 200));
  expect(drawn).toBe(before);
  expect(seen()).toEqual(['✓ pull', '- wait']);
});

it('draws nothing if no step has started', async () => {
  await new Promise((resolve) => setTimeout(resolve, 200));
  progress.close();
  expect(drawn).toBe('');
});

it('shows the title of a step instead of its name', () => {
  progress.start('start member 1: new container', { title: 'start member 1' });
  progress.end('start member 1: new container', 'done');
  expect(seen()).toEqual(['✓ start member 1']);
});

it('lists a step below those that it names, even before they have started', () => {
  progress.start('create member 1', { below: ['create network'] });
  expect(seen()).toEqual([expect.stringContaining('create network'), expect.stringContaining('create member 1')]);
  progress.start('create network');
  progress.end('create network', 'done');
  progress.start('create member 2', { below: ['create network'] });
  progress.close();
  expect(seen()).toEqual(['✓ create network', '- create member 1', '- create member 2']);
});

it('erases an optional step only if it fails', () => {
  progress.start('pull a', { isOptional: true });
  progress.end('pull a', 'failed', 'no such host');
  progress.printLine('Warning: using b instead');
  progress.start('pull c', { isOptional: true });
  progress.end('pull c', 'done');
  progress.close();
  expect(seen()).toEqual(['Warning: using b instead', '✓ pull c']);
});

it('keeps a transient step only if it fails', () => {
  for (const step of ['configure member 1', 'configure member 2']) progress.start(step, { isTransient: true });
  progress.end('configure member 1', 'done');
  progress.end('configure member 2', 'failed');
  progress.close();
  expect(seen()).toEqual(['✗ configure member 2']);
});
