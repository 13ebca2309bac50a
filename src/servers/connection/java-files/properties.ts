/** Reads the settings of a Java client from a `.properties` file. Pure. */
import { splitLines } from '../../../runtime/text/decode-text.js';
import { checkEncoding } from '../../../runtime/text/encoding-problems.js';
import { parseProperties } from '../../../runtime/text/parse-properties.js';

export interface Properties {
  readonly names: readonly string[];
  /** Returns the last value of a key. Throws `usage` if that was saved in another encoding. */
  get(name: string): string | undefined;
}

/** A doubtful line is only a warning, because Java accepts nearly any line. */
export function readProperties(text: string, file: string, warn: (text: string) => void): Properties {
  const warnings: string[] = [];
  const report = (line: number, problem: string): void =>
    void warnings.push(`File ${JSON.stringify(file)}, line ${line}: ${problem}`);
  const assignments = parseProperties(splitLines(text), report).flat();
  // In UTF-16 without a byte order mark, no key would be recognised.
  for (const { line, name } of assignments) if (name.includes('\0')) checkEncoding(name, file, line);
  for (const warning of warnings) warn(warning);
  const byName = new Map(assignments.map((assignment) => [assignment.name, assignment]));
  return {
    names: [...byName.keys()],
    get(name) {
      const assignment = byName.get(name);
      if (assignment?.encodingProblem) checkEncoding(assignment.value, file, assignment.line);
      return assignment?.value;
    },
  };
}
