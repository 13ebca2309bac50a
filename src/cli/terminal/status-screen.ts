/**
 * Displays a watched status: as one JSON document per line, as a new table at every change, or on a terminal as one
 * table that is redrawn in place.
 */
import type { StatusResult } from '../../cluster/index.js';
import { formatJson } from '../../runtime/text/encode-text.js';
import type { ServicesStatus } from '../../services/status/index.js';
import type { OutputStream } from '../command-context.js';
import { createLiveView } from './live-view.js';
import { renderStatus } from '../render/cluster/cluster.js';
import { openResultStream } from './result-stream.js';
import { asLine, type Style } from './style.js';
import type { TableLayout } from './table.js';
import { widthOf } from './terminal.js';
import { wrapLine } from './wrap.js';

export interface StatusDocument extends StatusResult<string>, Partial<ServicesStatus<string>> {
  /** The same as `cluster.connect`. */
  readonly connect: string;
}

export type StatusRenderer = (status: StatusDocument, layout: TableLayout) => string[];

export interface StatusScreen {
  /** Aborts when the reader has closed the output. */
  readonly closed: AbortSignal;
  /** Displays the result of a poll. `isNew` is true if something has changed. */
  show(status: StatusDocument, isNew: boolean): void;
  /** Calls `print`, which may write to stderr, in a way that does not disturb the display on the same terminal. */
  printAbove(print: () => void): void;
  /** Stops redrawing and leaves the content on the screen. It is safe to call this more than once. */
  close(): void;
}

const printDirectly = (print: () => void): void => print();

/** Formats the status for the current width of the output, which may have changed since the last poll. */
function statusLines(status: StatusDocument, output: OutputStream, style: Style, render: StatusRenderer): string[] {
  const width = widthOf(output);
  return render(status, { style, width }).map((line) => wrapLine(line, width));
}

/**
 * Creates a screen that writes one JSON document per line, with the time of the poll. While nothing changes, it writes
 * spaces to detect a closed pipe; JSON parsers ignore them.
 */
export function createJsonScreen(output: OutputStream): StatusScreen {
  const stream = openResultStream(output, ' ');
  return {
    closed: stream.closed,
    show(status, isNew) {
      if (isNew) stream.write(`${formatJson({ time: new Date().toISOString(), ...status })}\n`);
      else stream.idle();
    },
    printAbove: printDirectly,
    close() {},
  };
}

/**
 * Creates a screen that appends a table for each change. Each table has a timestamp above it and an empty line below.
 */
export function createAppendedScreen(
  output: OutputStream,
  style: Style,
  render: StatusRenderer = renderStatus,
): StatusScreen {
  const stream = openResultStream(output);
  let isSeparated = true;
  const separate = (): void => {
    if (!isSeparated) stream.write('\n');
    isSeparated = true;
  };
  return {
    closed: stream.closed,
    show(status, isNew) {
      // The empty line after a table is delayed until the next poll, so that this write can detect a closed pipe.
      separate();
      if (!isNew) return;
      const lines = [style.faint(new Date().toISOString()), ...statusLines(status, output, style, render)];
      stream.write(`${lines.map(asLine).join('\n')}\n`);
      isSeparated = false;
    },
    printAbove: printDirectly,
    close() {},
  };
}

/** Shows one table and redraws it at every poll. */
export async function createLiveScreen(
  output: OutputStream,
  style: Style,
  render: StatusRenderer = renderStatus,
): Promise<StatusScreen> {
  const view = await createLiveView(output, style);
  return {
    ...view,
    closed: new AbortController().signal,
    show(status) {
      view.show(statusLines(status, output, style, render), new Date().toISOString());
    },
  };
}
