/** The tree. It follows the znodes that are open, and draws only the rows on the screen. */
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { escapeLine } from '../../../runtime/text/encode-text.js';
import { joinPath, nodeName, parentPath } from '../../../zookeeper/paths.js';
import type { DataOf } from '../../protocol.js';
import { goTo } from '../address.js';
import { useFeed, useFeeds } from '../live.js';

/** As in the style sheet. */
const ROW_PX = 26;
/** Rows are drawn and described in blocks, so that not each step of scrolling asks the server. */
const BLOCK = 20;

function above(path: string): string[] {
  const parent = parentPath(path);
  return parent === null ? [] : [...above(parent), parent];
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
  const [first, setFirst] = useState(0);
  const box = useRef<HTMLDivElement>(null);
  const facts = useRef(new Map<string, DataOf<'rows'>[number][1]>());
  const children = useFeeds('children', open);
  const rows = useMemo(
    () => listRows((path) => (open.includes(path) ? children.get(path).data : undefined)),
    [open, children.revision],
  );
  const at = useMemo(() => rows.indexOf(selected), [rows, selected]);
  const shown = rows.slice(first, first + Math.ceil(screen.height / ROW_PX) + 3 * BLOCK);
  const { data } = useFeed('rows', shown.join('\n') || '/');
  if (data) facts.current = new Map(data);

  useLayoutEffect(() => setOpen((before) => [...new Set([...before, ...above(selected)])]), [selected]);
  useLayoutEffect(() => {
    const element = box.current;
    if (element && at >= 0)
      element.scrollTop = Math.min(at * ROW_PX, Math.max(element.scrollTop, (at + 1) * ROW_PX - element.clientHeight));
  }, [selected, at >= 0]);

  const toggle = (path: string): void =>
    setOpen(open.includes(path) ? open.filter((one) => one !== path && !above(one).includes(path)) : [...open, path]);
  const onKeyDown = (event: KeyboardEvent): void => {
    const moves: Readonly<Record<string, string | null | undefined>> = {
      ArrowDown: rows[at + 1],
      ArrowRight: rows[at + 1],
      ArrowUp: rows[at - 1],
      ArrowLeft: parentPath(selected),
      Home: '/',
      End: rows.at(-1),
      PageDown: rows[at + BLOCK] ?? rows.at(-1),
      PageUp: rows[at - BLOCK] ?? '/',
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
    const depth = above(path).length;
    const { data: names, problem } = children.get(path);
    const fact = facts.current.get(path);
    const count = names?.length ?? fact?.count ?? 0;
    const choose = (): void => {
      if (path === selected || !isOpen) toggle(path);
      goTo('znodes', { path });
    };
    return (
      <div
        key={path}
        id={`row-${first + index}`}
        role="treeitem"
        aria-level={depth + 1}
        aria-selected={path === selected}
        aria-expanded={count > 0 ? isOpen : undefined}
        style={{ top: `${(first + index) * ROW_PX}px`, paddingLeft: `${4 + depth * 14}px` }}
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
              : fact?.kind !== 'persistent' && fact?.kind}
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
      aria-activedescendant={`row-${at}`}
      tabIndex={0}
      onKeyDown={onKeyDown}
      onScroll={({ currentTarget }) =>
        setFirst(Math.max(0, Math.floor(currentTarget.scrollTop / ROW_PX / BLOCK) - 1) * BLOCK)
      }
    >
      <div style={{ height: `${rows.length * ROW_PX}px` }}>{shown.map(row)}</div>
    </div>
  );
}
