/** The logs of real members, zk1 and so on, around one incident. Stack frames and routine lines are left out. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { analyzeLog, type LogAnalysis } from '../../../src/servers/server-log/index.js';
import { withTimes } from './samples.js';

/** Returns the lines of all members with the prefixes of Compose. */
export const readEnsembleLog = (incident: string): string =>
  readFileSync(join(import.meta.dirname, 'ensembles', `${incident}.txt`), 'utf8');

export function analyzeMemberLog(incident: string, id: number): LogAnalysis {
  const prefix = `zk${id} | `;
  const lines = readEnsembleLog(incident)
    .split('\n')
    .filter((line) => line.startsWith(prefix));
  return analyzeLog(withTimes(lines.map((line) => line.slice(prefix.length)).join('\n')));
}
