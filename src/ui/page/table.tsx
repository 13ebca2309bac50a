/** The table of all views. It sorts, filters, and limits the number of rendered rows. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { useEntryState } from './entry-state.js';
import { filterRows, sortRows, type CellValue } from './table-rows.js';

/** A shorter table can be read at a glance, so it has no filter. */
const MIN_ROWS_FOR_FILTER = 2;
const INITIAL_ROWS = 100;
const ITEMS_PER_STEP = 200;

/** Returns the first items of a long list, and a button that shows more. The button stays, so it keeps the focus. */
export function useTruncatedList<Item>(
  items: readonly Item[],
  initialLimit: number,
  describeHidden = (count: number): string => `${count.toLocaleString('en')} more`,
): [readonly Item[], ComponentChildren] {
  const [added, setAdded] = useState(0);
  const visible = items.slice(0, initialLimit + added);
  const hiddenCount = items.length - visible.length;
  const moreButton = items.length > initialLimit && (
    <button type="button" class="more" onClick={() => setAdded(hiddenCount > 0 ? added + ITEMS_PER_STEP : 0)}>
      {hiddenCount > 0 ? describeHidden(hiddenCount) : 'Show fewer'}
    </button>
  );
  return [visible, moreButton];
}

export interface Column<Row> {
  /** Returns the value that the filter searches. It is also sorted and shown, unless the other fields are set. */
  readonly value: (row: Row) => CellValue;
  readonly sortBy?: (row: Row) => CellValue;
  readonly render?: (row: Row) => ComponentChildren;
}

/** A function is short for a column whose cells are their own values. */
type ColumnDefinition<Row> = Column<Row> | ((row: Row) => ComponentChildren);

interface TableProps<Row> {
  readonly rows: readonly Row[];
  readonly columns: Readonly<Record<string, ColumnDefinition<Row>>>;
  readonly empty?: ComponentChildren;
  /** Identifies a row, so that the state of its cells stays with it when the order changes. */
  readonly keyOf?: (row: Row) => string;
  /** The number of first rows that are shown in any case. */
  readonly minRows?: number;
}

interface SortOrder {
  readonly title: string;
  readonly direction: 'ascending' | 'descending';
}

function toColumn<Row>(definition: ColumnDefinition<Row>): Column<Row> {
  if (typeof definition !== 'function') return definition;
  const value = (row: Row): CellValue => {
    const cell = definition(row);
    return typeof cell === 'string' || typeof cell === 'number' ? cell : null;
  };
  return { value, render: definition };
}

/** Returns the order after a click on a heading: ascending, then descending, and then the original order. */
function nextOrder(order: SortOrder | undefined, title: string): SortOrder | undefined {
  if (order?.title !== title) return { title, direction: 'ascending' };
  return order.direction === 'ascending' ? { title, direction: 'descending' } : undefined;
}

export function Table<Row>({ rows, columns: definitions, empty, keyOf, minRows = 0 }: TableProps<Row>) {
  // The tables of a view differ in their columns.
  const name = Object.keys(definitions).join();
  const [filter, setFilter] = useEntryState(`filter ${name}`, '');
  const [order, setOrder] = useEntryState<SortOrder | undefined>(`order ${name}`, undefined);
  const columns = Object.entries(definitions).map(([title, definition]) => ({ title, ...toColumn(definition) }));
  const matching = filterRows(rows, filter, (row) => columns.map(({ value }) => value(row)));
  const sortColumn = columns.find(({ title }) => title === order?.title);
  const sorted = sortColumn
    ? sortRows(matching, sortColumn.sortBy ?? sortColumn.value, order?.direction === 'descending')
    : matching;
  const [visible, moreButton] = useTruncatedList(sorted, Math.max(INITIAL_ROWS, minRows));
  const [hasFocus, setHasFocus] = useState(false);
  const isFilterInUse = filter !== '' || hasFocus;
  if (rows.length === 0 && !isFilterInUse) return <>{empty}</>;
  return (
    <>
      {(rows.length >= MIN_ROWS_FOR_FILTER || isFilterInUse) && (
        <div class="table-filter">
          <input
            aria-label="Filter rows"
            placeholder="Filter"
            value={filter}
            onInput={({ currentTarget }) => setFilter(currentTarget.value)}
            onFocus={() => setHasFocus(true)}
            onBlur={() => setHasFocus(false)}
          />
          <small role="status">{filter !== '' && `${matching.length} of ${rows.length} rows match`}</small>
        </div>
      )}
      <table>
        <thead>
          <tr>
            {columns.map(({ title }) => (
              <th scope="col" aria-sort={title === order?.title ? order.direction : undefined}>
                <button type="button" onClick={() => setOrder(nextOrder(order, title))}>
                  {title}
                </button>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {visible.map((row, index) => (
            <tr key={keyOf?.(row) ?? index}>
              {columns.map(({ title, value, render = value }) => (
                <td data-title={title}>{render(row) ?? <span class="faint">–</span>}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {moreButton}
    </>
  );
}
