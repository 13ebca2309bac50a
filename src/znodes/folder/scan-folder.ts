/** Lists the znodes that a folder stands for, and finds everything that would prevent their import. */
import { access, constants, readdir, realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { hasSystemCode, messageOf, ZkdError } from '../../errors.js';
import { compare } from '../../runtime/compare.js';
import { formatCount } from '../../runtime/text/plural.js';
import { checkPath, joinPath } from '../../zookeeper/index.js';
import { DATA_FILE, isHidden, isInFolder } from './layout.js';

export interface DataFile {
  /** The path that messages show. */
  readonly name: string;
  /** The path without symbolic links. */
  readonly realPath: string;
  readonly size: number;
}

export interface FolderEntry {
  /** The path of the znode, relative to the root of the tree. */
  readonly path: string;
  /** The file with its data. Undefined for a folder without a data file. */
  readonly file: DataFile | undefined;
}

export interface FolderScan {
  /** The znodes in tree order. */
  readonly entries: readonly FolderEntry[];
  /** The relative paths of the files and folders that are skipped because their names start with a dot. */
  readonly hidden: readonly string[];
}

export interface FileProblem {
  readonly file: string;
  readonly message: string;
}

const MAX_PROBLEMS_IN_MESSAGE = 10;
const MAX_LISTED_PROBLEMS = 1000;

/** Scans a folder without reading its files. Rejects with `usage`, and lists all files that cannot be imported. */
export async function scanFolder(folder: string, signal?: AbortSignal): Promise<FolderScan> {
  const root = await realpath(folder);
  const scanner = new Scanner(root, signal);
  await scanner.visit(folder, '/', []);
  rejectProblems(scanner.problems);
  return { entries: scanner.entries, hidden: scanner.hidden };
}

export function rejectProblems(problems: readonly FileProblem[]): void {
  if (problems.length === 0) return;
  const listed = problems.slice(0, MAX_PROBLEMS_IN_MESSAGE).map(({ file, message }) => `"${file}": ${message}`);
  if (problems.length > listed.length) listed.push(`and ${problems.length - listed.length} more`);
  const summary = `${formatCount(problems.length, 'file')} cannot be imported, so nothing was written`;
  throw new ZkdError('usage', `${summary}. ${listed.join('; ')}`, {
    details: { reason: 'invalid-folder', failedCount: problems.length, failed: problems.slice(0, MAX_LISTED_PROBLEMS) },
  });
}

class Scanner {
  readonly entries: FolderEntry[] = [];
  readonly hidden: string[] = [];
  readonly problems: FileProblem[] = [];
  readonly #root: string;
  readonly #signal: AbortSignal | undefined;

  constructor(root: string, signal: AbortSignal | undefined) {
    this.#root = root;
    this.#signal = signal;
  }

  /** Adds a file, or a folder with its content. `ancestors` are the real paths of the folders above it. */
  async visit(name: string, path: string, ancestors: readonly string[]): Promise<void> {
    this.#signal?.throwIfAborted();
    await this.#collectProblem(name, async () => {
      checkPath(path);
      const realPath = await this.#resolve(name);
      if ((await stat(realPath)).isDirectory()) await this.#addFolder(name, path, realPath, ancestors);
      else this.entries.push({ path, file: await this.#inspectFile(name) });
    });
  }

  async #addFolder(folder: string, path: string, realPath: string, ancestors: readonly string[]): Promise<void> {
    if (ancestors.includes(realPath)) throw new Error('it is a symbolic link to a folder that contains it');
    const names = (await readdir(realPath)).sort(compare);
    const dataFile = join(folder, DATA_FILE);
    const file = names.includes(DATA_FILE)
      ? await this.#collectProblem(dataFile, () => this.#inspectFile(dataFile))
      : undefined;
    this.entries.push({ path, file });
    for (const name of names) {
      const childPath = joinPath(path, name);
      if (isHidden(name)) this.hidden.push(childPath);
      else if (name !== DATA_FILE) await this.visit(join(folder, name), childPath, [...ancestors, realPath]);
    }
  }

  async #inspectFile(name: string): Promise<DataFile> {
    const realPath = await this.#resolve(name);
    const stats = await stat(realPath);
    if (!stats.isFile()) throw new Error('it is not a regular file');
    await access(realPath, constants.R_OK);
    return { name, realPath, size: stats.size };
  }

  /** Resolves symbolic links. They must stay in the folder, so that a link cannot publish other files of the user. */
  async #resolve(name: string): Promise<string> {
    const realPath = await realpath(name);
    if (!isInFolder(this.#root, realPath)) throw new Error('it is a symbolic link that leads out of the folder');
    return realPath;
  }

  async #collectProblem<T>(file: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      this.#signal?.throwIfAborted();
      const isBrokenLink = hasSystemCode(error, 'ENOENT', 'ELOOP');
      this.problems.push({ file, message: isBrokenLink ? 'it is a broken symbolic link' : messageOf(error) });
      return undefined;
    }
  }
}
