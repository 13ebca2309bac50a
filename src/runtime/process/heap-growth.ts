/**
 * Makes V8 collect garbage early for the rest of the process. Otherwise its heap grows to four times what is in use.
 * Call it only before much memory is needed: it costs CPU time, and code that loads later has to be compiled again.
 */
export async function limitHeapGrowth(): Promise<void> {
  const { setFlagsFromString } = await import('node:v8');
  setFlagsFromString('--heap-growing-percent=20');
}
