/** Builds one timeline of elections and Zab phases from the logs of several servers. */
import { compare } from '../../../runtime/compare.js';
import { parseLineFields } from '../line-fields.js';
import { ZabReader, type ZabStep } from './zab-reader.js';

export interface TraceEvent {
  readonly time: string;
  /** The time since the last fault that the engine reports, or null if there was none in the previous ten minutes. */
  readonly afterMs: number | null;
  readonly member: number;
  /** `fault` and `container` are events of the engine, and `log` is the start or the end of a log. */
  readonly kind: ZabStep['kind'] | 'fault' | 'container' | 'log';
  readonly text: string;
}

export interface TraceOutput {
  readonly show: (events: readonly TraceEvent[]) => Promise<unknown>;
  readonly warn: (text: string) => void;
}

export type TimelineStep = Omit<TraceEvent, 'afterMs'>;

interface TracedLine {
  readonly time: string;
  readonly member: number;
  readonly line: string;
}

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

  read(lines: readonly TracedLine[]): void {
    for (const { time, member, line } of lines) {
      const reader = this.#readers.get(member) ?? this.#startReader(member, time);
      const step = reader.read(parseLineFields(line));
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
