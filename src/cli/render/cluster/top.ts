/** Formats one interval of `cluster top`. */
import { formatSize } from '../../../runtime/text/quantities.js';
import {
  describeFailure,
  type LoadReport,
  type MemberLoad,
  type PathLoad,
  type SessionLoad,
} from '../../../operations/top/index.js';
import { asLine, type Style } from '../../terminal/style.js';
import type { TableLayout } from '../../terminal/table.js';
import { measureText } from '../../terminal/text-width.js';
import { countRows, wrapLine } from '../../terminal/wrap.js';
import { renderTable, type Column } from '../common/list.js';
import { formatLastOperation } from '../sessions/operation.js';
import { describeOwner } from '../sessions/owner.js';
import { MIB } from '../../../runtime/bytes.js';

/** The total width of the required columns other than the name column, which gets the rest of the window. */
const OTHER_COLUMNS_WIDTH = 32;
const MIN_NAME_WIDTH = 12;
/** The minimum height of a ranking of sessions or paths: its heading and first entry. With less room, it is hidden. */
const MIN_RANKING_LINES = 2;

function formatNumber(value: number | null): string {
  if (value === null) return '-';
  return value < 10 ? String(Number(value.toFixed(1))) : String(Math.round(value));
}

const formatTime = (ms: number | null): string => (ms === null ? '-' : `${formatNumber(ms)} ms`);

function formatBytes(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  return bytes < MIB ? `${formatNumber(bytes / 1024)} KB` : formatSize(bytes);
}

/** Truncates the name of a znode or a container, so that its row stays on one line. */
function shorten(name: string, windowWidth: number): string {
  const width = Math.max(MIN_NAME_WIDTH, windowWidth - OTHER_COLUMNS_WIDTH);
  if (measureText(asLine(name)) <= width) return name;
  const characters = Array.from(name).slice(0, width);
  while (measureText(asLine(characters.join(''))) >= width) characters.pop();
  return `${characters.join('')}…`;
}

const memberColumns = (style: Style): Column<MemberLoad>[] => [
  { title: 'MEMBER', cell: ({ id, address }) => String(id ?? address) },
  { title: 'MODE', dropOrder: 6, cell: ({ mode, error }) => (error === null ? (mode ?? '-') : style.bad('unknown')) },
  { title: 'REQ/S', cell: ({ requestsPerSecond }) => formatNumber(requestsPerSecond) },
  { title: 'WRITES/S', dropOrder: 2, cell: ({ writesPerSecond }) => formatNumber(writesPerSecond) },
  { title: 'READ LAT', dropOrder: 3, cell: ({ readLatencyMs }) => formatTime(readLatencyMs) },
  { title: 'WRITE LAT', dropOrder: 7, cell: ({ writeLatencyMs }) => formatTime(writeLatencyMs) },
  { title: 'FSYNC', dropOrder: 5, cell: ({ fsyncMs }) => formatTime(fsyncMs) },
  { title: 'QUEUE', dropOrder: 4, cell: ({ outstanding }) => formatNumber(outstanding) },
  { title: 'CONNS', dropOrder: 1, cell: ({ connections }) => formatNumber(connections) },
];

const sessionColumns = (width: number): Column<SessionLoad>[] => [
  { title: 'SESSION', cell: ({ id }) => id },
  { title: 'MEMBER', dropOrder: 4, cell: ({ member }) => String(member ?? '-') },
  { title: 'REQ/S', cell: ({ requestsPerSecond }) => formatNumber(requestsPerSecond) },
  { title: 'QUEUE', dropOrder: 2, cell: ({ outstanding }) => formatNumber(outstanding) },
  { title: 'LAST', dropOrder: 3, cell: ({ lastOperation }) => lastOperation ?? '-', terminalCell: formatLastOperation },
  { title: 'OWNER', cell: (session) => shorten(describeClient(session), width) },
];

/**
 * Describes a session's owner. An unknown owner is shown by its address only, because the explanation would push the
 * other columns out of the window.
 */
const describeClient = ({ owner, address }: SessionLoad): string =>
  owner.certainty === 'unknown' ? address : describeOwner(owner);

const pathColumns = (width: number): Column<PathLoad>[] => [
  { title: 'PATH', cell: ({ path }) => shorten(path, width) },
  { title: 'READS/S', cell: ({ readsPerSecond }) => formatNumber(readsPerSecond) },
  { title: 'WRITES/S', cell: ({ writesPerSecond }) => formatNumber(writesPerSecond) },
  { title: 'BYTES READ/S', dropOrder: 1, cell: ({ readBytesPerSecond }) => formatBytes(readBytesPerSecond) },
  { title: 'BYTES WRITTEN/S', dropOrder: 2, cell: ({ writtenBytesPerSecond }) => formatBytes(writtenBytesPerSecond) },
];

function renderRanking<Row>(
  rows: readonly Row[] | null,
  columns: readonly Column<Row>[],
  ifEmpty: string,
  layout: TableLayout,
): string[] {
  // `rows` is null if the ranking could not be determined. A note in the report gives the reason.
  if (rows === null) return [];
  return rows.length === 0 ? [layout.style.faint(ifEmpty)] : renderTable(rows, columns, layout);
}

/**
 * Returns the lines for a window of `height` rows. The rankings of sessions and paths are shortened to fit. The live
 * view cuts off any lines that still do not fit.
 */
export function renderLoad(load: LoadReport, layout: TableLayout, height = Infinity): string[] {
  const { style, width } = layout;
  const errors = load.members.flatMap((member) => (member.error === null ? [] : describeFailure(member)));
  const members = [
    ...renderTable(load.members, memberColumns(style), layout),
    ...errors.map((error) => style.bad(error)),
  ];
  const sessions = renderRanking(load.sessions, sessionColumns(width), 'No session has sent a request.', layout);
  const paths = renderRanking(load.paths, pathColumns(width), 'No znode was read or written.', layout);
  const notes = load.notes.map((note) => style.warning(note));
  const compose = (...sections: (readonly string[])[]): string[] =>
    sections
      .filter((lines) => lines.length > 0)
      .flatMap((lines) => ['', ...lines.map((line) => wrapLine(line, width))])
      .slice(1);
  const fits = (...sections: (readonly string[])[]): boolean => countRows(compose(...sections), width) <= height;
  // No ranking can show more lines than the window has.
  sessions.splice(Math.max(height, MIN_RANKING_LINES));
  paths.splice(Math.max(height, MIN_RANKING_LINES));
  while (Math.max(sessions.length, paths.length) > MIN_RANKING_LINES && !fits(members, sessions, paths, notes)) {
    const longerRanking = sessions.length > paths.length ? sessions : paths;
    longerRanking.pop();
  }
  if (fits(members, sessions, paths)) return compose(members, sessions, paths, notes);
  return fits(members, sessions) ? compose(members, sessions, notes) : compose(members, notes);
}
