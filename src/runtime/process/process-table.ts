/** Selects the source of the process table. */
import { existsSync } from 'node:fs';
import { messageOf } from '../../errors.js';
import { procTable } from './proc-table.js';
import type { ProcessTable } from './process-info.js';
import { psTable } from './ps-table.js';

/** Whether this system has the `/proc` of Linux. */
export const hasProc = (): boolean => existsSync('/proc/self/stat');

/** Returns the process table of this machine: from `/proc` if it exists, otherwise from `ps`. */
export const processTable = (): ProcessTable => (hasProc() ? procTable : psTable());

/** Returns why the process table cannot be read, or null if it can. */
export function findProcessTableError(): string | null {
  try {
    processTable().find(process.pid);
    return null;
  } catch (error) {
    return messageOf(error);
  }
}
