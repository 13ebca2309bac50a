/**
 * Makes V8 collect garbage early for the rest of the process. Otherwise the heap grows to four times the memory in use.
 * Call this only in a process that can need much memory, because it costs CPU time, and code that loads later has to be
 * recompiled.
 */
export async function limitHeapGrowth(): Promise<void> {
  const { setFlagsFromString } = await import('node:v8');
  setFlagsFromString('--heap-growing-percent=20');
}
