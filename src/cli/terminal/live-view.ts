/** Shows a result that is redrawn in place on a terminal. Messages that are printed meanwhile appear above it. */
import type { OutputStream } from '../command-context.js';
import { createRedraw } from './redraw.js';
import type { Style } from './style.js';
import { widthOf } from './terminal.js';
import { countRows } from './wrap.js';
import { formatCount } from '../../runtime/text/plural.js';

export interface LiveView {
  /** Shows as many of the lines as fit the window. If `time` is passed, adds a footer with it. */
  show(lines: readonly string[], time?: string): void;
  /** Returns how many rows the window has for the lines. */
  getHeight(): number;
  /** Calls `print`, which may write to stderr, in a way that does not disturb the display on the same terminal. */
  printAbove(print: () => void): void;
  /** Stops redrawing and leaves the content on the screen. It is safe to call this more than once. */
  close(): void;
}

/** The rows that are reserved below the content: an empty line, the footer, and the line of the cursor. */
const ROWS_BELOW_LINES = 3;

/** Returns the longest footer that fits one row. */
function formatFooter(time: string, hiddenLines: number, width: number): string {
  const clock = `${time.slice(11, 19)}Z`;
  const updates = [`updated at ${time}; Ctrl-C exits`, `updated at ${clock}; Ctrl-C exits`, `updated at ${clock}`];
  const more = formatCount(hiddenLines, 'more line');
  const footers =
    hiddenLines > 0
      ? [...updates.map((update) => `${more}; ${update}`), more, `${hiddenLines} more`]
      : [...updates, clock];
  return footers.find((footer) => footer.length <= width) ?? '';
}

/** Returns the first lines that fit. If not even one line fits, returns its first words. */
function cutToFit(lines: readonly string[], width: number, height: number): string[] {
  const visibleLines = [...lines];
  while (visibleLines.length > 1 && countRows(visibleLines, width) > height) visibleLines.pop();
  if (countRows(visibleLines, width) <= height) return visibleLines;
  const words = visibleLines.join('').split(' ');
  while (words.length > 1 && countRows([words.join(' ')], width) > height) words.pop();
  return [words.join(' ').trimEnd()];
}

export async function createLiveView(output: OutputStream, style: Style): Promise<LiveView> {
  const redraw = await createRedraw(output);
  const getHeight = (): number => (output.rows || Infinity) - ROWS_BELOW_LINES;
  /**
   * Adds the footer, and drops the last lines if not all fit. Otherwise the first lines would scroll out of the window.
   */
  const addFooter = (lines: readonly string[], time: string): string[] => {
    const width = widthOf(output);
    if (countRows(lines, width) <= getHeight()) return [...lines, '', style.faint(formatFooter(time, 0, width))];
    const nonEmpty = lines.filter((line) => line !== '');
    const visibleLines = cutToFit(nonEmpty, width, getHeight() + 1);
    return [...visibleLines, style.faint(formatFooter(time, nonEmpty.length - visibleLines.length, width))];
  };
  let displayed: readonly string[] = [];
  let isClosed = false;
  return {
    getHeight,
    show(lines, time) {
      displayed = time === undefined ? lines : addFooter(lines, time);
      redraw.draw(displayed);
    },
    printAbove(print) {
      redraw.clear();
      print();
      if (displayed.length > 0) redraw.draw(displayed);
    },
    close() {
      if (!isClosed) redraw.done();
      isClosed = true;
    },
  };
}
