/** Recognizes files that are no exports of zkd, so that the error does not advise reformatting them. Pure. */
import type { ZkdError } from '../../errors.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { FORMAT, invalidExportError } from './record-format.js';

/** How the export of each tool starts, without white space. jq may have sorted it, or taken it out of its list. */
const OTHER_TOOLS: Readonly<Record<string, RegExp>> = {
  ZooNavigator: /^\[?\{"h":\{/,
  'zk-shell': /^\{"\/[^"]*":\{"(?:content|acls)":/,
};

/** Whether a first line can be the start of such a file, or of an export that was reformatted. */
export const mayBeOtherExport = (line: string): boolean => /^\s*[[{]/.test(line) && !line.includes(FORMAT);

/** Returns the error for a file that starts with these lines, or undefined if they belong to an export of zkd. */
export function findOtherExportError(lines: readonly string[]): ZkdError | undefined {
  const start = lines.join('').replace(/\s/g, '');
  if (start.includes(FORMAT)) return undefined;
  const [tool] = Object.entries(OTHER_TOOLS).find(([, pattern]) => pattern.test(start)) ?? [];
  const copy = advice`Copy the tree from the server that has it: ${cmd`zkd znode cp PATH PATH --connect SOURCE --to-connect DESTINATION`}`;
  if (tool === undefined) {
    const message = `Line 1 of the file is not the header of a zkd export ("format":"${FORMAT}")`;
    return invalidExportError(message, 1).with({ suggestions: [copy] });
  }
  return invalidExportError(`The file is an export of ${tool}, and zkd reads only its own exports`, 1).with({
    suggestions: [copy, `If that server is gone, import the file with ${tool}`],
  });
}
