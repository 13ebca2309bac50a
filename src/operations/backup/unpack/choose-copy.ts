/** Chooses among the copies of several servers with the ranking of a recovery, and says what that loses. Pure. */
import { resolve } from 'node:path';
import { ZkdError } from '../../../errors.js';
import { asShellWord } from '../../../runtime/text/encode-text.js';
import {
  describeCopy,
  zxidIn,
  type Copy,
  type DataState,
  type LoadableCopy,
  type Source,
  type Stock,
} from '../../../zookeeper/files/index.js';
import { formatHex } from '../../../zookeeper/index.js';
import { takeBytes, type DataSource } from '../sources/data-source.js';
import { withEmptySnapshot } from '../sources/take-stock.js';
import type { CopiedServer } from './server-copies.js';

export interface ComparedServer extends CopiedServer, Source {
  /** Set if the logs in the inventory are those of this other server. */
  readonly logsFrom?: CopiedServer;
}

type ServerCopy = Copy<ComparedServer>;

/** Returns the best candidate, or the one in the folder `choice`. Throws `refused` if there is no single best one. */
export function chooseCopy(
  stock: Stock<ComparedServer>,
  candidates: readonly ServerCopy[],
  choice: string | undefined,
): LoadableCopy<ComparedServer> {
  const intactFirst = candidates.toSorted((a, b) => Number(mayBeIncomplete(a)) - Number(mayBeIncomplete(b)));
  const combined = stock.withBestLogs(intactFirst, (logsFrom) => ({ logsFrom }));
  const selected = combined.filter(({ name }) => choice === undefined || resolve(name) === resolve(choice));
  if (selected.length === 0)
    throw new ZkdError('usage', `"${choice}" is not one of the copies`, { suggestions: candidates.map(suggestChoice) });
  const histories = stock.findBest(selected.filter(({ state }) => state?.zxid !== 0n));
  const [best] = histories;
  if (best && histories.length === 1) return best;
  const lines = candidates.map((copy) => `  ${copy.name}: ${describeCopy(copy)}`);
  if (!best) {
    const finding = choice === undefined ? 'None of the copies has data' : `"${choice}" has no data`;
    throw new ZkdError('refused', [`${finding} that a server can load:`, ...lines].join('\n'), {
      suggestions: ['Use the files of another server, or a backup'],
    });
  }
  const heading = 'The servers have different histories, and each history has writes that the others are missing:';
  throw new ZkdError('refused', [heading, ...lines].join('\n'), {
    suggestions: histories.map((copy) => `${suggestChoice(copy)}${describeStart(copy)}`),
    details: { choices: histories.map(({ name }) => name), override: '--choose' },
  });
}

const suggestChoice = ({ name }: ServerCopy): string => `Run the same command with --choose ${asShellWord(name)}`;

/** The start of the logs shows which servers were emptied. */
function describeStart({ state }: LoadableCopy): string {
  const [oldest] = state.timeline;
  return oldest ? ` (its logs start at ${new Date(oldest.timeMs).toISOString()})` : '';
}

/** Returns whether the server may have had more than can be read: its logs are gone, or its last file is damaged. */
export function mayBeIncomplete({ inventory: { logs, snapshots }, state }: ServerCopy): boolean {
  const zxid = state?.zxid ?? 0n;
  if (logs.length === 0 && snapshots.some(({ lastChange }) => lastChange > 0n)) return true;
  if (snapshots.some((snapshot) => !snapshot.isIntact && snapshot.zxid > zxid)) return true;
  const lastUsed = logs.findLastIndex(({ name }) => zxidIn(name) <= zxid);
  return logs.slice(Math.max(lastUsed, 0)).some(({ end }) => end === 'damaged');
}

/** Returns a sentence for each copy that has, or may have, writes that are missing from the state. */
export const listLosses = (
  stock: Stock<ComparedServer>,
  copies: readonly ServerCopy[],
  state: DataState | undefined,
): string[] =>
  copies.flatMap((copy) => {
    const missing = stock.findMissingChange(state, copy);
    if (missing !== undefined) return [`${copy.name} has writes up to ${formatHex(missing)} that are left out`];
    return mayBeIncomplete(copy) ? [`${copy.name} has damaged or missing files, which may have had later writes`] : [];
  });

/** Returns the files of a copy without their damaged parts, and without anything after its best state. */
export function trimToState({ source, logsFrom, inventory, state }: LoadableCopy<ComparedServer>): DataSource {
  const snapshots = inventory.snapshots.filter(
    ({ isIntact, zxid }) => isIntact && zxid <= (state.snapshot?.zxid ?? 0n),
  );
  const logs = inventory.logs.flatMap(({ name, ranges }) => {
    const kept = ranges.findLast(({ last }) => last <= state.zxid);
    return kept ? [[name, kept.end] as const] : [];
  });
  const files = {
    data: new Map(snapshots.map(({ name }) => [name, source.files.data.get(name) ?? 0])),
    datalog: new Map(logs),
  };
  const origins = { data: source, datalog: logsFrom?.source ?? source };
  const trimmed: DataSource = {
    files,
    read: (folder, name) => takeBytes(origins[folder].read(folder, name), files[folder].get(name) ?? 0),
    completeUntil: { zxid: state.zxid, timeMs: state.timeMs ?? 0 },
  };
  return state.snapshot ? trimmed : withEmptySnapshot(trimmed);
}
