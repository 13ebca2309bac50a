/** Measures whether a server gets the CPU time that it needs, with cgroup v1 or v2. */
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { pause } from '../../runtime/async/pause.js';
import { inShellQuotes } from '../../runtime/text/encode-text.js';
import { parsePairs } from '../../zookeeper/index.js';
import READ_CPU_SCRIPT from './read-cpu.sh';
import type { ServerAccess } from './server-access.js';
import { Unavailable } from './unavailable.js';

export interface CpuFacts {
  /** Whether a signal such as SIGSTOP has suspended the process. */
  readonly isSuspended: boolean;
  readonly limit: CpuLimit | undefined;
  readonly hostCores: number;
  /** The load average of the last minute. It also counts the tasks that wait for a disk. */
  readonly hostLoad: number;
  /** The number of tasks that were using a CPU or waiting for one in both samples. */
  readonly runnableTasks: number;
}

export interface CpuLimit {
  readonly cores: number;
  /** The share of the periods between the samples in which the kernel throttled the server. */
  readonly throttledNow: number;
  /** The same share since the limit was set. */
  readonly throttledOverall: number;
}

const SAMPLE_INTERVAL_MS = 1500;
/** The shell shares the server's limit, so it may start very slowly. */
const TIMEOUT_MS = 20_000;
/** The kernel counts no idle periods, so a single burst must not look like constant throttling. */
const MIN_PERIODS = 10;

/** Without a `pid`, it measures the cgroup of the shell, which in a container is that of the server. */
export async function measureCpu(
  server: ServerAccess,
  pid: string | undefined,
  interruption: AbortSignal,
): Promise<CpuFacts | Unavailable> {
  const signal = AbortSignal.any([interruption, AbortSignal.timeout(TIMEOUT_MS)]);
  const command = `set -- ${inShellQuotes(pid ?? 'self')} ''\n${READ_CPU_SCRIPT}`;
  try {
    return await withCleanUp(async (defer) => {
      const shell = await server.openShell({ signal, defer });
      if (shell instanceof Unavailable) return shell;
      const first = await shell.readText(command);
      await pause(SAMPLE_INTERVAL_MS, signal);
      return compareCpuSamples(first, await shell.readText(command));
    });
  } catch (error) {
    interruption.throwIfAborted();
    return new Unavailable('its shell does not respond', { cause: error });
  }
}

export function compareCpuSamples(firstOutput: string, lastOutput: string): CpuFacts {
  const first = parsePairs(firstOutput);
  const last = parsePairs(lastOutput);
  const valueOf = (key: string): number => Number(last.get(key));
  const increaseOf = (key: string): number => valueOf(key) - Number(first.get(key));
  const limit = {
    cores: valueOf('quota') / valueOf('period'),
    throttledNow: increaseOf('nr_throttled') / Math.max(increaseOf('nr_periods'), MIN_PERIODS),
    throttledOverall: valueOf('nr_throttled') / Math.max(valueOf('nr_periods'), MIN_PERIODS),
  };
  return {
    isSuspended: last.get('state') === 'T',
    limit: limit.cores > 0 ? limit : undefined,
    hostCores: valueOf('cores'),
    hostLoad: valueOf('load'),
    runnableTasks: Math.min(valueOf('runnable'), Number(first.get('runnable'))),
  };
}
