/** The feeds for the status, the metrics over time, the doctor's findings and the last election. */
import { traceEnsemble, type TraceEvent, withRenderedSuggestions } from '../../cluster/index.js';
import { diagnose, examine } from '../../doctor/index.js';
import { poll, type FeedContext } from './feed.js';
import { cmd } from '../../runtime/text/suggestion.js';

export const status = {
  command: () => cmd`zkd cluster status`,
  async *follow(_: string, { monitor, signal, renderSuggestions }: FeedContext) {
    for (;;) {
      const latest = await monitor.read(signal);
      yield withRenderedSuggestions(latest, renderSuggestions);
      await monitor.next(signal);
    }
  },
};

export const samples = {
  command: () => cmd`zkd doctor --output prometheus`,
  async *follow(_: string, { monitor, signal }: FeedContext) {
    for (;;) {
      yield monitor.samples;
      await monitor.next(signal);
    }
  },
};

/**
 * Polls `read`, and reads again when the status changes. Polling starts only after the first status has arrived,
 * because `read` would delay that status.
 */
async function* pollOnStatusChange<Data>(
  read: () => Promise<Data>,
  intervalMs: number,
  { monitor, signal }: FeedContext,
) {
  await monitor.read(signal);
  yield* poll(read, { signal, intervalMs, revision: () => monitor.revision });
}

export const doctor = {
  command: () => cmd`zkd doctor`,
  follow(_: string, context: FeedContext) {
    const { inspectorOptions, managedCluster, probe, signal, connection, renderSuggestions } = context;
    const read = async () => {
      const facts = await examine({
        ...inspectorOptions,
        own: managedCluster,
        probe,
        signal,
        connection: await connection(),
        onTreeProgress: undefined,
      });
      return diagnose(facts).map((check) => ({ ...check, cures: renderSuggestions(check.cures) }));
    };
    return pollOnStatusChange(read, 60_000, context);
  },
};

export const election = {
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
    return pollOnStatusChange(read, Infinity, context);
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
