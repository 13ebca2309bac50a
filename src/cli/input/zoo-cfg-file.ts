/** Reads the zoo.cfg of another installation, for `--zoo-cfg`. */
import { toZooCfgSettings, type ZooCfgSettings } from '../../cluster/index.js';
import { readFileAtMost } from '../../runtime/streams/read-at-most.js';
import { decodeText, splitLines } from '../../runtime/text/decode-text.js';
import { invalidFileError } from '../../runtime/text/yaml-problems.js';
import { parseProperties } from '../../runtime/text/parse-properties.js';

/** Rejects an unreadable or invalid file with `usage`, and reports all invalid lines at once. */
export async function readZooCfgFile(path: string): Promise<ZooCfgSettings> {
  const bytes = await readFileAtMost(path, { label: `File ${JSON.stringify(path)}`, maxKilobytes: 64 });
  return parseZooCfgFile(decodeText(bytes), path);
}

export function parseZooCfgFile(text: string, source: string): ZooCfgSettings {
  const problems: string[] = [];
  const report = (line: number, problem: string): void => void problems.push(`line ${line}: ${problem}`);
  const entries = parseProperties(splitLines(text), report).flat();
  // A JAAS section on one line is a valid property, so it would be accepted and have no effect.
  if (entries.some(({ name, value }) => `${name} ${value}`.includes('LoginModule')))
    throw invalidFileError(source, ['it is a JAAS file: give it to the members with --volume']);
  const isEmpty = entries.every(({ value, encodingProblem }) => value === '' && !encodingProblem);
  if (problems.length === 0 && isEmpty) report(1, 'the file has no settings');
  const settings = toZooCfgSettings(entries, report);
  if (problems.length > 0) throw invalidFileError(source, problems);
  return settings;
}
