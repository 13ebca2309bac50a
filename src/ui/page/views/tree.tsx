/** The tree. It follows the znodes that are open, and draws only the rows on the screen. */
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { escapeLine } from '../../../runtime/text/encode-text.js';
import { joinPath, nodeName, parentPath } from '../../../zookeeper/paths.js';
import type { DataOf } from '../../protocol.js';
import { goTo } from '../address.js';
import { useFeed, useFeeds } from '../live.js';

/** As in the style sheet. */
const ROW_HEIGHT_PX = 26;
/** Rows are drawn and described in blocks, so that not each step of scrolling asks the server. */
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

export function Tree({ selected }: { readonly selected: string }) {
  const [open, setOpen] = useState<readonly string[]>(['/', selected]);
  const [firstIndex, setFirstIndex] = useState(0);
  const box = useRef<HTMLDivElement>(null);
  const summaries = useRef(new Map<string, DataOf<'rows'>[number][1]>());
  const children = useFeeds('children', open);
  const rows = useMemo(
    () => listRows((path) => (open.includes(path) ? children.get(path).data : undefined)),
    [open, children.revision],
  );
  const selectedIndex = useMemo(() => rows.indexOf(selected), [rows, selected]);
  const visible = rows.slice(firstIndex, firstIndex + Math.ceil(screen.height / ROW_HEIGHT_PX) + 3 * BLOCK_ROWS);
  const { data } = useFeed('rows', visible.join('\n') || '/');
  if (data) summaries.current = new Map(data);

  useLayoutEffect(() => setOpen((before) => [...new Set([...before, ...ancestorsOf(selected)])]), [selected]);
  useLayoutEffect(() => {
    const element = box.current;
    if (element && selectedIndex >= 0)
      element.scrollTop = Math.min(
        selectedIndex * ROW_HEIGHT_PX,
        Math.max(element.scrollTop, (selectedIndex + 1) * ROW_HEIGHT_PX - element.clientHeight),
      );
  }, [selected, selectedIndex >= 0]);

  const toggle = (path: string): void =>
    setOpen(
      open.includes(path)
        ? open.filter((openPath) => openPath !== path && !ancestorsOf(openPath).includes(path))
        : [...open, path],
    );
  const onKeyDown = (event: KeyboardEvent): void => {
    const moves: Readonly<Record<string, string | null | undefined>> = {
      ArrowDown: rows[selectedIndex + 1],
      ArrowRight: rows[selectedIndex + 1],
      ArrowUp: rows[selectedIndex - 1],
      ArrowLeft: parentPath(selected),
      Home: '/',
      End: rows.at(-1),
      PageDown: rows[selectedIndex + BLOCK_ROWS] ?? rows.at(-1),
      PageUp: rows[selectedIndex - BLOCK_ROWS] ?? '/',
    };
    const path = moves[event.key];
    if (event.altKey) return;
    if (['Enter', open.includes(selected) ? 'ArrowLeft' : 'ArrowRight'].includes(event.key)) toggle(selected);
    else if (path) goTo('znodes', { path });
    else return;
    event.preventDefault();
  };
  const row = (path: string, index: number) => {
    const isOpen = open.includes(path);
    const depth = ancestorsOf(path).length;
    const { data: names, problem } = children.get(path);
    const summary = summaries.current.get(path);
    const count = names?.length ?? summary?.count ?? 0;
    const choose = (): void => {
      if (path === selected || !isOpen) toggle(path);
      goTo('znodes', { path });
    };
    return (
      <div
        key={path}
        id={`row-${firstIndex + index}`}
        role="treeitem"
        aria-level={depth + 1}
        aria-selected={path === selected}
        aria-expanded={count > 0 ? isOpen : undefined}
        style={{ top: `${(firstIndex + index) * ROW_HEIGHT_PX}px`, paddingLeft: `${4 + depth * 14}px` }}
        onClick={choose}
      >
        <i
          onClick={(event) => {
            event.stopPropagation();
            toggle(path);
          }}
        />
        <span class="name">{escapeLine(nodeName(path)) || '/'}</span>
        <small title={problem?.message}>
          {problem?.code === 'denied'
            ? 'no permission'
            : count > 0
              ? count.toLocaleString('en')
              : summary?.kind !== 'persistent' && summary?.kind}
        </small>
      </div>
    );
  };
  return (
    <div
      ref={box}
      class="tree body"
      role="tree"
      aria-label="Znodes"
      aria-activedescendant={`row-${selectedIndex}`}
      tabIndex={0}
      onKeyDown={onKeyDown}
      onScroll={({ currentTarget }) =>
        setFirstIndex(Math.max(0, Math.floor(currentTarget.scrollTop / ROW_HEIGHT_PX / BLOCK_ROWS) - 1) * BLOCK_ROWS)
      }
    >
      <div style={{ height: `${rows.length * ROW_HEIGHT_PX}px` }}>{visible.map(row)}</div>
    </div>
  );
}
