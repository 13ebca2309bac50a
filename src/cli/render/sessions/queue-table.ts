/** Lays out the queue of a lock or an election. Details that do not fit the terminal move below their client. */
import type { DeclaredOwner } from '../../../servers/sessions/index.js';
import { withJob } from '../../../services/recipes/index.js';
import type { TableLayout } from '../../terminal/table.js';
import { measureText } from '../../terminal/text-width.js';

export interface QueueRow {
  readonly mark: string;
  readonly isHolder: boolean;
  readonly mode: string;
  readonly client: string;
  /** The client without `cause`. */
  readonly shortClient: string;
  /** Why the client is unknown, for example because it is disconnected. */
  readonly cause: string | null;
  readonly age: string;
  readonly session: string | null;
  readonly wait: string;
  readonly declared: DeclaredOwner | null;
}

type Detail = 'cause' | 'wait' | 'session';

/** The details that move below their client, from the widest table to the narrowest. */
const WIDER_ARRANGEMENTS: readonly (readonly Detail[])[] = [[], ['cause'], ['cause', 'wait']];
const NARROWEST_ARRANGEMENT: readonly Detail[] = ['cause', 'wait', 'session'];

/** The headings of the columns that are padded. */
const HEADINGS = ['#', 'MODE', 'CLIENT', 'AGE'];
const GAP = '  ';

interface ArrangedRow {
  readonly row: QueueRow;
  readonly cells: readonly string[];
  /** The text after the padded cells. */
  readonly tail: string;
  /** The lines below the row. */
  readonly notes: readonly string[];
}

export function renderQueueTable(rows: readonly QueueRow[], { style, width }: TableLayout): string[] {
  const arrange = (moved: readonly Detail[]): ArrangedRow[] => rows.map((row) => arrangeRow(row, moved));
  const moved = WIDER_ARRANGEMENTS.find((details) => measureTable(arrange(details)) <= width) ?? NARROWEST_ARRANGEMENT;
  const arranged = arrange(moved);
  const widths = measureColumns(arranged);
  const pad = (cells: readonly string[]): string[] =>
    cells.map((cell, column) => cell + ' '.repeat((widths[column] ?? 0) - measureText(cell)));
  const join = (cells: readonly string[]): string => `${GAP}${cells.join(GAP)}`.trimEnd();
  const headings = join([...pad(HEADINGS), moved.includes('session') ? '' : 'SESSION']);
  const lines = arranged.flatMap(({ row, cells, tail, notes }) => {
    const [mark = '', ...otherCells] = pad(cells);
    const colouredMark = row.isHolder ? style.good(mark) : style.faint(mark);
    const line = withJob(join([colouredMark, ...otherCells, tail && style.faint(tail)]), row.declared);
    return [line, ...notes.map((note) => join([...pad(['']), style.faint(note)]))];
  });
  return [style.faint(headings), ...lines];
}

function arrangeRow(row: QueueRow, moved: readonly Detail[]): ArrangedRow {
  const { mark, mode, age, session, wait, cause } = row;
  const isMoved = (detail: Detail): boolean => moved.includes(detail);
  const client = isMoved('cause') ? row.shortClient : row.client;
  const sessionCell = session ?? 'no session';
  const sessionNote = session === null ? sessionCell : `session ${session}`;
  const tail = joinDetails([isMoved('session') ? '' : sessionCell, isMoved('wait') ? '' : wait]);
  const movedTail = joinDetails([isMoved('session') ? sessionNote : '', isMoved('wait') ? wait : '']);
  const movedCause = isMoved('cause') ? (cause ?? '') : '';
  return { row, cells: [mark, mode, client, age], tail, notes: [movedCause, movedTail].filter(Boolean) };
}

const joinDetails = (details: readonly string[]): string => details.filter(Boolean).join(', ');

const measureColumns = (rows: readonly ArrangedRow[]): number[] =>
  HEADINGS.map(({ length }, column) => Math.max(length, ...rows.map(({ cells }) => measureText(cells[column] ?? ''))));

/** Returns the width of the longest row. The URL of a job does not count, because it may wrap at the end of its row. */
function measureTable(rows: readonly ArrangedRow[]): number {
  const cellsWidth = measureColumns(rows).reduce((sum, width) => sum + width + GAP.length, GAP.length);
  return cellsWidth + Math.max(...rows.map(({ tail }) => tail.length));
}
