/** Formats the groups of warnings and errors that the doctor has found in logs. */
import type { CheckResult, MessageGroup, Report } from '../../../operations/doctor/index.js';
import { formatCount } from '../../../runtime/text/plural.js';
import type { Style } from '../../terminal/style.js';

const COLOURS = { cause: 'bad', symptom: 'warning', unknown: 'warning', harmless: 'faint' } as const;
const NATURE_WIDTH = 'harmless'.length;
const INDENT = ' '.repeat(NATURE_WIDTH + 4);
const MAX_RECENT_GROUPS = 20;
const MAX_EARLIER_GROUPS = 5;
const JAVA_PACKAGE = /^(?:\w+[.$])+/;
const DATE_LENGTH = 'YYYY-MM-DD'.length;

/** Shifts the times of all groups, so that they are printed as the log shows them. */
export function inTimeZone(report: Report<string>, utcOffsetMs = 0): Report<string> {
  const shift = (time: string | null): string | null => time && new Date(Date.parse(time) + utcOffsetMs).toISOString();
  const shiftGroup = (group: MessageGroup): MessageGroup => ({
    ...group,
    firstTime: shift(group.firstTime),
    lastTime: shift(group.lastTime),
  });
  return { ...report, checks: report.checks.map((check) => ({ ...check, groups: check.groups?.map(shiftGroup) })) };
}

/** Returns a section for the recent groups of a check, and one for the earlier ones. */
export function renderMessageGroups(check: CheckResult<string>, style: Style, maxRecent = MAX_RECENT_GROUPS): string[] {
  const subject = nameLog(check);
  const groups = withoutRepeatedTexts(check);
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

/** Returns a line with the number of the harmless groups of a check, if it has any. */
export function renderHarmlessCount(check: CheckResult<string>, style: Style): string[] {
  const count = check.groups?.filter(({ nature }) => nature === 'harmless').length ?? 0;
  if (count === 0) return [];
  return [style.faint(`${formatCount(count, 'harmless message')} in ${nameLog(check)} (--all shows each message)`)];
}

const nameLog = ({ id }: CheckResult<string>): string => (id === 'log' ? 'the server log' : 'the client log');

/** Leaves out the explanations and exceptions that the check's row or an earlier group already has. */
function withoutRepeatedTexts({ message, groups = [] }: CheckResult<string>): MessageGroup[] {
  const printed = new Set<string>();
  const takeNew = (text: string | null): string | null => {
    if (text === null || printed.has(text) || message.includes(text.replace(JAVA_PACKAGE, ''))) return null;
    printed.add(text);
    return text;
  };
  return groups.map((group) => ({
    ...group,
    explanation: takeNew(group.explanation),
    // These groups may differ in nothing but their exceptions.
    exception: group.nature === 'harmless' || group.nature === 'unknown' ? group.exception : takeNew(group.exception),
  }));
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
