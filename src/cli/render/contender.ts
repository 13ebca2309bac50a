/** Draws the queues of locks and elections for people. */
import { contenderName, type Contender, type ElectionState, type LockState } from '../../recipes/index.js';
import type { Owner } from '../../sessions/index.js';
import { nodeName } from '../../zookeeper/index.js';
import type { Style } from '../terminal/style.js';
import { describeOwner } from './owner.js';
import { formatAge } from './registration.js';

/** Only the head of a long queue is shown. */
const MAX_QUEUE_LINES = 50;
const MAX_NAMES = 3;

interface Line {
  readonly mark: string;
  readonly contender: Contender;
}

export function renderLock(
  { path, recipe, kind, held, capacity, holders, waiters, warnings }: LockState,
  style: Style,
): string[] {
  const count = capacity === null ? '' : kind === 'semaphore' ? `, ${holders.length} of ${capacity}` : '';
  const heading = `${style.strong(path)}  ${recipe}, ${held ? style.warning(`held${count}`) : style.good('free')}`;
  const lines = [
    ...holders.map((contender) => ({ mark: '●', contender })),
    ...waiters.map((contender) => ({ mark: `${contender.position}`, contender })),
  ];
  return [heading, ...queueLines(lines, style), ...renderWarnings(warnings, style)];
}

export function renderElection({ path, recipe, leader, candidates, warnings }: ElectionState, style: Style): string[] {
  const leaderName = leader && contenderName(leader);
  const heading = `${style.strong(path)}  ${recipe}, ${leader ? style.good(`led${leaderName === null ? '' : ` by ${leaderName}`}`) : style.warning('nobody leads')}`;
  const lines = [
    ...(leader ? [{ mark: '●', contender: leader }] : []),
    ...candidates.map((contender) => ({ mark: contender.position === 0 ? '●' : `${contender.position}`, contender })),
  ];
  return [heading, ...queueLines(lines, style), ...renderWarnings(warnings, style)];
}

/** Describes the owner of a contender, with the name that it gives itself: `kafka-1 "broker 3"`. */
export function describeContender(contender: Contender): string {
  const name = contenderName(contender);
  return describeNamedOwner(contender.owner, name === null ? [] : [name]);
}

/** Describes an owner with the names that its contenders give themselves. */
export function describeNamedOwner(owner: Owner, names: readonly string[]): string {
  const described = describeOwner(owner);
  if (names.length === 0) return described;
  const quoted = names.slice(0, MAX_NAMES).map((name) => `"${name}"`);
  const more = names.length > MAX_NAMES ? [`+${names.length - MAX_NAMES}`] : [];
  return [...(described === '-' ? [] : [described]), ...quoted, ...more].join(' ');
}

/**
 * Returns the quoted name of a candidate, or of a contender without a container. The leader's name is left out, because
 * it is already in the heading.
 */
function quotedName(contender: Contender, isFirst: boolean): string {
  const isShown = contender.mode === 'leader' ? !isFirst : contender.owner.container === null;
  const name = isShown ? contenderName(contender) : null;
  return name === null ? '' : ` "${name}"`;
}

function queueLines(lines: readonly Line[], style: Style): string[] {
  const shown = lines.slice(0, MAX_QUEUE_LINES);
  const rows = shown.map(({ mark, contender }, index) => [
    mark,
    contender.mode === 'leader' && contender.position > 0 ? 'candidate' : contender.mode,
    describeOwner(contender.owner) + quotedName(contender, index === 0),
    formatAge(contender.ageMs),
    describeWait(contender, lines),
  ]);
  const widths = [0, 1, 2, 3].map((column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  const text = rows.map((row, index) => {
    const cells = row.slice(0, 4).map((cell, column) => cell.padEnd(widths[column] ?? 0));
    const contender = shown[index]?.contender;
    const mark = contender?.position === 0 ? style.good(cells[0] ?? '') : style.faint(cells[0] ?? '');
    const rest = [cells[1], cells[2], cells[3]].join('  ');
    return `  ${mark}  ${rest}  ${style.faint([contender?.session ?? 'no session', row[4]].filter(Boolean).join(', '))}`.trimEnd();
  });
  return lines.length > MAX_QUEUE_LINES
    ? [...text, style.faint(`  ... and ${lines.length - MAX_QUEUE_LINES} more`)]
    : text;
}

/**
 * Describes whom a contender waits for: by their marks in the queue, or by their sequence numbers if they are not
 * listed. Several contenders are shown as a range.
 */
function describeWait({ waitsFor }: Contender, lines: readonly Line[]): string {
  const first = waitsFor[0];
  const last = waitsFor.at(-1);
  if (first === undefined || last === undefined) return '';
  const markOf = (node: string): string =>
    lines.find(({ contender }) => contender.node === node)?.mark ?? nodeName(node).slice(-10);
  if (markOf(first) === '●') return `waits for the holder${waitsFor.length > 1 ? 's' : ''}`;
  return `waits for ${first === last ? markOf(first) : `${markOf(first)} to ${markOf(last)}`}`;
}

const renderWarnings = (warnings: readonly string[], style: Style): string[] =>
  warnings.map((warning) => `  ${style.warning('!')} ${warning}`);
