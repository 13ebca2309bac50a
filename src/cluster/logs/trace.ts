/** `trace`: builds one timeline of elections and Zab phases from the members' logs and the engine's events. */
import { retryUntilAborted } from '../../runtime/async/retry-during-outage.js';
import { compare } from '../../runtime/compare.js';
import { readEngineTime, readEngineLines, type EngineLine } from './engine-lines.js';
import { parseLogEntry, ZabReader, type ZabStep } from '../../server-log/index.js';
import type { MemberLine } from './log-merge.js';
import { readLogs, type LogsContext } from './logs.js';
import { readExportedEvents, readExportedLogs } from './read-export.js';

export interface TraceEvent {
  readonly time: string;
  /** The time since the last fault that the engine reports, or null if there was none in the previous ten minutes. */
  readonly afterMs: number | null;
  readonly member: number;
  readonly kind: ZabStep['kind'] | EngineLine['kind'] | 'log';
  readonly text: string;
}

export interface TraceOutput {
  readonly show: (events: readonly TraceEvent[]) => Promise<unknown>;
  readonly warn: (text: string) => void;
}

export type TimelineStep = Omit<TraceEvent, 'afterMs'>;

const MAX_FAULT_AGE_MS = 600_000;

/** Collects steps in any order, and shows them by time. */
export class Timeline {
  readonly #readers = new Map<number, ZabReader>();
  readonly #output: TraceOutput;
  readonly #since: string;
  #steps: TimelineStep[] = [];
  #faultAt = -Infinity;
  #firstLineTime: string | undefined;

  constructor(output: TraceOutput, since = '') {
    this.#output = output;
    this.#since = since;
  }

  read(lines: readonly MemberLine[]): void {
    for (const { time, member, line } of lines) {
      const reader = this.#readers.get(member) ?? this.#startReader(member, time);
      const step = reader.read(parseLogEntry(line));
      if (step) this.#steps.push({ time, member, ...step });
    }
  }

  /**
   * Adds an event, unless it is older than all logs. Such an event belongs to a removed container, perhaps one of an
   * earlier ensemble.
   */
  add(event: TimelineStep): void {
    if (event.time >= (this.#firstLineTime ?? '')) this.#steps.push(event);
  }

  async show(): Promise<void> {
    const steps = this.#steps.sort((a, b) => compare(a.time, b.time));
    this.#steps = [];
    const events = steps.map(({ time, ...rest }): TraceEvent => {
      if (rest.kind === 'fault') this.#faultAt = Date.parse(time);
      const afterMs = Date.parse(time) - this.#faultAt;
      return { time, afterMs: afterMs >= 0 && afterMs < MAX_FAULT_AGE_MS ? afterMs : null, ...rest };
    });
    await this.#output.show(events.filter(({ time }) => time >= this.#since));
  }

  warn(): void {
    for (const [member, reader] of this.#readers) {
      const gap = reader.describeGap();
      if (gap !== undefined) this.#output.warn(`The log of member ${member} ${gap}`);
    }
  }

  #startReader(member: number, time: string): ZabReader {
    const reader = new ZabReader(member);
    this.#readers.set(member, reader);
    this.#steps.push({ time, member, kind: 'log', text: 'its log starts' });
    if (this.#firstLineTime === undefined || time < this.#firstLineTime) this.#firstLineTime = time;
    return reader;
  }
}

export async function traceFolder(folder: string, since: string | undefined, output: TraceOutput): Promise<void> {
  const timeline = new Timeline(output, since);
  for await (const lines of readExportedLogs(folder, output.warn)) timeline.read(lines);
  for (const event of await readExportedEvents(folder, output.warn)) timeline.add(event);
  timeline.warn();
  await timeline.show();
}

interface TraceRequest {
  readonly name: string;
  readonly since: string | undefined;
  readonly follow: boolean;
}

/**
 * Shows the timeline of an ensemble. The logs are read from their start even with `since`, because earlier lines show
 * which member a connection belongs to.
 */
export async function traceEnsemble(
  { name, since, follow }: TraceRequest,
  context: LogsContext,
  output: TraceOutput,
): Promise<void> {
  const { engine, signal } = context;
  const timeline = new Timeline(output, since);
  const now = await readEngineTime(engine);
  for await (const lines of readLogs({ name, members: [], follow: false }, context))
    timeline.read(follow ? lines.filter(({ time }) => time < now) : lines);
  for await (const event of readEngineLines(engine, name, { since: undefined, until: now, signal }))
    timeline.add(event);
  timeline.warn();
  await timeline.show();
  if (!follow) return;
  const finished = new AbortController();
  const followContext = { ...context, signal: AbortSignal.any([signal, finished.signal]) };
  const followLogs = async (): Promise<void> => {
    for await (const lines of readLogs({ name, members: [], follow, since: now }, followContext)) {
      timeline.read(lines);
      await timeline.show();
    }
  };
  await Promise.race([followLogs(), followEngine(name, now, timeline, followContext)]).finally(() => finished.abort());
}

async function followEngine(
  name: string,
  from: string,
  timeline: Timeline,
  { engine, signal }: LogsContext,
): Promise<void> {
  let since = from;
  await retryUntilAborted({ signal }, async () => {
    for await (const event of readEngineLines(engine, name, { since, signal })) {
      if (event.time === since) continue;
      since = event.time;
      timeline.add(event);
      await timeline.show();
    }
  });
}
