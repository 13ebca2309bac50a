import { expect, it } from 'vitest';
import { step, type StepObserver } from '../../../src/runtime/step-observer.js';

function record() {
  const events: string[] = [];
  const observer: StepObserver = {
    start: (name) => events.push(`start ${name}`),
    end: (name, outcome, note) => events.push([outcome, name, note].join(' ').trim()),
    update: () => undefined,
    warn: () => undefined,
  };
  return { events, observer };
}

it('a step returns the result of its work, and reports it with a note', async () => {
  const { events, observer } = record();
  expect(await step({ observer }, 'count', async () => 3, { note: String })).toBe(3);
  expect(events).toEqual(['start count', 'done count 3']);
});

it('a step is reported as failed if its work throws, or its result is not a success', async () => {
  const { events, observer } = record();
  await expect(step({ observer }, 'copy', () => Promise.reject(new Error('full')))).rejects.toThrow('full');
  await step({ observer }, 'wait', async () => false, { isSuccess: Boolean });
  expect(events).toEqual(['start copy', 'failed copy', 'start wait', 'failed wait']);
});

it('an interrupted step is not reported as failed', async () => {
  const { events, observer } = record();
  const signal = AbortSignal.abort(new Error('interrupted'));
  await expect(step({ observer, signal }, 'copy', async () => signal.throwIfAborted())).rejects.toThrow('interrupted');
  expect(events).toEqual(['start copy']);
});
