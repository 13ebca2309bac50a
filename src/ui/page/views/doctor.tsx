/** The doctor's findings, and the reasons why checks were skipped. */
import { describeCauses, STATE_LABELS } from '../../../cli/render/doctor/conclusion.js';
import type { CheckResult, MessageGroup } from '../../../operations/doctor/index.js';
import { formatCount } from '../../../runtime/text/plural.js';
import type { DataOf } from '../../protocol.js';
import { Badge, formatTime, Suggestions } from '../components.js';

type Check = CheckResult<string>;

const TONES = { fail: 'bad', warn: 'warn', unknown: 'plain', pass: 'good' } as const;

const LogMessage = ({ nature, message, exception, explanation, count, sources, lastTime }: MessageGroup) => (
  <li>
    <b>{nature}</b> <code>{message}</code> {exception !== null && <code>{exception}</code>}
    <p>
      {formatCount(count, 'time')} from {sources.join(', ')}
      {lastTime !== null && `, last at ${formatTime(lastTime)}`}
      {explanation !== null && `. Meaning: ${explanation}`}
    </p>
  </li>
);

function LogMessages({ groups = [] }: Pick<Check, 'groups'>) {
  const recent = groups.filter(({ isRecent }) => isRecent);
  if (recent.length === 0) return null;
  return (
    <details>
      <summary>Recent warnings and errors ({recent.length})</summary>
      <ul>
        {recent.map((group) => (
          <LogMessage {...group} />
        ))}
      </ul>
    </details>
  );
}

const Finding = ({ status, id, message, cures, groups }: Check) => (
  <div class="finding">
    <span>
      <Badge tone={TONES[status]}>{status === 'unknown' ? 'skipped' : status}</Badge>
    </span>
    <b>{id}</b>
    <div>
      <p>{message}</p>
      <Suggestions texts={cures} />
      <LogMessages groups={groups} />
    </div>
  </div>
);

/** Merges the checks that have the same message. */
function mergeByMessage(checks: readonly Check[]): Check[] {
  const merged = new Map<string, Check>();
  for (const check of checks) {
    const { id, cures = [] } = merged.get(check.message) ?? {};
    const allIds = id === undefined ? check.id : `${id}, ${check.id}`;
    merged.set(check.message, { ...check, id: allIds, cures: [...new Set([...cures, ...check.cures])] });
  }
  return [...merged.values()];
}

const STATE_TONES = {
  down: 'bad',
  degraded: 'warn',
  serving: 'warn',
  recovered: 'warn',
  healthy: 'good',
  unknown: 'plain',
} as const;

export const Conclusion = ({ conclusion, time }: DataOf<'doctor'>) => (
  <div class="finding">
    <span>
      <Badge tone={STATE_TONES[conclusion.state]}>{STATE_LABELS[conclusion.state]}</Badge>
    </span>
    <span class="faint" title={formatTime(time)}>
      as of {new Date(time).toLocaleTimeString('sv')}
    </span>
    <div>
      <p>{conclusion.summary}.</p>
      {describeCauses(conclusion).map((text) => (
        <p>{text}</p>
      ))}
      <Suggestions texts={conclusion.nextSteps} />
    </div>
  </div>
);

export function Findings({ checks, lateServers, time }: DataOf<'doctor'>) {
  const withStatus = (status: Check['status']): Check[] => checks.filter((check) => check.status === status);
  const skipped = withStatus('unknown');
  const passed = withStatus('pass');
  return (
    <>
      {lateServers.length > 0 && (
        <p class="notice warn">
          Some checks were skipped, because {lateServers.join(', ')} did not respond in time. A server may be
          overloaded, or may have paused. zkd repeats the checks soon.
        </p>
      )}
      {[...withStatus('fail'), ...withStatus('warn'), ...mergeByMessage(skipped)].map((check) => (
        <Finding {...check} />
      ))}
      <details>
        <summary>
          {formatCount(passed.length, 'check')} passed, {skipped.length} skipped, as of {formatTime(time)}
        </summary>
        {passed.map((check) => (
          <Finding {...check} />
        ))}
      </details>
    </>
  );
}
