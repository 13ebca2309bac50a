/** Filters and sorts the rows of a table by the values of their cells. Pure. */
import { compare } from '../../runtime/compare.js';
import { naturalKeyOf } from '../natural-order.js';

export type CellValue = string | number | bigint | null | undefined;

/** Returns the rows in which each word of the filter is part of a value, regardless of case. */
export function filterRows<Row>(
  rows: readonly Row[],
  filter: string,
  valuesOf: (row: Row) => readonly CellValue[],
): readonly Row[] {
  const words = filter.toLowerCase().match(/\S+/g);
  if (!words) return rows;
  return rows.filter((row) => {
    const text = valuesOf(row).join('\n').toLowerCase();
    return words.every((word) => text.includes(word));
  });
}

/** Sorts numbers by size, and texts in natural order. Rows without a value come last in both directions. */
export function sortRows<Row>(rows: readonly Row[], valueOf: (row: Row) => CellValue, isDescending: boolean): Row[] {
  const entries: { readonly row: Row; readonly key: NonNullable<CellValue> }[] = [];
  const withoutValue: Row[] = [];
  for (const row of rows) {
    const value = valueOf(row) ?? '';
    if (value === '') withoutValue.push(row);
    else entries.push({ row, key: typeof value === 'string' ? naturalKeyOf(value) : value });
  }
  entries.sort((a, b) => (isDescending ? compare(b.key, a.key) : compare(a.key, b.key)));
  return [...entries.map(({ row }) => row), ...withoutValue];
}
