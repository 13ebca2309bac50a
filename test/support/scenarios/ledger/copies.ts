/** Copies of the files that an accident has left, and what `cluster unpack` makes of them. */
import { rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect } from 'vitest';
import { splitWords } from '../../../../src/cli/shell/words.js';
import { zkd } from '../../zkd.js';
import { writesIn } from '../drill-recovery.js';
import { copyFiles, searchFiles } from './files.js';
import { SYNC_LIMIT, TICK_TIME_MS, type Servers } from './servers.js';

const PARTIAL = 9;

export interface Unpacked {
  readonly exitCode: number;
  readonly output: string;
  /** The names of the writes in the prepared files. */
  readonly tree: ReadonlySet<string>;
}

export class Copies {
  private constructor(
    private readonly parent: string,
    readonly folders: readonly string[],
  ) {}

  /** Copies the files of each server into a folder with the name under which a recovery offers that server. */
  static async take(servers: Servers, parent: string): Promise<Copies> {
    const folders: string[] = [];
    for (const server of servers.all) {
      const folder = join(parent, servers.cluster === undefined ? server.container : String(server.id));
      await copyFiles(server, folder);
      folders.push(folder);
    }
    return new Copies(parent, folders);
  }

  /** Returns the names of the writes in all logs, including those behind damage. */
  searchLogs(): Set<string> {
    return searchFiles(this.parent, ['log.']);
  }

  /** Prepares the data as a runbook does. `choice` is a name from the output of any recovery of these servers. */
  async unpack(choice?: string): Promise<Unpacked> {
    const prepared = join(this.parent, 'prepared');
    const { exitCode, stdout, stderr } = await zkd([
      ...['cluster', 'unpack', '--accept-data-loss', '--data-dir', prepared],
      ...['--set', `tickTime=${TICK_TIME_MS}`, '--set', `syncLimit=${SYNC_LIMIT}`],
      ...this.folders.flatMap((folder) => ['--from-dir', folder]),
      ...(choice === undefined ? [] : ['--choose', join(this.parent, basename(choice))]),
    ]);
    const tree = exitCode === 0 ? searchFiles(prepared) : new Set<string>();
    rmSync(prepared, { recursive: true, force: true });
    return { exitCode, output: `${stdout}\n${stderr}`.trim(), tree };
  }
}

/** Runs the commands with which an output offers to list the writes that it leaves out, and returns their names. */
export async function listOmittedWrites(output: string): Promise<Set<string>> {
  const names: string[] = [];
  for (const [, command = ''] of output.matchAll(/^to list them: zkd (.*)/gm)) {
    const { exitCode, stdout, stderr } = await zkd(splitWords(command).map(({ text }) => text));
    // The history is incomplete if the writes are behind damage or another gap.
    expect([0, PARTIAL], `${command}\n${stderr}`).toContain(exitCode);
    names.push(...writesIn(stdout));
  }
  return new Set(names);
}
