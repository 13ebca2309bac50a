/** Creates random ids for commands whose start has to be fast. */
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { logIgnoredError } from './ignore-error.js';

const UUID_LENGTH = 36;

/** Returns a version 4 UUID. On Linux it comes from the kernel, because `node:crypto` takes milliseconds to load. */
export function createUuid(): string {
  const uuid = process.platform === 'linux' ? readKernelUuid() : undefined;
  return uuid?.length === UUID_LENGTH ? uuid : randomUUID();
}

function readKernelUuid(): string | undefined {
  try {
    return readFileSync('/proc/sys/kernel/random/uuid', 'utf8').trim();
  } catch (error) {
    logIgnoredError('Node.js creates the UUID instead', error);
    return undefined;
  }
}
