/** Gives property tests a fixed seed, so that failures are reproducible. ZKD_SEED sets another number, or "random". */
import fc from 'fast-check';

const wanted = process.env['ZKD_SEED'];
if (wanted !== 'random') fc.configureGlobal({ seed: Number(wanted ?? 1) });
