/** Measures the CPU of the servers if one is slow. Throttling without a symptom is no problem. */
import { ifAvailable, measureCpu } from '../../../servers/access/index.js';
import { checkElections } from '../checks/elections.js';
import { checkWrites } from '../checks/ensemble.js';
import { checkExpiredSessions } from '../checks/expired-sessions.js';
import { checkLoad, checkSlowDisk } from '../checks/performance.js';
import type { Address } from '../../../zookeeper/index.js';
import type { ExaminationContext } from './examine-server.js';
import type { Facts } from '../facts.js';
import { isAvailable } from '../members.js';
import type { ServerFacts } from '../server-facts.js';

const STALL_CHECKS = [checkWrites, checkLoad, checkSlowDisk, checkElections, checkExpiredSessions];
const STALL_KINDS = ['slow-fsync', 'jvm-pause', 'sync-timeout', 'init-timeout'];

export async function addCpuFacts(
  facts: Facts,
  addressOf: (name: string) => Address,
  { inspector, signal }: ExaminationContext,
): Promise<Facts> {
  const hasSymptom =
    facts.servers.some(seemsSlow) || STALL_CHECKS.some((check) => ['warn', 'fail'].includes(check(facts).status));
  if (!hasSymptom) return facts;
  const measurements = facts.servers.map(async (server) => {
    const pid = server.processFacts?.process?.pid;
    if (pid === undefined && server.runtime?.state !== 'running') return server;
    const access = await inspector.accessTo(addressOf(server.name));
    return { ...server, cpu: ifAvailable(await measureCpu(access, pid, signal)) };
  });
  return { ...facts, servers: await Promise.all(measurements) };
}

function seemsSlow(server: ServerFacts): boolean {
  if (server.log?.findings.some(({ kind }) => STALL_KINDS.includes(kind))) return true;
  if (server.runtime?.state !== 'running') return server.runsIn === 'host' && server.hasTimedOut;
  return !isAvailable(server);
}
