/**
 * Measures how many columns a text takes in a terminal. This is the only importer of string-width, which the build
 * loads at its first call, because its Unicode tables slow down the start.
 */
import stringWidth from 'string-width';

// oxlint-disable-next-line no-control-regex -- colour codes start with the escape character
const COLOUR_CODE = /\u001B\[\d+m/g;
/** Matches every character except printable ASCII, and the symbols and spinner frames that zkd itself prints. */
const UNKNOWN_WIDTH = /[^ -~…→─│└├●✓✗\u2800-\u28FF]/;

/** Returns the width of a text whose characters are all known to take one column, and otherwise undefined. */
export function measureSimpleText(text: string): number | undefined {
  const visible = text.replace(COLOUR_CODE, '');
  return UNKNOWN_WIDTH.test(visible) ? undefined : visible.length;
}

export const measureText = (text: string): number => measureSimpleText(text) ?? stringWidth(text);
