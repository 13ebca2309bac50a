/** A minimal terminal emulator that supports what log-update needs: moving up and down, and erasing lines. */
const ESCAPE = String.fromCharCode(27);
const PARTS = new RegExp(`${ESCAPE}\\[(\\??\\d*)([A-Za-z])|[\\r\\n]|[^${ESCAPE}\\r\\n]+`, 'g');

/** Returns the non-empty lines on the screen after this output. */
export function linesOnScreen(written: string): string[] {
  const lines: string[] = [''];
  let row = 0;
  let column = 0;
  for (const [part, count, action] of written.matchAll(PARTS)) {
    const line = lines[row] ?? '';
    if (part === '\n') {
      row = row + 1;
      column = 0;
    } else if (part === '\r' || action === 'G') column = 0;
    else if (action === 'A') row = Math.max(0, row - Number(count || 1));
    else if (action === 'B') row += Number(count || 1);
    else if (action === 'K') lines[row] = count === '2' ? '' : line.slice(0, column);
    else if (action === undefined) {
      lines[row] = line.slice(0, column).padEnd(column) + part + line.slice(column + part.length);
      column += part.length;
    }
    while (lines.length <= row) lines.push('');
  }
  return lines.filter((line) => line !== '');
}

/** Returns the rows that a terminal of this width shows for plain text of single-width characters. */
export function rowsOnScreen(text: string, width: number): string[] {
  const rows = text.match(new RegExp(`.{1,${width}}`, 'g')) ?? [];
  return rows.map((row) => row.trimEnd());
}
