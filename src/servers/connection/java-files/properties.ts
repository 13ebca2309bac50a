/** Reads the settings of a Java client from a `.properties` file. Pure. */
import { splitLines } from '../../../runtime/text/decode-text.js';
import { parseProperties } from '../../../runtime/text/parse-properties.js';

export type Properties = ReadonlyMap<string, string>;

/** Returns the last value of each key. A doubtful line is only a warning, because Java accepts nearly any line. */
export function readProperties(text: string, file: string, warn: (text: string) => void): Properties {
  const report = (line: number, problem: string): void =>
    warn(`File ${JSON.stringify(file)}, line ${line}: ${problem}`);
  const assignments = parseProperties(splitLines(text), report).flat();
  return new Map(assignments.map(({ name, value }) => [name, value]));
}
