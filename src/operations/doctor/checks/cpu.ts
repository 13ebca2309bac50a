/** Checks whether a server gets enough CPU time. Pure. */
import { cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { ranked, STALL_SYMPTOMS, warn, type Finding } from '../finding.js';
import type { ServerFacts } from '../server-facts.js';
import { formatCount } from '../../../runtime/text/plural.js';
import type { CpuFacts, CpuLimit } from '../../../servers/access/index.js';
import { IN_POD_TEMPLATE, suggestLimits } from '../suggest-change.js';
import type { FindingName } from '../ids.js';

const MIN_THROTTLED_SHARE = 0.5;
/** With a higher limit, past throttling may only come from the startup of Java. */
const MAX_LOW_LIMIT_CORES = 0.25;
const MAX_TASKS_PER_CORE = 3;

/** A server that waits for a CPU also measures long fsyncs and pauses. */
const STARVATION_SYMPTOMS: readonly FindingName[] = [
  ...STALL_SYMPTOMS,
  'slow-disk',
  'host-load',
  'slow-fsync',
  'jvm-pause',
  'no-response',
  'peer-unreachable',
  'containers',
  'pods',
];

/** Checks whether a slow server is short of CPU time. */
export function checkStarvation(server: ServerFacts): Finding | undefined {
  const { cpu } = server;
  return cpu && (checkThrottling(server, cpu) ?? checkHostLoad(server, cpu));
}

function checkThrottling(server: ServerFacts, { limit, hostCores }: CpuFacts): Finding | undefined {
  if (!limit) return undefined;
  const isCurrent = limit.throttledNow >= MIN_THROTTLED_SHARE;
  const isChronic = limit.throttledOverall >= MIN_THROTTLED_SHARE && limit.cores <= MAX_LOW_LIMIT_CORES;
  if (!isCurrent && !isChronic) return undefined;
  const percent = Math.round(100 * (isCurrent ? limit.throttledNow : limit.throttledOverall));
  const cores = formatCount(Number(limit.cores.toFixed(3)), 'core');
  const message = `its CPU limit of ${cores} throttled it in ${percent} % of the periods ${isCurrent ? 'during the check' : 'so far'}`;
  return ranked(warn(message, suggestHigherLimit(server, limit, hostCores)), {
    kind: 'cpu',
    rank: 'fact',
    explains: STARVATION_SYMPTOMS,
  });
}

function suggestHigherLimit(server: ServerFacts, limit: CpuLimit, hostCores: number): Suggestion {
  const { runtime } = server;
  const cores = Math.min(Math.ceil(2 * limit.cores), hostCores || Infinity);
  if (runtime?.ensemble !== undefined) return cmd`zkd cluster up ${runtime.ensemble} --cpus ${cores}`;
  if (runtime?.pod) return `${IN_POD_TEMPLATE}, raise resources.limits.cpu to ${cores}`;
  if (runtime?.container) return suggestLimits(server, ['cpus'], String(cores));
  return `Raise its CPU limit, with CPUQuota=${100 * cores}% for systemd`;
}

/** The load does not show how much the server itself has waited, so it ranks like a log, and does not excuse a disk. */
function checkHostLoad(
  { hasCommitted, hasTimedOut }: ServerFacts,
  { hostCores, hostLoad, runnableTasks }: CpuFacts,
): Finding | undefined {
  const isOverloaded = hostCores > 0 && Math.min(hostLoad, runnableTasks) > MAX_TASKS_PER_CORE * hostCores;
  if (!isOverloaded || !(hasCommitted || hasTimedOut)) return undefined;
  const message = `its host is short of CPU time, with a load of ${Math.round(hostLoad)} on ${formatCount(hostCores, 'core')}`;
  const fix = 'Stop or move the programs that use the CPUs of that host (top shows them)';
  return ranked(warn(message, fix), { kind: 'host-load', rank: 'log', explains: STALL_SYMPTOMS });
}
