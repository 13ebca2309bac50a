/** Formats the groups of warnings and errors that the doctor has found in logs. */
import type { CheckResult, MessageGroup } from '../../operations/doctor/index.js';
import { formatCount } from '../../runtime/text/plural.js';
import type { Style } from '../terminal/style.js';

const COLOURS = { cause: 'bad', symptom: 'warning', unknown: 'warning', harmless: 'faint' } as const;
const NATURE_WIDTH = 'harmless'.length;
const INDENT = ' '.repeat(NATURE_WIDTH + 4);
const MAX_RECENT_GROUPS = 20;
const MAX_EARLIER_GROUPS = 5;
const DATE_LENGTH = 'YYYY-MM-DD'.length;

/** Returns a section for the recent groups of a check, and one for the earlier ones. */
export function renderMessageGroups(check: CheckResult<string>, style: Style, maxRecent = MAX_RECENT_GROUPS): string[] {
  const subject = check.id === 'log' ? 'the server log' : 'the client log';
  // The check's own row already has the most important explanations.
  const groups = (check.groups ?? []).map((group) =>
    check.message.includes(group.explanation ?? '') ? { ...group, explanation: null } : group,
  );
  const showsSources = new Set(groups.flatMap(({ sources }) => sources)).size > 1;
  const renderSection = (title: string, members: readonly MessageGroup[], limit: number): string[] => {
    if (members.length === 0) return [];
    const rows = members.slice(0, limit).flatMap((group) => renderGroup(group, showsSources, style));
    const omitted = members.length - limit;
    if (omitted > 0) rows.push(style.faint(`  ${formatCount(omitted, 'more message')} (--json lists all)`));
    return ['', title, ...rows];
  };
  const recent = groups.filter(({ isRecent }) => isRecent);
  const earlier = groups.filter(({ isRecent }) => !isRecent);
  return [
    ...renderSection(`Recent warnings and errors in ${subject}:`, recent, maxRecent),
    ...renderSection(`Earlier warnings and errors in ${subject}:`, earlier, MAX_EARLIER_GROUPS),
  ];
}

function renderGroup(group: MessageGroup, showsSources: boolean, style: Style): string[] {
  const { nature, level, message, exception, explanation, count, sources } = group;
  const facts = [level, formatCount(count, 'time'), formatPeriod(group), showsSources && `from ${sources.join(', ')}`];
  const details = [
    exception,
    style.faint(facts.filter(Boolean).join(', ')),
    explanation && style.faint(`Meaning: ${explanation}`),
  ];
  return [
    `  ${style[COLOURS[nature]](nature.padEnd(NATURE_WIDTH))}  ${message}`,
    ...details.flatMap((detail) => (detail ? [`${INDENT}${detail}`] : [])),
  ];
}

function formatPeriod({ firstTime, lastTime }: MessageGroup): string | undefined {
  if (lastTime === null) return undefined;
  const first = formatTime(firstTime ?? lastTime);
  const last = formatTime(lastTime);
  if (first === last) return last;
  const isSameDay = first.startsWith(last.slice(0, DATE_LENGTH));
  return `${first} to ${isSameDay ? last.slice(DATE_LENGTH + 1) : last}`;
}

const formatTime = (time: string): string => time.replace('T', ' ').replace(/\.\d+Z$/, '');
