/** The feed for the doctor's findings. */
import type { Member } from '../../servers/health/index.js';
import { createReport, examine, mapAdvice } from '../../operations/doctor/index.js';
import { backoffMs } from '../../runtime/async/backoff.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { adaptDoctorFix } from '../advice.js';
import { pollOnStatusChange, type FeedContext } from './feed.js';

type ServerFacts = Awaited<ReturnType<typeof examine>>['servers'][number];

const INTERVAL_MS = 60_000;
const TUNNEL_INTERVAL_MS = 300_000;
const FIRST_RETRY_MS = 5000;

/**
 * Returns the servers that have not responded in time, although they are running. One late response, for example during
 * a long garbage collection, makes the doctor skip most checks of a server.
 */
export function findLateServers(
  servers: readonly Pick<ServerFacts, 'name' | 'status' | 'metrics' | 'rejectedWords' | 'hasTimedOut'>[],
  members: readonly Pick<Member, 'address' | 'mode'>[],
): string[] {
  const late = servers.filter(({ name, status, metrics, rejectedWords, hasTimedOut }) => {
    if (hasTimedOut) return true;
    if (status) return !metrics && !rejectedWords.includes('mntr');
    return members.some(({ address, mode }) => address === name && mode !== null);
  });
  return late.map(({ name }) => name);
}

export const doctorFeed = {
  command: () => cmd`zkd doctor`,
  async *follow(_: string, context: FeedContext) {
    const { inspectorOptions, managedCluster, monitor, probe, signal, connection, renderSuggestions } = context;
    const read = async () => {
      const { healthy: wasHealthy } = await monitor.status.read(signal);
      const { revision } = monitor;
      const facts = await examine({
        ...inspectorOptions,
        own: managedCluster,
        probe,
        signal,
        connection: await connection(),
        treeObserver: undefined,
      });
      const { cluster } = await monitor.status.read(signal);
      const report = createReport(facts);
      const { conclusion, checks } = mapAdvice(report, (fixes) => renderSuggestions(fixes.map(adaptDoctorFix)));
      return {
        time: new Date(facts.nowMs).toISOString(),
        wasHealthy,
        revision,
        conclusion,
        checks,
        lateServers: findLateServers(facts.servers, cluster.members),
      };
    };
    await monitor.status.read(signal);
    const intervalMs = monitor.usesTunnel ? TUNNEL_INTERVAL_MS : INTERVAL_MS;
    let failures = 0;
    let retryAtMs = Infinity;
    const isDue = (): boolean => performance.now() >= retryAtMs;
    for await (const report of pollOnStatusChange(read, { ...context, intervalMs, isDue })) {
      failures = report.lateServers.length > 0 ? failures + 1 : 0;
      // The retries become rarer, because the checks add to the load of a server that is already slow.
      retryAtMs = failures > 0 ? performance.now() + backoffMs(failures, FIRST_RETRY_MS, intervalMs) : Infinity;
      yield report;
    }
  },
};
