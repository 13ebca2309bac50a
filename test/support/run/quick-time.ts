/**
 * A fake clock that advances by itself: when nothing is left to do but wait for a timer, it jumps to that timer.
 * Timeouts and measured durations keep their proportion, so a test reaches the same limits without real waiting.
 */
import { webcrypto } from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import type { Transform } from 'node:stream';
import promises from 'node:timers/promises';
import zlib, { Gunzip, type CompressCallback, type InputType, type ZlibOptions } from 'node:zlib';
import { afterAll, beforeAll, vi } from 'vitest';

/** Turns of the event loop before each jump, so that no timer overtakes a round trip of the fakes. */
const TURNS = 5;

/** How long the clock waits for pending I/O before it advances anyway, in polls of at least 1 ms. */
const MAX_PAUSED_POLLS = 1000;

const { setImmediate: nextTurn, setTimeout: pause } = promises;

/** As in `node:timers/promises`, on the global timers: vitest does not fake that module. */
function sleep<T>(ms?: number, value?: T, { signal }: { readonly signal?: AbortSignal } = {}): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = (): void => {
      clearTimeout(timer);
      reject(new DOMException('The operation was aborted', { name: 'AbortError', cause: signal?.reason }));
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', stop);
      resolve(value as T);
    }, ms);
    if (signal?.aborted) stop();
    else signal?.addEventListener('abort', stop, { once: true });
  });
}

function jumpToNextTimer(): void {
  const before = performance.now();
  vi.advanceTimersToNextTimer();
  // A real timer takes at least a millisecond; a fake one of 0.5 ms would never let time pass.
  if (performance.now() === before) vi.advanceTimersByTime(1);
}

const isReadingFiles = (): boolean => process.getActiveResourcesInfo().some((kind) => kind.startsWith('FSReq'));

/** The prototype that all zlib streams share. */
const zlibStream = Object.getPrototypeOf(Object.getPrototypeOf(Gunzip.prototype)) as {
  _transform: (this: Transform, ...args: Parameters<Transform['_transform']>) => void;
};
const { _transform: transform } = zlibStream;
/** Streams that wait for a thread which compresses or decompresses. Node does not list them as active. */
const compressing = new Set<Transform>();

function watchedTransform(this: Transform, ...[chunk, encoding, done]: Parameters<Transform['_transform']>): void {
  compressing.add(this);
  transform.call(this, chunk, encoding, (...result) => {
    compressing.delete(this);
    done(...result);
  });
}

const { gzip } = zlib;
/** The number of running calls of `zlib.gzip`, which uses no stream. */
let gzipJobs = 0;

function watchedGzip(data: InputType, ...rest: [ZlibOptions, CompressCallback] | [CompressCallback]): void {
  const [options, done] = rest.length === 1 ? [{}, rest[0]] : rest;
  gzipJobs += 1;
  gzip(data, options, (...result) => {
    gzipJobs -= 1;
    done(...result);
  });
}

function isCompressing(): boolean {
  for (const stream of compressing) if (stream.destroyed) compressing.delete(stream);
  return compressing.size + gzipJobs > 0;
}

/** The number of running crypto operations, which Node does not list as active either. */
let keyJobs = 0;

/** Starts counting crypto operations, and returns a function that stops it. */
function countKeyJobs(): () => void {
  const { subtle } = webcrypto;
  const names = ['generateKey', 'exportKey', 'sign', 'digest'] as const;
  for (const name of names) {
    const job = subtle[name].bind(subtle) as (...args: unknown[]) => Promise<unknown>;
    Reflect.set(subtle, name, (...args: unknown[]) => {
      keyJobs += 1;
      return job(...args).finally(() => (keyJobs -= 1));
    });
  }
  return () => names.forEach((name) => Reflect.deleteProperty(subtle, name));
}

/**
 * Uses the fake clock for all tests of a file. The clock pauses while modules load, files are read or written, keys are
 * generated, and data is compressed or decompressed. It does not wait for child processes, so these would exceed every
 * timeout. Pass `maxJumpMs` if many round trips follow each other, and the only timer is their timeout.
 */
export function useQuickTime({ maxJumpMs }: { readonly maxJumpMs?: number } = {}): void {
  let isStopped = false;
  let endCounting: () => void;
  let advancing: Promise<void> | undefined;
  const run = async (): Promise<void> => {
    let pausedPolls = 0;
    while (!isStopped) {
      for (let turn = 0; turn < TURNS; turn += 1) await nextTurn();
      await vi.dynamicImportSettled();
      // A read that does not end, such as one that an earlier test file left, must not stop the clock for ever.
      pausedPolls = isReadingFiles() || isCompressing() || keyJobs > 0 ? pausedPolls + 1 : 0;
      if (vi.getTimerCount() === 0 || (pausedPolls > 0 && pausedPolls < MAX_PAUSED_POLLS)) await pause(1);
      else jumpToNextTimer();
    }
  };
  beforeAll(() => {
    vi.useFakeTimers({
      toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance', 'hrtime'],
    });
    if (maxJumpMs !== undefined) setInterval(() => undefined, maxJumpMs);
    promises.setTimeout = sleep;
    endCounting = countKeyJobs();
    zlibStream._transform = watchedTransform;
    Object.defineProperty(zlib, 'gzip', { value: watchedGzip });
    syncBuiltinESMExports();
    advancing = run();
  });
  afterAll(async () => {
    isStopped = true;
    await advancing;
    vi.useRealTimers();
    promises.setTimeout = pause;
    endCounting();
    zlibStream._transform = transform;
    Object.defineProperty(zlib, 'gzip', { value: gzip });
    syncBuiltinESMExports();
  });
}
