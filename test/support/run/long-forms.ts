/** Tests that need what the short ones of their file have, but take too long for `npm test`. */
import { it } from 'vitest';

/** Whether this is `npm run test:soak`. */
export const isSoak = process.env['ZKD_SOAK'] !== undefined;

/** A test of that run only. Another one, here or on a fake, would catch the same fault. */
export const itInSoak: (name: string, test: () => Promise<void>) => void = isSoak ? it : () => undefined;

/** In the soak run all steps from `first` to `last`. Otherwise these two, and every fourth from `first + offset`. */
export const sampleSteps = (first: number, last: number, offset = 0): number[] =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index).filter(
    (step, index) => isSoak || step === first || step === last || index % 4 === offset,
  );
