/** The znode tree. It watches the expanded znodes, and renders only the rows near the visible area. */
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { escapeLine } from '../../../runtime/text/encode-text.js';
import { urlDecodeName } from '../../../runtime/text/url-decode.js';
import { isWithin, joinPath, nodeName, parentPath } from '../../../zookeeper/paths.js';
import type { DataOf } from '../../protocol.js';
import { goTo, replaceAddress } from '../address.js';
import { FeedStatus } from '../components.js';
import { useFeed, useFeeds, type FeedState } from '../live.js';

/** The height of a row, which must match views.css. */
const ROW_HEIGHT_PX = 26;
/** Rows are rendered and loaded in blocks of this size, so that not every scroll step queries the server. */
const BLOCK_ROWS = 20;

function ancestorsOf(path: string): string[] {
  const parent = parentPath(path);
  return parent === null ? [] : [...ancestorsOf(parent), parent];
}

function listRows(childrenOf: (path: string) => readonly string[] | undefined): string[] {
  const rows: string[] = [];
  const add = (path: string): void => {
    rows.push(path);
    for (const name of childrenOf(path) ?? []) add(joinPath(path, name));
  };
  add('/');
  return rows;
}

type RowSummary = DataOf<'rows'>[number][1];

/** Returns the path that a navigation key selects. */
function findPathForKey(key: string, rows: readonly string[], selected: string): string | null | undefined {
  const index = rows.indexOf(selected);
  const pathsByKey: Readonly<Record<string, string | null | undefined>> = {
    ArrowDown: rows[index + 1],
    ArrowRight: rows[index + 1],
    ArrowUp: rows[index - 1],
    ArrowLeft: parentPath(selected),
    Home: '/',
    End: rows.at(-1),
    PageDown: rows[index + BLOCK_ROWS] ?? rows.at(-1),
    PageUp: rows[index - BLOCK_ROWS] ?? '/',
  };
  return pathsByKey[key];
}

/** Scrolls as little as possible to make a row visible. */
function scrollToRow(element: HTMLElement, index: number): void {
  const maxScrollTop = index * ROW_HEIGHT_PX;
  const minScrollTop = (index + 1) * ROW_HEIGHT_PX - element.clientHeight;
  element.scrollTop = Math.min(maxScrollTop, Math.max(element.scrollTop, minScrollTop));
}

/** Returns the index of the first row to render. Rendering starts one block above the first visible block. */
function firstRenderedIndex(scrollTop: number): number {
  const visibleBlock = Math.floor(scrollTop / ROW_HEIGHT_PX / BLOCK_ROWS);
  return Math.max(0, visibleBlock - 1) * BLOCK_ROWS;
}

/** Returns the text at the end of a row: the number of children, or the kind of a znode that is not persistent. */
function annotationOf(
  count: number,
  summary: RowSummary | undefined,
  problem: FeedState<'children'>['problem'],
): string | undefined {
  if (problem?.code === 'slow') return 'updating…';
  if (problem) return problem.code === 'denied' ? 'no permission' : 'cannot be read';
  if (count > 0) return count.toLocaleString('en');
  return summary?.kind === 'persistent' ? undefined : summary?.kind;
}

interface TreeRowProps {
  readonly path: string;
  readonly index: number;
  readonly isOpen: boolean;
  readonly isSelected: boolean;
  readonly childrenFeed: FeedState<'children'>;
  readonly summary: RowSummary | undefined;
  readonly onToggle: () => void;
}

function TreeRow({ path, index, isOpen, isSelected, childrenFeed, summary, onToggle }: TreeRowProps) {
  const { data: names, problem } = childrenFeed;
  const depth = ancestorsOf(path).length;
  const count = names?.length ?? summary?.count ?? 0;
  const onRowClick = (): void => {
    const isAccepted = goTo('znodes', { path });
    if (isAccepted && (isSelected || !isOpen)) onToggle();
  };
  const onArrowClick = (event: Event): void => {
    event.stopPropagation();
    onToggle();
  };
  return (
    <div
      id={`row-${index}`}
      role="treeitem"
      aria-level={depth + 1}
      aria-selected={isSelected}
      aria-expanded={count > 0 ? isOpen : undefined}
      style={{ top: `${index * ROW_HEIGHT_PX}px`, paddingLeft: `${4 + depth * 14}px` }}
      onClick={onRowClick}
    >
      <i onClick={onArrowClick} />
      <span class="name" title={escapeLine(nodeName(path))}>
        {escapeLine(urlDecodeName(nodeName(path))) || '/'}
      </span>
      <small title={problem?.message}>{annotationOf(count, summary, problem)}</small>
    </div>
  );
}

/** Tracks which znodes are expanded. The ancestors of the selected znode are expanded automatically. */
function useOpenPaths(selected: string) {
  const [open, setOpen] = useState<readonly string[]>(['/', selected]);
  useLayoutEffect(() => setOpen((before) => [...new Set([...before, ...ancestorsOf(selected)])]), [selected]);
  const toggle = (path: string): void => {
    const isOutsideSubtree = (openPath: string): boolean => !isWithin(path, openPath);
    setOpen(open.includes(path) ? open.filter(isOutsideSubtree) : [...open, path]);
  };
  return { open, toggle };
}

/** Returns the summaries of these rows. The previous ones are kept while new ones load. */
function useRowSummaries(paths: readonly string[]): ReadonlyMap<string, RowSummary> {
  const summaries = useRef(new Map<string, RowSummary>());
  const { data } = useFeed('rows', paths.join('\n') || '/');
  if (data) summaries.current = new Map(data);
  return summaries.current;
}

export function Tree({ selected }: { readonly selected: string }) {
  const { open, toggle } = useOpenPaths(selected);
  const [firstIndex, setFirstIndex] = useState(0);
  const scroller = useRef<HTMLDivElement>(null);
  const children = useFeeds('children', open);
  const childrenOf = (path: string) => (open.includes(path) ? children.get(path).data : undefined);
  const rows = useMemo(() => listRows(childrenOf), [open, children.revision]);
  const selectedIndex = useMemo(() => rows.indexOf(selected), [rows, selected]);
  const visible = rows.slice(firstIndex, firstIndex + Math.ceil(screen.height / ROW_HEIGHT_PX) + 3 * BLOCK_ROWS);
  const summaries = useRowSummaries(visible);

  useLayoutEffect(() => {
    if (scroller.current && selectedIndex >= 0) scrollToRow(scroller.current, selectedIndex);
  }, [selected, selectedIndex >= 0]);

  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.altKey) return;
    const toggleKey = open.includes(selected) ? 'ArrowLeft' : 'ArrowRight';
    const path = findPathForKey(event.key, rows, selected);
    if (event.key === 'Enter' || event.key === toggleKey) toggle(selected);
    else if (path) replaceAddress('znodes', { path });
    else return;
    event.preventDefault();
  };
  const renderRow = (path: string, offset: number) => (
    <TreeRow
      key={path}
      path={path}
      index={firstIndex + offset}
      isOpen={open.includes(path)}
      isSelected={path === selected}
      childrenFeed={children.get(path)}
      summary={summaries.get(path)}
      onToggle={() => toggle(path)}
    />
  );
  return (
    <>
      {open.includes('/') && <FeedStatus feed={children.get('/')} />}
      <div
        ref={scroller}
        class="tree body"
        role="tree"
        aria-label="Znodes"
        aria-activedescendant={visible.includes(selected) ? `row-${selectedIndex}` : undefined}
        tabIndex={0}
        onKeyDown={onKeyDown}
        onScroll={({ currentTarget }) => setFirstIndex(firstRenderedIndex(currentTarget.scrollTop))}
      >
        <div style={{ height: `${rows.length * ROW_HEIGHT_PX}px` }}>{visible.map(renderRow)}</div>
      </div>
    </>
  );
}
