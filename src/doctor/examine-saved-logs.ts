/** Reads logs that the user has saved, and finds the causes in them. */
import { analyzeLog, describeSavedLog, readSavedLog, type LogAnalysis, type LogFinding } from '../cluster/index.js';
import { ZkdError } from '../errors.js';
import type { InputChunks } from '../runtime/streams/open-input.js';

export interface SavedLog {
  /** The file, or the pod or container in a file that has several. */
  readonly name: string;
  /** There are several if logs were joined without prefixes, or if the server's id was changed. */
  readonly memberIds: readonly number[];
  readonly analysis: LogAnalysis;
}

/** With these faults, Java or the start script fails before ZooKeeper has logged a line. */
const EARLY_FAULTS: readonly LogFinding['kind'][] = ['java-options', 'memory-full', 'permissions'];

const showsFailedStart = ({ findings }: LogAnalysis): boolean =>
  findings.some(({ kind }) => EARLY_FAULTS.includes(kind));

/** Returns one log for each server. Rejects with `usage` if a file cannot be read or is not a server's log. */
export async function examineSavedLogs(files: readonly string[], stdin: InputChunks): Promise<SavedLog[]> {
  const logs: SavedLog[] = [];
  for (const file of new Set(files)) {
    const sources = await readSavedLog(file, { stdin });
    const servers = sources.filter(({ isZooKeeper }) => isZooKeeper);
    // The other services in a file of several are skipped.
    const candidates = servers.length > 0 || sources.length > 1 ? servers : sources;
    const found = candidates
      .map(({ name, lines, memberIds, isZooKeeper }) => ({
        name,
        memberIds,
        isZooKeeper,
        analysis: analyzeLog(lines, {}),
      }))
      .filter(({ isZooKeeper, analysis }) => isZooKeeper || showsFailedStart(analysis));
    if (found.length === 0) throw new ZkdError('usage', `${describeSavedLog(file)} has no line of a ZooKeeper server`);
    logs.push(...found);
  }
  return logs;
}
