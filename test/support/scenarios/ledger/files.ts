/** Finds the acknowledged writes that the files of a server can still replay, without zkd's readers of these files. */
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { adler32 } from '../../../../src/zookeeper/files/adler32.js';
import { docker } from '../../scenario.js';
import { writesIn } from '../drill-recovery.js';
import type { Write } from './client.js';
import type { Server } from './servers.js';

const LOG_HEADER_BYTES = 16;
/** A record starts with its checksum and its length. */
const RECORD_HEADER_BYTES = 12;
/** The session and the client's number of the request precede the zxid. */
const ZXID_OFFSET = 12;

/** The acknowledged writes of one tree, in their order. */
export type State = readonly Write[];

export async function copyFiles({ container }: Server, folder: string): Promise<void> {
  mkdirSync(folder, { recursive: true });
  await Promise.all(['/data', '/datalog'].map((source) => docker('cp', `${container}:${source}`, folder)));
}

type Prefix = 'log.' | 'snapshot.';

const readFiles = (folder: string, prefix: Prefix): Buffer[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => /(^|\/)version-2\//.test(path) && basename(path).startsWith(prefix))
    .map((path) => readFileSync(join(folder, path)));

/** Returns the names of all writes that appear in the snapshots and logs below a folder. */
export function searchFiles(folder: string, prefixes: readonly Prefix[] = ['snapshot.', 'log.']): Set<string> {
  const files = prefixes.flatMap((prefix) => readFiles(folder, prefix));
  return new Set(files.flatMap((file) => writesIn(file.toString('latin1'))));
}

/** A dropped proposal can have the name of a write that the client has sent again, so the zxid is part of the key. */
const keyOf = ({ name, zxid }: Pick<Write, 'name' | 'zxid'>): string => `${name}@${zxid}`;

/** Returns the keys of the writes in a log, up to its first damage. */
function listLoggedWrites(log: Buffer): string[] {
  const keys: string[] = [];
  let offset = LOG_HEADER_BYTES;
  while (offset + RECORD_HEADER_BYTES <= log.length) {
    const start = offset + RECORD_HEADER_BYTES;
    const record = log.subarray(start, start + log.readUInt32BE(offset + 8));
    if (record.length === 0 || adler32(record) !== log.readUInt32BE(offset + 4)) break;
    const zxid = record.readBigUInt64BE(ZXID_OFFSET);
    keys.push(...writesIn(record.toString('latin1')).map((name) => keyOf({ name, zxid })));
    offset = start + record.length + 1;
  }
  return keys;
}

/** Returns the states that a snapshot and the logs in this folder can reach without skipping an acknowledged write. */
function listStates(folder: string, ledger: readonly Write[]): State[] {
  const logged = new Set(readFiles(folder, 'log.').flatMap(listLoggedWrites));
  const replayable = ledger.filter((write) => logged.has(keyOf(write)));
  const replay = (state: State): State[] => {
    const successors = replayable.filter(({ previous }) => previous === state.at(-1));
    return successors.length === 0 ? [state] : successors.flatMap((write) => replay([...state, write]));
  };
  return readFiles(folder, 'snapshot.')
    .filter((snapshot) => snapshot.toString('latin1', 0, 4) === 'ZKSN')
    .map((snapshot) => new Set(writesIn(snapshot.toString('latin1'))))
    .flatMap((names) => replay(ledger.filter(({ name }) => names.has(name))));
}

/** Returns the replayable states that no other one contains. The first has most of the `original` writes. */
export function findBestStates(folders: readonly string[], ledger: readonly Write[], original: State): State[] {
  const states = folders.flatMap((folder) => listStates(folder, ledger)).sort((a, b) => b.length - a.length);
  const best: State[] = [];
  for (const state of states)
    if (!best.some((other) => state.every((write) => other.includes(write)))) best.push(state);
  const countOriginal = (state: State): number => state.filter((write) => original.includes(write)).length;
  return best.sort((a, b) => countOriginal(b) - countOriginal(a));
}

/** Returns the names of the writes of a state that are not in the tree. */
export const findMissing = (state: State, tree: ReadonlySet<string>): string[] =>
  state.map(({ name }) => name).filter((name) => !tree.has(name));

/** Describes a list of names in one line. */
export const summarize = (names: readonly string[]): string =>
  names.length === 0 ? 'none' : `${names.length} (${names[0]} to ${names.at(-1)})`;
