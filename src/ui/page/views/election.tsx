/** The timeline of an election, with one lane of phases for each member. */
import type { TraceEvent } from '../../../servers/server-log/trace/timeline.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { formatTime, numberColumn, Table } from '../components.js';

const PHASES: readonly TraceEvent['kind'][] = ['fault', 'election', 'discovery', 'synchronization', 'broadcast'];

/** Extends the time axis past the last event, to leave room for the last phase. */
const AXIS_PADDING_FACTOR = 1.2;
/** A phase that covers less of the axis than this is too narrow for its label. */
const MIN_LABEL_FRACTION = 0.14;

interface TimeAxis {
  readonly totalMs: number;
  /** Returns the time of an event relative to the first one. */
  readonly offsetMs: (event: TraceEvent) => number;
}

const toPercent = (ms: number, { totalMs }: TimeAxis): string => `${(100 * ms) / totalMs}%`;

interface PhaseProps {
  readonly event: TraceEvent;
  /** The event that starts the next phase, if there is one. */
  readonly next: TraceEvent | undefined;
  readonly axis: TimeAxis;
}

function Phase({ event, next, axis }: PhaseProps) {
  const startMs = axis.offsetMs(event);
  const endMs = next ? axis.offsetMs(next) : axis.totalMs;
  const durationMs = endMs - startMs;
  const showsDuration = next !== undefined && event.kind !== 'fault';
  const label = showsDuration ? `${event.kind} ${formatDurationMs(durationMs)}` : event.text.replace(/^\w+: /, '');
  return (
    <span
      class={`phase ${event.kind}`}
      title={event.text}
      style={{ left: toPercent(startMs, axis), width: toPercent(durationMs, axis) }}
    >
      {durationMs / axis.totalMs > MIN_LABEL_FRACTION && label}
    </span>
  );
}

interface LaneProps {
  readonly id: number;
  readonly events: readonly TraceEvent[];
  readonly axis: TimeAxis;
}

function Lane({ id, events, axis }: LaneProps) {
  const memberEvents = events.filter(({ member }) => member === id);
  const phases = memberEvents
    .filter(({ kind }) => PHASES.includes(kind))
    .filter(({ kind }, index, all) => kind !== all[index - 1]?.kind);
  const votes = memberEvents.filter(({ kind }) => kind === 'vote');
  return (
    <div class="lane">
      <span>Member {id}</span>
      <div class="track">
        {phases.length === 0 && <small>Did not take part in this election</small>}
        {phases.map((event, index) => (
          <Phase event={event} next={phases[index + 1]} axis={axis} />
        ))}
        {votes.map((event) => (
          <i class="vote" title={event.text} style={{ left: toPercent(axis.offsetMs(event), axis) }} />
        ))}
      </div>
    </div>
  );
}

export function Election({ events, ids }: { readonly events: readonly TraceEvent[]; readonly ids: readonly number[] }) {
  const offsetMs = ({ time }: TraceEvent): number => Date.parse(time) - Date.parse(events[0]?.time ?? '');
  const totalMs = AXIS_PADDING_FACTOR * Math.max(1, ...events.map(offsetMs));
  const epoch = events.findLast(({ kind }) => kind === 'epoch');
  return (
    <>
      <div class="lanes">
        <p class="legend">
          {epoch && (
            <span>
              Member {epoch.member} won at {formatTime(epoch.time)}
            </span>
          )}
          {PHASES.map((kind) => (
            <span class="faint">
              <i class={`dot ${kind}`} /> {kind}
            </span>
          ))}
          <span class="faint">◆ new vote</span>
        </p>
        {ids.map((id) => (
          <Lane id={id} events={events} axis={{ totalMs, offsetMs }} />
        ))}
        <div class="lane">
          <span />
          <div class="scale">
            {[0, 0.25, 0.5, 0.75, 1].map((fraction) => (
              <span>{formatDurationMs(fraction * totalMs)}</span>
            ))}
          </div>
        </div>
      </div>
      <details>
        <summary>All {events.length} events</summary>
        <Table
          rows={events}
          columns={{
            After: numberColumn(offsetMs, (ms) => `${ms} ms`),
            Member: ({ member }) => member,
            Event: ({ text }) => text,
          }}
        />
      </details>
    </>
  );
}
