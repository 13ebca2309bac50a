/** A log of heartbeats from the commands that run under locks and elections, which shows whether any two overlapped. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { retryUntil } from '../../src/runtime/async/retry-until.js';
import type { Ensembles } from './scenario.js';

/** The time from the first to the last heartbeat of a command, in milliseconds since 1970. */
export interface Term {
  readonly id: string;
  readonly firstMs: number;
  readonly lastMs: number;
}

export interface TermLog {
  readonly file: string;
  /**
   * Returns a bash command that writes a heartbeat every 20 ms for `forMs`, or by default until `release`. It ignores
   * SIGTERM, SIGINT and SIGHUP. It starts no processes, which would delay the heartbeats on a busy machine.
   */
  beat(id: string, forMs?: number): string;
  /** Ends all commands that have no duration. Those that start later write only a few heartbeats. */
  release(): Promise<void>;
  /** Returns the terms, sorted by their first heartbeat. */
  terms(): Promise<Term[]>;
  /** Resolves when this command has written a heartbeat. */
  begins(id: string): Promise<Term>;
}

const PAUSE_S = 0.02;
const MIN_HEARTBEATS = 5;

export async function makeTermLog({ defer }: Pick<Ensembles, 'defer'>): Promise<TermLog> {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-terms.'));
  defer(() => rm(folder, { recursive: true, force: true }));
  const file = join(folder, 'log');
  const terms = async (): Promise<Term[]> => {
    const text = await readFile(file, 'utf8').catch(() => '');
    const found = new Map<string, { firstMs: number; lastMs: number }>();
    for (const line of text.split('\n').filter((one) => /^\S+ \d+\.\d{6}$/.test(one))) {
      const [id = '', seconds = '0'] = line.split(' ');
      const time = Number(seconds) * 1000;
      const term = found.get(id) ?? { firstMs: time, lastMs: time };
      found.set(id, { firstMs: Math.min(term.firstMs, time), lastMs: Math.max(term.lastMs, time) });
    }
    return Array.from(found, ([id, term]) => ({ id, ...term })).sort((a, b) => a.firstMs - b.firstMs);
  };
  return {
    file,
    beat: (id, forMs) => {
      const [heartbeats, isReleased] =
        forMs === undefined
          ? [MIN_HEARTBEATS, `[[ -e ${file}.released ]]`]
          : [Math.ceil(forMs / 1000 / PAUSE_S), 'true'];
      // Nothing is ever written to descriptor 9, so `read` acts as a sleep.
      const heartbeat = `echo "${id} $EPOCHREALTIME" >>${file}; read -t ${PAUSE_S} -u 9`;
      // In other locales, bash may write the time with a decimal comma.
      const prepare = "LC_ALL=C; trap '' TERM INT HUP; exec 9<> <(:); i=0";
      return `${prepare}; until ((i++ >= ${heartbeats})) && ${isReleased}; do ${heartbeat}; done; :`;
    },
    release: () => writeFile(`${file}.released`, ''),
    terms,
    async begins(id) {
      const found = await retryUntil(async () => (await terms()).find((term) => term.id === id), {
        timeoutMs: 60_000,
        intervalMs: 20,
      });
      if (!found) throw new Error(`"${id}" has not begun`);
      return found;
    },
  };
}

/** Checks that no term started before all earlier ones had ended. */
export function expectNoOverlap(terms: readonly Term[]): void {
  const overlaps = terms.slice(1).flatMap((term, index) => {
    const before = terms.slice(0, index + 1).filter(({ lastMs }) => lastMs >= term.firstMs);
    return before.map((one) => `${one.id} until ${one.lastMs}, ${term.id} from ${term.firstMs}`);
  });
  expect(overlaps).toEqual([]);
}
