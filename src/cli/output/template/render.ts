/** Fills in a template whose fields have been checked. Pure. */
import { escapeField, formatJson } from '../../../runtime/text/encode-text.js';
import { partsOf } from '../../render/common/list.js';
import { tableParts, type TableLayout } from '../../terminal/table.js';
import type { Action, Template } from './syntax.js';

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

/** Yields the output in chunks of lines. Only the template itself can start a line or a column. */
export function* templateParts(
  template: Template,
  rows: readonly unknown[],
  layout: TableLayout,
): Generator<string[], void> {
  if (template.isTable) yield* templateTableParts(template, rows, layout);
  else for (const part of partsOf(rows)) yield renderRows(template, part);
}

function* templateTableParts(
  template: Template,
  rows: readonly unknown[],
  layout: TableLayout,
): Generator<string[], void> {
  const header = fillIn(template, formatTitle);
  const columnCount = Math.max(...header.map((line) => line.split('\t').length));
  const splitCells = (line: string): string[] => {
    const cells = line.split('\t');
    return Array.from({ length: columnCount }, (_, index) => cells[index] ?? '');
  };
  const [titles = [], ...otherTitles] = header.map(splitCells);
  const headings = titles.map((title) => ({ title }));
  const cells = Array.from(partsOf(rows), (part) => renderRows(template, part).map(splitCells));
  yield* tableParts(headings, [layout.omitsTitles ? [] : otherTitles, ...cells], { ...layout, width: Infinity });
}

function renderRows(template: Template, rows: readonly unknown[]): string[] {
  // A template must see the same values as a reader of the JSON, also of objects with `toJSON`.
  const plainRows = JSON.parse(JSON.stringify(rows)) as unknown[];
  return plainRows.flatMap((row) => fillIn(template, (action) => formatField(row, action)));
}

function fillIn({ parts }: Template, format: (action: Action) => string): string[] {
  const texts = parts.map((part) => (typeof part === 'string' ? part : format(part)));
  return texts.join('').split('\n');
}

/** Returns the heading of a field as docker writes it, such as `REGISTERED AT`. */
function formatTitle({ path }: Action): string {
  const name = path.at(-1) ?? 'json';
  return name.replace(/([a-z])([A-Z])/g, '$1 $2').toUpperCase();
}

function formatField(row: unknown, { path, isJson }: Action): string {
  const value = path.reduce(readField, row);
  return isJson ? formatJson(value) : formatValue(value);
}

function readField(parent: unknown, name: string): unknown {
  return isObject(parent) && Object.hasOwn(parent, name) ? parent[name] : null;
}

function formatValue(value: unknown): string {
  if (value === null) return '';
  if (typeof value === 'string') return escapeField(value);
  if (Array.isArray(value) && !value.some(isObject)) return value.map(formatValue).join(',');
  return formatJson(value);
}
