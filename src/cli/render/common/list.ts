/** Formats a list in the requested output format. */
import type { stringify as Stringify } from 'yaml';
import { isOneLine } from '../../../runtime/text/encode-text.js';
import type { OutputFormat } from '../../flags/common/output.js';
import type { Heading } from '../../terminal/fit-columns.js';
import { tableParts, type TableLayout } from '../../terminal/table.js';
import { wrapLine } from '../../terminal/wrap.js';

export interface Column<Row> extends Heading {
  readonly cell: (row: Row) => string;
  /** A shorter form of the cell for a terminal. Scripts always get the whole value. */
  readonly terminalCell?: (row: Row) => string;
  /** Whether the column is shown only with `--output wide`. */
  readonly wide?: boolean;
}

export interface ListView<Row> {
  readonly columns: readonly Column<Row>[];
  readonly name: (row: Row) => string;
}

/** The number of rows after which the event loop gets a turn, for example to handle signals. */
const ROWS_PER_PART = 2000;

export function* partsOf<T>(items: readonly T[]): Generator<readonly T[], void, undefined> {
  for (let start = 0; start < items.length; start += ROWS_PER_PART) yield items.slice(start, start + ROWS_PER_PART);
}

/**
 * Yields a list in chunks of lines, formatted as a table, as plain names or as YAML. An empty chunk only lets the
 * caller yield to the event loop. YAML is generated from `document`, and its library is loaded only when needed.
 */
export async function* listParts<Row>(
  rows: readonly Row[],
  document: object,
  view: ListView<Row>,
  format: Exclude<OutputFormat, 'json'>,
  layout: TableLayout,
): AsyncGenerator<readonly string[], void, undefined> {
  if (format === 'yaml') yield* yamlParts(document, (await import('yaml')).stringify);
  else if (format === 'name') for (const part of partsOf(rows)) yield part.map((row) => view.name(row));
  else yield* listTableParts(rows, view, format === 'wide', layout);
}

function cellsOf<Row>(row: Row, columns: readonly Column<Row>[], { width }: TableLayout): string[] {
  const isTerminal = Number.isFinite(width);
  return columns.map(({ cell, terminalCell }) => (isTerminal && terminalCell ? terminalCell(row) : cell(row)));
}

/** Returns the lines of a table within a report. */
export function renderTable<Row>(rows: readonly Row[], columns: readonly Column<Row>[], layout: TableLayout): string[] {
  const cells = rows.map((row) => cellsOf(row, columns, layout));
  return [...tableParts(columns, [cells], layout)].flat();
}

/** Yields the lines of a table in parts. A wide table has all columns, whatever the width of the terminal. */
function* listTableParts<Row>(
  rows: readonly Row[],
  view: ListView<Row>,
  isWide: boolean,
  layout: TableLayout,
): Generator<string[], void, undefined> {
  const columns = isWide
    ? view.columns.map((column) => ({ ...column, dropOrder: undefined }))
    : view.columns.filter(({ wide }) => !wide);
  function* cells(): Generator<string[][], void, undefined> {
    for (const part of partsOf(rows)) yield part.map((row) => cellsOf(row, columns, layout));
  }
  for (const lines of tableParts(columns, cells(), layout)) yield lines.map((line) => wrapLine(line, layout.width));
}

/** Yields the YAML of a document, with each of its lists split into parts. */
function* yamlParts(document: object, stringify: typeof Stringify): Generator<string[], void, undefined> {
  for (const [key, value] of Object.entries(document) as [string, unknown][]) {
    if (!Array.isArray(value) || value.length === 0) {
      yield yamlLines({ [key]: value }, stringify);
      continue;
    }
    yield [`${key}:`];
    for (const part of partsOf(value)) yield yamlLines(part, stringify).map((line) => `  ${line}`);
  }
}

/**
 * Formats a value as YAML. If it contains unsafe characters, strings are double-quoted, because YAML supports escapes
 * only in double quotes.
 */
function yamlLines(value: object, stringify: typeof Stringify): string[] {
  const lines = stringify(value).trimEnd().split('\n');
  if (lines.every(isOneLine)) return lines;
  return stringify(value, { defaultStringType: 'QUOTE_DOUBLE', lineWidth: 0 }).trimEnd().split('\n');
}
