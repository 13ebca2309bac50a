/** Finds code whose time grows faster than its input. It compares CPU times, so the machine's load does not matter. */

/** Returns a text of about this length. */
export type Input = (length: number) => string;
type Work = (text: string) => unknown;

/** For ten times the input, linear code needs ten times as long, and quadratic code a hundred times. */
const MAX_RATIO = 40;
/** A shorter time says nothing. Linear code needs a fraction of it, and quadratic code a multiple. */
const NEGLIGIBLE_MS = 5;
const ATTEMPTS = 3;

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

async function measure(work: Work, text: string): Promise<number> {
  const before = cpuMs();
  await work(text);
  return cpuMs() - before;
}

/** Compiling and garbage collection only add time, so one attempt with a good ratio is enough. */
async function exceedsRatio(work: Work, input: Input, length: number): Promise<boolean> {
  const long = input(length);
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const longMs = await measure(work, long);
    if (longMs < NEGLIGIBLE_MS) return false;
    if (longMs < NEGLIGIBLE_MS + MAX_RATIO * (await measure(work, input(length / 10)))) return false;
  }
  return true;
}

/**
 * Returns whether ten times the input takes far more than ten times as long. A suspicion has to hold for a longer input
 * too, because a repetition such as `{0,1000}` looks quadratic until the input exceeds its bound.
 */
export async function isSuperlinear(work: Work, input: Input, length = 10_000): Promise<boolean> {
  return (await exceedsRatio(work, input, length)) && (await exceedsRatio(work, input, 8 * length));
}

/** A text that repeats its middle part. `§` in that part stands for the number of the repetition. */
export interface Repetition {
  readonly start: string;
  readonly part: string;
  readonly end: string;
}

export function repeat({ start, part, end }: Repetition): Input {
  return (length) => {
    const count = Math.ceil(length / part.length);
    if (!part.includes('§')) return start + part.repeat(count) + end;
    return start + Array.from({ length: count }, (_, index) => part.replaceAll('§', String(index))).join('') + end;
  };
}
