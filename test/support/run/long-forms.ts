/** Helpers for tests that share a file with short tests, but take too long for `npm run test:all`. */
import { it } from 'vitest';

/** Whether this is `npm run test:soak`. */
export const isSoak = process.env['ZKD_SOAK'] !== undefined;

/** Defines a test that runs only in the soak run. A shorter test, here or on a fake, must catch the same bug. */
export const itInSoak: (name: string, test: () => Promise<void>) => void = isSoak ? it : () => undefined;

/**
 * Returns all steps from `first` to `last` in the soak run. Otherwise returns only these two, and every fourth step
 * from `first + offset`.
 */
export const sampleSteps = (first: number, last: number, offset = 0): number[] =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index).filter(
    (step, index) => isSoak || step === first || step === last || index % 4 === offset,
  );

/** Returns the options of a test that takes only a sample of its steps, but all of them in the soak run. */
export const withSampledTimeout = (timeoutMs: number): { timeout: number } => ({
  timeout: isSoak ? 4 * timeoutMs : timeoutMs,
});
