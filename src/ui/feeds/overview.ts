/** The feeds for the status, the load, the security and the last election. */
import { listUsers, traceEnsemble, withRenderedSuggestions } from '../../cluster/index.js';
import type { TraceEvent } from '../../servers/server-log/index.js';
import { ClientNames, readOwners } from './client-names.js';
import { pollOnStatusChange, type FeedContext } from './feed.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { UiContext } from '../context.js';

const MAX_BUSIEST = 5;

export const statusFeed = {
  command: () => cmd`zkd cluster status`,
  async *follow(_: string, { monitor, signal, renderSuggestions }: FeedContext) {
    for await (const latest of monitor.status.follow(signal))
      yield { ...withRenderedSuggestions(latest, renderSuggestions), revision: monitor.revision };
  },
};

export const samplesFeed = {
  command: () => cmd`zkd cluster top`,
  async *follow(_: string, { monitor, signal }: FeedContext) {
    // The history stays on the screen even if the load cannot be measured now.
    if (monitor.history.samples.length > 0) yield monitor.history.samples;
    for await (const _report of monitor.load.follow(signal)) yield monitor.history.samples;
  },
};

export const loadFeed = {
  command: () => cmd`zkd cluster top`,
  async *follow(_: string, context: FeedContext) {
    const { monitor, signal, listOwnSessions } = context;
    const names = new ClientNames(() => readOwners(context));
    for await (const { sessions, paths, notes } of monitor.load.follow(signal)) {
      const ownIds = await listOwnSessions();
      const busiest = sessions?.filter(({ id }) => !ownIds.includes(id)).slice(0, MAX_BUSIEST);
      yield { sessions: busiest && (await names.addTo(busiest)), paths: paths?.slice(0, MAX_BUSIEST), notes };
    }
  },
};

export const securityFeed = {
  command: (_: string, { managedCluster }: UiContext) => (managedCluster ? cmd`zkd cluster status` : cmd`zkd doctor`),
  follow(_: string, context: FeedContext) {
    const { managedCluster, monitor, signal, connection, renderSuggestions } = context;
    const read = async () => {
      const state = managedCluster ? (await monitor.status.read(signal)).cluster.security : null;
      const { addresses } = await connection();
      const hasUsers = managedCluster !== undefined && state !== null && state !== 'plain';
      return {
        state,
        usesTls: addresses.some(({ tls }) => tls),
        users: hasUsers ? await listUsers(managedCluster.engine, managedCluster.name) : null,
        usersCommand: hasUsers ? renderSuggestions([cmd`zkd cluster user ls --cluster ${managedCluster.name}`]) : [],
      };
    };
    return pollOnStatusChange(read, { ...context, intervalMs: 30_000 });
  },
};

export const electionFeed = {
  command: () => cmd`zkd cluster trace`,
  follow(_: string, context: FeedContext) {
    const { managedCluster, signal, inspectorOptions } = context;
    const read = async (): Promise<readonly TraceEvent[]> => {
      if (!managedCluster) return [];
      let lastElection: readonly TraceEvent[] = [];
      const output = {
        async show(events: readonly TraceEvent[]) {
          lastElection = findLastElection(events);
        },
        warn: inspectorOptions.warn,
      };
      await traceEnsemble(
        { name: managedCluster.name, since: undefined, follow: false },
        { engine: managedCluster.engine, signal },
        output,
      );
      return lastElection;
    };
    return pollOnStatusChange(read, { ...context, intervalMs: Infinity });
  },
};

const MARGIN_BEFORE_MS = 1000;
const MARGIN_AFTER_MS = 1000;
/** An election within this time after a fault is attributed to that fault. Servers detect a failed peer sooner. */
const MAX_FAULT_DELAY_MS = 30_000;

/**
 * Returns the events of the last election. They start at the fault that caused it, or else at the winner's first vote,
 * and end just after the new epoch has started.
 */
function findLastElection(events: readonly TraceEvent[]): TraceEvent[] {
  const epoch = events.findLast(({ kind }) => kind === 'epoch');
  if (!epoch) return [];
  const firstVote = events.findLast(
    ({ kind, member, time }) => kind === 'election' && member === epoch.member && time < epoch.time,
  );
  const { time: startTime, afterMs: sinceFaultMs } = firstVote ?? epoch;
  const followsFault = sinceFaultMs !== null && sinceFaultMs < MAX_FAULT_DELAY_MS;
  const fromMs = Date.parse(startTime) - (followsFault ? sinceFaultMs : MARGIN_BEFORE_MS);
  const untilMs = Date.parse(epoch.time) + MARGIN_AFTER_MS;
  return events.filter(({ kind, time }) => kind !== 'log' && Date.parse(time) >= fromMs && Date.parse(time) <= untilMs);
}
