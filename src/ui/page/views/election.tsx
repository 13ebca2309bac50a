/** An election as one lane for each member, with its phases. */
import type { TraceEvent } from '../../../cluster/index.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { formatTime, Table } from '../components.js';

const PHASES: readonly TraceEvent['kind'][] = ['fault', 'election', 'discovery', 'synchronization', 'broadcast'];

export function Election({ events, ids }: { readonly events: readonly TraceEvent[]; readonly ids: readonly number[] }) {
  const offsetMs = ({ time }: TraceEvent): number => Date.parse(time) - Date.parse(events[0]?.time ?? '');
  // With room for the last phase.
  const totalMs = 1.2 * Math.max(1, ...events.map(offsetMs));
  const toPercent = (ms: number): string => `${(100 * ms) / totalMs}%`;
  const epoch = events.findLast(({ kind }) => kind === 'epoch');
  const lane = (id: number) => {
    const memberEvents = events.filter(({ member }) => member === id);
    const phases = memberEvents
      .filter(({ kind }) => PHASES.includes(kind))
      .filter(({ kind }, index, all) => kind !== all[index - 1]?.kind);
    return (
      <div class="lane">
        <span>Member {id}</span>
        <div class="track">
          {phases.length === 0 && <small>its log shows no part in it</small>}
          {phases.map((event, index) => {
            const next = phases[index + 1];
            const ms = (next ? offsetMs(next) : totalMs) - offsetMs(event);
            const label =
              next && event.kind !== 'fault'
                ? `${event.kind} ${formatDurationMs(ms)}`
                : event.text.replace(/^\w+: /, '');
            return (
              <span
                class={`phase ${event.kind}`}
                title={event.text}
                style={{ left: toPercent(offsetMs(event)), width: toPercent(ms) }}
              >
                {ms / totalMs > 0.14 && label}
              </span>
            );
          })}
          {memberEvents
            .filter(({ kind }) => kind === 'vote')
            .map((event) => (
              <i class="vote" title={event.text} style={{ left: toPercent(offsetMs(event)) }} />
            ))}
        </div>
      </div>
    );
  };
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
        {ids.map(lane)}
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
            After: (event) => `${offsetMs(event)} ms`,
            Member: ({ member }) => member,
            Event: ({ text }) => text,
          }}
        />
      </details>
    </>
  );
}
