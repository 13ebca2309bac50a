/** Identifies the processes whose ids this process can check. */
import { readFile, readlink } from 'node:fs/promises';
import { hostname } from 'node:os';
import { ignoreError } from '../ignore-error.js';

/** A process id has a meaning only together with these values. */
export interface ProcessSpace {
  readonly host: string;
  /** The Linux boot id and PID namespace. Both are empty on other systems. */
  readonly boot: string;
  readonly namespace: string;
}

export async function readProcessSpace(): Promise<ProcessSpace> {
  const [boot, namespace] = await Promise.all([
    readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(
      ignoreError('Only Linux has a boot id', { fallback: '' }),
    ),
    readlink('/proc/self/ns/pid').catch(ignoreError('Only Linux has PID namespaces', { fallback: '' })),
  ]);
  return { host: hostname(), boot: boot.trim(), namespace };
}
