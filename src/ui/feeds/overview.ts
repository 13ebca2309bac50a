/** The status, its figures over time, the doctor's findings and the last election. */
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

/** The status comes first: these take longer, and would hold it up. */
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
    const { inspectorOptions, own, probe, signal, connection, renderSuggestions } = context;
    const read = async () => {
      const facts = await examine({
        ...inspectorOptions,
        own,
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
    const { own, signal, inspectorOptions } = context;
    const read = async (): Promise<readonly TraceEvent[]> => {
      if (!own) return [];
      let lastElection: readonly TraceEvent[] = [];
      const output = {
        async show(events: readonly TraceEvent[]) {
          lastElection = findLastElection(events);
        },
        warn: inspectorOptions.warn,
      };
      await traceEnsemble({ name: own.name, since: undefined, follow: false }, { engine: own.engine, signal }, output);
      return lastElection;
    };
    return pollOnStatusChange(read, Infinity, context);
  },
};

const MARGIN_BEFORE_MS = 1000;
const MARGIN_AFTER_MS = 1000;
/** Longer than servers need to notice silence. */
const MAX_FAULT_DELAY_MS = 30_000;

/** From the fault, or from the winner's first vote, until just after its epoch has begun. */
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
