// Preloaded into a measured process with `node --import`. On exit it writes the peak resident memory, in MB, to the
// file named by ZKD_BENCH_PEAK.
import { readFileSync, writeFileSync } from 'node:fs';

process.on('exit', () => {
  const [, kilobytes] = /^VmHWM:\s+(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'utf8'));
  writeFileSync(process.env.ZKD_BENCH_PEAK, String(Number(kilobytes) / 1024));
});
