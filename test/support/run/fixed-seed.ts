/** Gives property tests a fixed seed, so that failures are reproducible. ZKD_SEED sets another number, or "random". */
import * as fc from 'fast-check';

const seed = process.env['ZKD_SEED'];
if (seed !== 'random') fc.configureGlobal({ seed: Number(seed ?? 1) });
