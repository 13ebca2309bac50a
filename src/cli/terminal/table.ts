/** Formats tables without borders. This is the only importer of cli-table3. */
import Table from 'cli-table3';
import { strlen } from 'cli-table3/src/utils.js';
import { escapeField } from '../../runtime/text/encode-text.js';
import { renderFields, type Field } from './fields.js';
import {
  COLUMN_GAP,
  fitColumns,
  isFolded,
  type FittedColumns,
  type Heading,
  type MeasuredColumn,
} from './fit-columns.js';
import { asLine, markColourCodes, type Style } from './style.js';
import { measureSimpleText } from './text-width.js';

const NO_BORDERS = Object.fromEntries(
  'top top-mid top-left top-right bottom bottom-mid bottom-left bottom-right left left-mid mid mid-mid right right-mid'
    .split(' ')
    .map((part) => [part, '']),
);
/** The number of rows to format at once. The library's time grows quadratically with the number of rows. */
const ROWS_PER_BATCH = 50;

type Cells = readonly string[];

/**
 * Measures a cell as cli-table3 does, because it cuts off text that is wider than its column. It counts more columns
 * than `measureText` for some scripts, such as Thai.
 */
const measureCell = (cell: string): number => measureSimpleText(cell) ?? strlen(cell);

export interface TableLayout {
  readonly style: Style;
  /** The width that the table has to fit; `Infinity` shows all columns. */
  readonly width: number;
  readonly omitsTitles?: boolean;
  /** Called with the titles of the dropped columns, if there are any. */
  readonly onDropped?: (titles: readonly string[]) => void;
}

/**
 * Yields the lines of a table with upper-case headings, two spaces between columns, and no trailing blanks. Each row is
 * exactly one line, whatever its cells contain; only a note that does not fit gets a line of its own. If the terminal
 * would fold the table, each row becomes a block of fields instead. All rows are measured first. During that phase the
 * generator yields empty arrays, so that the caller can handle signals.
 */
export function* tableParts(
  headings: readonly Heading[],
  parts: Iterable<readonly Cells[]>,
  { style, width, omitsTitles, onDropped }: TableLayout,
): Generator<string[], void, undefined> {
  const widths = headings.map(() => 1);
  const measure = (row: Cells): string[] => {
    const cells = row.map((cell) => asLine(escapeField(cell)));
    for (const [column, cell] of cells.entries()) widths[column] = Math.max(widths[column] ?? 1, measureCell(cell));
    return cells;
  };
  const titles = measure(headings.map(({ title }) => style.faint(title)));
  const measured: Cells[][] = [];
  for (const rows of parts) {
    measured.push(rows.map(measure));
    yield [];
  }
  const columns = headings.map((heading, index) => ({ ...heading, index, width: widths[index] ?? 1 }));
  const fitted = fitColumns(columns, width);
  if (!omitsTitles && isFolded(fitted, width)) return yield* blockParts(headings, measured, style);
  if (fitted.dropped.length > 0) onDropped?.(fitted.dropped.map(({ title }) => title));
  if (!omitsTitles) yield linesOf([titles], fitted.shown);
  for (const rows of measured) {
    for (let position = 0; position < rows.length; position += ROWS_PER_BATCH)
      yield linesWithNotes(rows.slice(position, position + ROWS_PER_BATCH), fitted);
  }
}

/** Yields one block of fields for each row, with an empty line between them. */
function* blockParts(headings: readonly Heading[], parts: readonly Cells[][], style: Style): Generator<string[], void> {
  for (const [position, row] of parts.flat().entries()) {
    const fields = headings.map(({ title }, index): Field => [title, markColourCodes(row[index] ?? '')]);
    const lines = renderFields(fields, style).filter((_, index) => row[index] !== '');
    yield position === 0 ? lines : ['', ...lines];
  }
}

function linesWithNotes(rows: readonly Cells[], { shown, notes }: FittedColumns): string[] {
  return linesOf(rows, shown).flatMap((line, position) => {
    const texts = cellsOf(rows[position] ?? [], notes).filter((text) => text !== '');
    return [line, ...texts.map((text) => `  ${markColourCodes(text)}`)];
  });
}

const cellsOf = (row: Cells, columns: readonly MeasuredColumn[]): string[] =>
  columns.map(({ index }) => row[index] ?? '');

function linesOf(rows: readonly Cells[], columns: readonly MeasuredColumn[]): string[] {
  const colWidths = columns.map(({ width }) => width);
  const style = { head: [], border: [], 'padding-left': 0, 'padding-right': 0 };
  const table = new Table({ chars: { ...NO_BORDERS, middle: COLUMN_GAP }, colWidths, style });
  table.push(...rows.map((row) => cellsOf(row, columns)));
  return table
    .toString()
    .split('\n')
    .map((line) => markColourCodes(line.trimEnd()));
}
