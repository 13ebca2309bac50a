import { createHash } from 'node:crypto';

/** Returns a short digest of a value, with which it can be compared without being stored. */
export const digest = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 12);
