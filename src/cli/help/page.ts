/** Lays out a page of help for a terminal. Pure. */
import type { Style } from '../terminal/style.js';

export type Row = readonly [label: string, text: string];

/** A part of a page. `lines` are never wrapped, because people copy them. */
export type Block = { readonly title?: string } & (
  | { readonly text: string }
  | { readonly rows: readonly Row[] }
  | { readonly lines: readonly string[] }
);

export type Page = readonly Block[];

interface Layout {
  readonly style: Style;
  readonly width: number;
}

const INDENT = '  ';
const COLUMN_GAP = 2;
/** A label that takes more than this part of the width gets a line of its own. */
const MAX_LABEL_SHARE = 0.35;
const MIN_TEXT_WIDTH = 20;

/** Breaks a text between words. A note such as `[default: 10s]` stays together if it is short. */
function wrapText(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.match(/\[default: \S+\]|\S+/g) ?? []) {
    const line = lines.at(-1);
    const fits = line !== undefined && line.length + 1 + word.length <= Math.max(width, MIN_TEXT_WIDTH);
    if (fits) lines[lines.length - 1] = `${line} ${word}`;
    else lines.push(word);
  }
  return lines;
}

function renderRows(rows: readonly Row[], width: number): string[] {
  const shortLabels = rows.map(([label]) => label.length).filter((length) => length <= width * MAX_LABEL_SHARE);
  const column = Math.max(COLUMN_GAP, ...shortLabels) + COLUMN_GAP;
  return rows.flatMap(([label, text]) => {
    const lines = wrapText(text, width - column).map((line) => ' '.repeat(column) + line);
    const [first, ...rest] = lines;
    if (first === undefined || label.length + COLUMN_GAP > column) return [label, ...lines];
    return [label + first.slice(label.length), ...rest];
  });
}

function renderBody(block: Block, { style, width }: Layout): readonly string[] {
  if ('text' in block) return wrapText(block.text, width);
  if ('rows' in block) return renderRows(block.rows, width);
  return block.lines.map((line) => (line.startsWith('#') ? style.faint(line) : line));
}

function renderBlock(block: Block, layout: Layout): readonly string[] {
  if (block.title === undefined) return renderBody(block, layout);
  const body = renderBody(block, { ...layout, width: layout.width - INDENT.length });
  return body.length === 0 ? [] : [layout.style.strong(block.title), ...body.map((line) => INDENT + line)];
}

/** Returns the lines of a page, without its empty blocks. */
export function renderPage(page: Page, layout: Layout): string[] {
  const blocks = page.map((block) => renderBlock(block, layout)).filter((lines) => lines.length > 0);
  return blocks.flatMap((lines, index) => (index === 0 ? lines : ['', ...lines]));
}
